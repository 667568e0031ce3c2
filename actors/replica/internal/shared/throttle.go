package shared

import (
	"slices"
	"time"
)

// Throttle limits the background work that a node has in progress: timers that fire, sends on their way, steps
// of tasks and reads of subscriptions. Heartbeats and clients' calls share the loop with that work, so they
// wait for no more than one window of it, however large the backlog is.
//
// The window adapts like TCP's congestion window. It grows while work waits and the loop's passes are short,
// and shrinks after a long pass. A pass is long when the work is expensive or the node is short of CPU time.
// Slow handlers, disks and links don't shrink the window, because they don't occupy the loop.
type Throttle struct {
	window int
	// period numbers the intervals after which the window is adjusted. The current one began at periodBegan.
	period      uint64
	periodBegan int64
	// passBegan is when the current pass began, and longest the duration of this period's longest pass.
	passBegan, longest int64
	// busy is the duration of this period's passes, and load the recent share of the time that passes have taken.
	busy int64
	load float64
	// full counts the quotas that ran out of slots in this period, and fullBefore the same count for the
	// previous period.
	full, fullBefore int
	// passTaken counts the slots that all quotas have taken in this pass.
	passTaken int
	// passes counts the passes, and sleepers are the replicas to wake after this one.
	passes   uint64
	sleepers []*Env
}

const (
	// windowMin keeps a backlog draining on a saturated node. It costs a few milliseconds of CPU time.
	windowMin = 64
	// windowStart is the window of a node without a backlog. A starved node survives one such burst.
	windowStart = 128
	// windowMax fills the largest passes and entries. More would only add latency.
	windowMax = 4096
	// quotaMin is the least that each quota gets, however many share the window.
	quotaMin = 8
	// passTarget is the longest pass that does not shrink the window. A call takes about four passes, and an
	// election starts after more than twenty.
	passTarget = int64(25 * time.Millisecond)
	// throttlePeriod is long enough for a changed window to show in the passes.
	throttlePeriod = 2 * passTarget
	// slotTicks is how long work keeps its slot at most. Work that takes longer waits for something other
	// than the loop, and must not delay the rest.
	slotTicks = 5
	// loadTime is about how long Load takes to follow the passes.
	loadTime = 4 * throttlePeriod
)

// Window is how much background work the node may have in progress now.
func (t *Throttle) Window() int { return t.window }

// Load is the recent share of the time that passes have taken.
func (t *Throttle) Load() float64 { return t.load }

// Backlogged reports whether background work has recently had to wait for the window.
func (t *Throttle) Backlogged() bool { return t.fullBefore > 0 }

// Approach moves an average toward a sample that covers some of the time that it follows.
func Approach(average, sample float64, covered, follows time.Duration) float64 {
	// The conversion keeps arm64 from fusing the operations, which would give a seed another run there.
	return average + float64((sample-average)*min(float64(covered)/float64(follows), 1))
}

// PassBegan is called before each pass of the loop, with the steady clock's time.
func (t *Throttle) PassBegan(now int64) { t.passBegan = now }

// Pass is the number of the loop's current pass.
func (t *Throttle) Pass() uint64 { return t.passes }

// WakeInNextPass is Wake once the loop has written and sent what this pass has prepared.
func (e *Env) WakeInNextPass() {
	if t := &e.Throttle; !slices.Contains(t.sleepers, e) {
		t.sleepers = append(t.sleepers, e)
	}
}

// PassEnded is called after each pass.
func (t *Throttle) PassEnded(now int64) {
	t.passTaken = 0
	t.passes++
	for _, e := range t.sleepers {
		e.Wake()
	}
	t.sleepers = nil
	if t.passBegan != 0 {
		t.longest = max(t.longest, now-t.passBegan)
		t.busy += now - t.passBegan
	}
	elapsed := now - t.periodBegan
	if elapsed < throttlePeriod {
		return
	}
	t.load = Approach(t.load, float64(t.busy)/float64(elapsed), time.Duration(elapsed), time.Duration(loadTime))
	t.busy = 0
	t.window = min(max(t.nextWindow(), windowMin), windowMax)
	t.period, t.periodBegan, t.longest = t.period+1, now, 0
	t.full, t.fullBefore = 0, t.full
}

// share returns the slots of one quota. When backlogs begin together, no quota has run out yet, and each would
// take a whole window. So one pass gets no more than a window in total.
func (t *Throttle) share() int {
	if t.passTaken >= t.window {
		return quotaMin
	}
	return max(t.window/max(t.full, t.fullBefore, 1), quotaMin)
}

func (t *Throttle) nextWindow() int {
	switch w := t.window; {
	case t.longest > 2*passTarget:
		return w / 2
	case t.longest > passTarget:
		return w - w/4
	case t.full == 0 && w >= windowStart:
		return max(w-w/8, windowStart) // the next backlog may cost more than the last one
	case t.longest > passTarget/2:
		return w + w/8
	default:
		return w + w/2
	}
}

// Quota is the share of the node's window for one class of a master's work. The quotas that run out divide
// the window equally, so no group or class starves another one.
//
// A Quota need not wake its master. Slots become free only when work ends and at ticks, and the master looks for work
// after both.
type Quota struct {
	env  *Env
	used RecentWork
	// fullUntil is the period after the newest period in which the quota ran out.
	fullUntil uint64
}

// Slot is what one piece of work has taken from a Quota. The zero value is nothing.
type Slot struct {
	tick  uint64
	count int
}

// NewQuota returns a Quota for work of this replica.
func (e *Env) NewQuota() *Quota { return &Quota{env: e} }

// Take reports whether one piece of work may start now.
func (q *Quota) Take() (Slot, bool) { return q.TakeMany(1) }

// TakeMany is Take for work that costs as much as count turns. One free slot is enough to start it.
func (q *Quota) TakeMany(count int) (Slot, bool) {
	t := &q.env.Throttle
	if q.used.Count(q.env.Tick) >= t.share() && !q.env.Planted("backlog-unthrottled") {
		if q.fullUntil <= t.period {
			q.fullUntil = t.period + 1
			t.full++
		}
		return Slot{}, false
	}
	q.used.Add(q.env.Tick, count)
	t.passTaken += count
	return Slot{q.env.Tick, count}, true
}

// TakeFew is Take for work that yields to another backlog: it gets only the smallest quota.
func (q *Quota) TakeFew() (Slot, bool) {
	if q.used.Count(q.env.Tick) >= quotaMin {
		return Slot{}, false
	}
	return q.Take()
}

// Release frees the slot of work that has ended, unless it has expired. Call it at most once for a slot.
func (q *Quota) Release(s Slot) { q.used.Remove(s.tick, s.count) }
