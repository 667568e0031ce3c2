package sim

import (
	"time"
)

// pendingTime limits how long a healed cluster may take to deliver every send, including
// retries with growing delays, to run every task, and to fire every timer that is due.
const pendingTime = 3 * time.Minute

// timersAhead limits how long the run waits for one-time timers.
const timersAhead = 5 * time.Minute

// latestClock is the latest time that any node's clock has shown.
func (w *World) latestClock() int64 { return w.clockMax }

// stamped records an entry's time. The time of a log that was written with a fast clock
// stays ahead for a while.
func (w *World) stamped(time int64) { w.ahead = max(w.ahead, time-w.epoch-w.now) }

// settleClocks sets all clocks to the latest time of any clock or partition, so that a
// timer that is due for one of them is due for all.
func (w *World) settleClocks() {
	latest := max(w.clockMax, w.epoch+w.now+w.ahead)
	for _, h := range w.hosts {
		h.drift, h.offset = 0, 0
		h.offset = max(0, latest-h.clock())
	}
}

// freezeClocks stops all clocks, including the monotonic ones, so that no periodic timer
// fires during the final comparison.
func (w *World) freezeClocks() {
	w.frozen = w.now
	for _, h := range w.hosts {
		h.frozen = h.clock()
	}
}

// Settle waits until no send, task or one-time timer is pending, and every periodic timer that
// is due has fired. It discards work that the cluster reports as failing, as an operator would. It is
// part of the end of every run. A body may call it while no faults are injected.
func (w *World) Settle() {
	until, since := w.now+int64(pendingTime), w.latestClock()
	if due := w.committed.NextDue() - w.hosts[0].clock(); due > 0 {
		until += min(due, int64(timersAhead))
	}
	for w.now < until {
		if w.committed.Pending(since) == "" && (w.committed.NextDue() <= w.latestClock() || w.committed.NextDue() > w.latestClock()+int64(timersAhead)) {
			return
		}
		w.operate(100 * time.Millisecond)
	}
	w.requireIdle(catchUpTime) // a timer may set itself again forever
}

// awaitPending waits until no send, task or due timer is pending, or until the limit. It
// returns what is still pending.
func (w *World) awaitPending(limit time.Duration) string {
	since := w.latestClock()
	for until := w.now + int64(limit); ; w.operate(100 * time.Millisecond) {
		if pending := w.committed.Pending(since); pending == "" || w.now >= until {
			return pending
		}
	}
}

// requireIdle is awaitPending, and reports whether it succeeded. Otherwise, that is a violation.
func (w *World) requireIdle(limit time.Duration) bool {
	pending := w.awaitPending(limit)
	if pending != "" {
		w.violate("a healed cluster completes pending work", "after %v: %s", pendingTime, pending)
	}
	return pending == ""
}

const (
	// jumpMax limits one jump of the clocks; it is more than a year, so that yearly timers fire.
	// advanceMax limits all jumps of a run, to stay far from the end of the clocks' range.
	jumpMax    = 400 * 24 * time.Hour
	advanceMax = 50 * jumpMax
	// timerRounds limits how many timers in a row the end of a run waits for.
	timerRounds = 12
)

// timerWaits returns the times by which the clocks can advance to make a timer due, sorted.
func (w *World) timerWaits(periodic bool) []time.Duration {
	return w.committed.Waits(w.clockMax, min(jumpMax, advanceMax-w.advanced), periodic)
}

// advanceClocks sets all clocks forward. Monotonic clocks don't change.
func (w *World) advanceClocks(d time.Duration) {
	w.log("all clocks advance by %v", d.Round(time.Millisecond))
	w.epoch, w.clockMax, w.advanced = w.epoch+int64(d), w.clockMax+int64(d), w.advanced+d
}

// expireTimers is Settle for generated requests, whose timers may be months away. It advances
// the clocks instead of waiting.
func (w *World) expireTimers() {
	for round := 0; w.requireIdle(pendingTime) && round < timerRounds; round++ {
		waits := w.timerWaits(false)
		if len(waits) == 0 {
			return
		}
		w.advanceClocks(waits[len(waits)-1])
	}
}

// masterSince reports whether a partition got a new master after a moment.
func (w *World) masterSince(partition uint64, at int64) bool { return w.newestMaster[partition] > at }
