package workflow

import (
	"iter"
	"runtime"

	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
)

// coroutine is the function of a run with a long journal. It stays suspended between turns, so a step costs
// the same however many came before it. A replay from the top in each turn would make a run quadratic.
//
// A turn must have the same effects whether its activation has a coroutine or not, because no other node has it.
// So each turn has two phases:
//
//  1. Before the input is stored, the function catches up: it reads the journal, and stops at the first point
//     that needs an open step or a new one. That point depends only on the journal. The phase has no effects, so
//     it can be spread over many tries of the turn, however long it takes.
//  2. After the input is stored, the function continues from that point.
//
// The function's goroutine runs only while a turn waits for it, so the order of events stays deterministic.
type coroutine struct {
	run  *Run
	next func() (struct{}, bool)
	stop func()
}

// A coroutine counts for coroutineBytes, and for the results that it has read, up to retainedMax. Most functions
// keep few of their results. The node's memory governor corrects the estimate.
const coroutineBytes, retainedMax = 16 << 10, 4 << 20

func newCoroutine(t *turn) *coroutine {
	r := newRun(t)
	next, stop := iter.Pull(func(yield func(struct{}) bool) {
		r.cursor.yield = yield
		execute(r)
	})
	co := &coroutine{run: r, next: next, stop: stop}
	// Activations end in many ways, and only a deletion closes the cache. Between turns, the goroutine has no path to co.
	runtime.AddCleanup(co, func(stop func()) { stop() }, stop) //ringmaster:allow it only frees a coroutine that no turn can reach
	return co
}

// resume continues the function until it waits, ends, or has read a slice of the journal.
func (co *coroutine) resume(t *turn, catchingUp bool) {
	c := &co.run.cursor
	c.t, c.catchingUp, c.budget = t, catchingUp, journal.SliceBytes
	c.suspended, c.blocked = false, nil
	defer func() { c.t = nil }()
	co.next()
}

// catchUp takes one slice of the first phase, and reports whether the phase is over.
func (co *coroutine) catchUp(t *turn) (over bool) {
	co.resume(t, true)
	return co.run.cursor.budget > 0
}

func (co *coroutine) memoryBytes() int {
	c := &co.run.cursor
	return coroutineBytes + min(c.readBytes, retainedMax) + cap(c.changed.buffer) + len(c.changed.stored)*changedRequestBytes
}
