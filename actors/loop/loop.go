package loop

import (
	"sync"
	"sync/atomic"
)

// These limit a pass, so that the hooks run regularly on a busy loop.
const (
	wakeupsMax = 2048
	// urgesMax counts the mailboxes during which Urge was called, so it limits the time. On a slow node, ticks and retries keep
	// the engine's mailboxes from ever being empty together. Until the pass ends, nothing is written and no handler runs.
	urgesMax = 4
)

// Loop queues mailboxes and runs them. Schedule and Close may be called from any
// goroutine. Run is called by one goroutine at a time, except after HandOff.
type Loop struct {
	// engine is held while a mailbox or the hooks run, except for user code; see Exclusive.
	engine sync.Mutex

	mu     sync.Mutex
	wake   *sync.Cond
	queue  []job
	head   int
	closed bool
	// urged is set while the engine's mailboxes have priority; mailboxes with user code wait
	// in parked until the pass ends.
	urged  bool
	parked []job
	// urges counts the calls of Urge.
	urges atomic.Uint64
	// owed is the number of further calls that give no priority, because user code has waited as long.
	owed int

	// owner identifies the goroutine that runs the loop. A goroutine that finds another
	// number than its own has lost the loop.
	owner atomic.Uint64
	// user is odd while user code runs on the loop; it grows at each entry and exit.
	user atomic.Uint64
	// guest is the user code that entered last.
	guest atomic.Pointer[Guest]
	// starts run before each pass, and hooks after it.
	starts, hooks []func()
	pace          func(wakeups int)
}

// job is a mailbox to run; user is set if its actor runs user code.
type job struct {
	run  func()
	user bool
}

// New returns a loop that is not running yet.
func New() *Loop {
	l := &Loop{}
	l.wake = sync.NewCond(&l.mu)
	return l
}

// AtPassStart adds a hook that runs on the loop at the start of each pass. Add hooks before the loop runs.
func (l *Loop) AtPassStart(hook func()) { l.starts = append(l.starts, hook) }

// AtPassEnd adds a hook that runs on the loop at the end of each pass. Add hooks before
// the loop runs.
func (l *Loop) AtPassEnd(hook func()) { l.hooks = append(l.hooks, hook) }

// Pace sets a function that Run calls between two passes, with the number of mailboxes in the last
// pass. The function may sleep, to collect more work for the next pass. Set it before the loop runs.
func (l *Loop) Pace(pace func(wakeups int)) { l.pace = pace }

// Schedule queues a mailbox. It implements actor.Dispatcher.
func (l *Loop) Schedule(run func()) { l.add(job{run: run}) }

// User returns the dispatcher for actors that run user code.
func (l *Loop) User() UserDispatcher { return UserDispatcher{l} }

// UserDispatcher runs actors on a loop, after the engine's actors while those have priority.
type UserDispatcher struct{ l *Loop }

// Schedule implements actor.Dispatcher.
func (d UserDispatcher) Schedule(run func()) { d.l.add(job{run: run, user: true}) }

// Throughput implements actor.Dispatcher.
func (d UserDispatcher) Throughput() int { return d.l.Throughput() }

// Urge gives the engine's mailboxes priority over user code until a pass has ended, normally
// because they are empty. Repeated calls end a long pass, and user code then gets the next one.
// It may be called from any goroutine.
func (l *Loop) Urge() {
	l.urges.Add(1)
	l.mu.Lock()
	if l.owed > 0 {
		l.owed--
	} else {
		l.urged = true
	}
	l.mu.Unlock()
}

func (l *Loop) add(j job) {
	l.mu.Lock()
	l.queue = append(l.queue, j)
	if len(l.queue)-l.head == 1 {
		l.wake.Signal()
	}
	l.mu.Unlock()
}

// Throughput implements actor.Dispatcher: a mailbox never yields within a pass.
func (*Loop) Throughput() int { return 1 << 30 }

// Run runs passes until Close, or until the loop was handed off to another goroutine. It
// reports whether the loop was closed.
func (l *Loop) Run() (closed bool) {
	me := l.owner.Load()
	for l.await(me) {
		wakeups, mine := l.pass(me, nil)
		if !mine {
			return false
		}
		if l.pace != nil {
			l.pace(wakeups)
		}
	}
	return l.owner.Load() == me
}

