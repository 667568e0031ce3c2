package actorstest

import (
	"slices"
	"time"
)

// callback is a function given to After.
type callback struct {
	due time.Time
	f   func()
}

// After calls f once d has passed in the World: while the test waits, or in [World.Advance] or
// [World.Downtime]. A test uses it to act in the middle of a call that waits.
//
//	w.After(48*time.Hour, func() { Decide.Call(ctx, w, "order-7", approval) })
//	receipt, err := Checkout.Execute(ctx, w, "order-7", order)
//
// f runs on the test's goroutine, after the timers that are due at the same time. f does not run if the
// wait ends earlier and no more time passes.
func (w *World) After(d time.Duration, f func()) {
	w.callbacks = append(w.callbacks, callback{w.now.Add(max(d, 0)), f})
	slices.SortStableFunc(w.callbacks, func(a, b callback) int { return a.due.Compare(b.due) })
}

// callbackDue reports whether a callback is due by then.
func (w *World) callbackDue(by time.Time) bool {
	return len(w.callbacks) > 0 && !w.callbacks[0].due.After(by)
}

// runCallback calls the earliest callback.
func (w *World) runCallback() {
	f := w.callbacks[0].f
	w.callbacks, w.lastAction = w.callbacks[1:], w.now
	f()
}
