package sim

import (
	"time"
)

// pendingTime limits how long a healed cluster may take to deliver every send, including
// retries with growing delays, to run every task, and to fire every timer that is due.
const pendingTime = 3 * time.Minute

// timersAhead limits how long the run waits for one-time timers.
const timersAhead = 5 * time.Minute

// settler waits until a healed cluster has finished its work and its moves.
type settler struct {
	*core
	clients *clientEnv
	// operator discards failing work when failingReported is set.
	operator        *Client
	failingReported bool
	// failingSeen is set once that was reported after the faults, and failingJudged once some of that work has not recovered.
	failingSeen, failingJudged bool
	// settling is set while the run waits for all pending work.
	settling bool
	// noticed is when the operator first saw each failure.
	noticed map[string]time.Duration
}

// settle is [World.Settle].
func (s *settler) settle() {
	s.settling = true
	defer func() { s.settling = false }()
	until := s.scheduler.Now() + int64(pendingTime)
	since := s.fleet.Clocks.Latest()
	horizon := func() int64 { return s.fleet.Clocks.Latest() + int64(timersAhead) }
	if due := s.committed.NextDue(horizon()) - s.fleet.Hosts[0].Clock(); due > 0 {
		until += min(due, int64(timersAhead))
	}
	for s.scheduler.Now() < until {
		if due := s.committed.NextDue(horizon()); (due <= s.fleet.Clocks.Latest() || due > horizon()) && s.committed.Pending(since) == "" {
			return
		}
		s.operate(100 * time.Millisecond)
	}
	s.requireIdle(catchUpTime) // a timer may set itself again forever
}

// awaitPending waits until no send, task or due timer is pending, or until the limit. It
// returns what is still pending.
func (s *settler) awaitPending(limit time.Duration) string {
	since := s.fleet.Clocks.Latest()
	for until := s.scheduler.Now() + int64(limit); ; s.operate(100 * time.Millisecond) {
		if pending := s.committed.Pending(since); pending == "" || s.scheduler.Now() >= until {
			return pending
		}
	}
}

// requireIdle is awaitPending, and reports whether it succeeded. Otherwise, that is a violation.
func (s *settler) requireIdle(limit time.Duration) bool {
	pending := s.awaitPending(limit)
	for tries := 0; pending != "" && tries < stopRounds && s.stopBusyRuns(); tries++ {
		pending = s.awaitPending(pendingTime)
	}
	if pending != "" {
		s.journal.Violate("a healed cluster completes pending work", "after %v: %s", pendingTime, pending)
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

// expireTimers is settle for generated requests and scenarios, whose timers may be months away. It
// advances the clocks instead of waiting.
func (s *settler) expireTimers() {
	s.settling = true
	defer func() { s.settling = false }()
	s.jumpToTimers()
	// A task or compensation that waits for its next retry is not pending, and no health report counts it.
	if s.judgesFailing() && !s.failingJudged && s.judgeFailing() {
		s.jumpToTimers()
	}
}

func (s *settler) jumpToTimers() {
	rounds := timerRounds
	if s.scenario != nil {
		rounds = horizonRounds
	}
	for round := 0; s.requireIdle(pendingTime) && round < rounds; round++ {
		waits := s.clients.timerWaits(false)
		if len(waits) == 0 {
			return
		}
		began := s.scheduler.Elapsed()
		s.clients.members.beforeJump(s.operate)
		if rest := waits[len(waits)-1] - (s.scheduler.Elapsed() - began); rest > 0 {
			s.fleet.Clocks.Advance(rest)
		}
	}
}

// placedTime limits how long a healed cluster may take to restore all replicas: it declares
// lost nodes dead after a while, then rebuilds their replicas, a few at a time.
const placedTime = 3 * time.Minute

// awaitPlaced is [World.AwaitPlaced].
func (s *settler) awaitPlaced(limit time.Duration) (took time.Duration, placed bool) {
	began := s.scheduler.Now()
	for s.scheduler.Now()-began < int64(limit) {
		if s.fleet.Ring.Placed() == "" {
			return time.Duration(s.scheduler.Now() - began), true
		}
		s.director.Sleep(100 * time.Millisecond)
	}
	return limit, false
}

// awaitPlacement checks that a healed cluster finishes all moves.
func (s *settler) awaitPlacement() {
	if !s.fleet.Ring.Moving {
		return
	}
	if _, placed := s.awaitPlaced(placedTime); !placed {
		s.journal.Violate("every partition has all replicas after healing", "after %v: %s", placedTime, s.fleet.Ring.Placed())
	}
}