// Drain runs passes on the caller's goroutine until no mailbox is left. pick chooses one
// of n mailboxes; nil takes the oldest.
func (l *Loop) Drain(pick func(n int) int) {
	me := l.owner.Load()
	for l.pending() > 0 {
		_, _ = l.pass(me, pick)
	}
}

// Step is Drain for one pass. It reports whether mailboxes are left.
func (l *Loop) Step(pick func(n int) int) (more bool) {
	if l.pending() > 0 {
		_, _ = l.pass(l.owner.Load(), pick)
	}
	return l.pending() > 0
}

// Close ends Run after the current pass.
func (l *Loop) Close() {
	l.mu.Lock()
	l.closed = true
	l.wake.Broadcast()
	l.mu.Unlock()
}

func (l *Loop) pending() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.queue) - l.head
}

// await blocks until there is a mailbox to run; false: closed or handed off.
func (l *Loop) await(me uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.queue) == l.head && len(l.parked) == 0 && !l.closed && l.owner.Load() == me {
		l.wake.Wait()
	}
	return !l.closed && l.owner.Load() == me
}

// pass runs mailboxes, then the hooks. It returns how many it ran, and false if the loop
// was handed off in the meantime.
func (l *Loop) pass(me uint64, pick func(n int) int) (wakeups int, mine bool) {
	l.runHooks(l.starts)
	seen := l.urges.Load()
	urges := 0
	for wakeups < wakeupsMax && urges < urgesMax && l.runNext(me, pick) {
		wakeups++
		if l.owner.Load() != me {
			return wakeups, false
		}
		if now := l.urges.Load(); now != seen {
			seen = now
			urges++
		}
	}
	l.endPass(urges == urgesMax)
	return wakeups, true
}

// runNext runs one mailbox, and reports whether there was one.
func (l *Loop) runNext(me uint64, pick func(n int) int) bool {
	run := l.next(me, pick)
	if run == nil {
		return false
	}
	l.engine.Lock()
	run()
	if l.Visit() != 0 { // a panic has skipped LeaveUser, or another goroutine owns the loop
		l.LeaveUser(Stay{owner: me})
	}
	if l.owner.Load() == me { // else LeaveUser has not taken the lock again
		l.engine.Unlock()
	}
	return true
}

func (l *Loop) runHooks(hooks []func()) {
	l.Exclusive(func() {
		for _, hook := range hooks {
			hook()
		}
	})
}

func (l *Loop) endPass(long bool) {
	l.runHooks(l.hooks)
	l.unpark(long)
}

// unpark ends the engine's priority with the pass. A priority that was requested too late
// for this pass applies to the next pass.
func (l *Loop) unpark(longPass bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.owed = 0
	if len(l.parked) > 0 {
		if longPass {
			l.owed = urgesMax - 1
		}
		l.queue = append(l.parked, l.queue[l.head:]...)
		l.head = 0
		l.parked, l.urged = nil, false
	} else if len(l.queue) == l.head {
		l.urged = false
	}
}

func (l *Loop) next(me uint64, pick func(n int) int) func() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.queue) > l.head && l.owner.Load() == me {
		j := l.take(pick)
		if !l.urged || !j.user {
			return j.run
		}
		l.parked = append(l.parked, j)
	}
	return nil
}

func (l *Loop) take(pick func(n int) int) job {
	n := len(l.queue) - l.head
	if pick != nil && n > 1 {
		i := l.head + pick(n)
		l.queue[l.head], l.queue[i] = l.queue[i], l.queue[l.head]
	}
	j := l.queue[l.head]
	l.queue[l.head] = job{}
	l.head++
	if l.head == len(l.queue) {
		l.queue, l.head = l.queue[:0], 0
	} else if l.head >= 4096 && l.head*2 >= len(l.queue) {
		// A queue that never empties would grow forever. Compacting only when half of it is
		// unused, and never for a short queue, keeps the cost per mailbox constant.
		n := copy(l.queue, l.queue[l.head:])
		clear(l.queue[n:])
		l.queue, l.head = l.queue[:n], 0
	}
	return j
}
