// Package attempt defines the rules for running tasks: their IDs, when a failed attempt is retried, what
// its error and its reports change, and what its function finds in its context. The engine and
// actorstest both follow them. Package actors imports this package, so the types of actors do not appear here.
package attempt

import (
	"context"
	"sync/atomic"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/messages"
)

// Attempt is one run of a task's function.
type Attempt struct {
	// Row is the task's row at the start of the attempt, with kind and key. Nobody may change it.
	Row *messages.Work
	// ID is the task's public ID; see [ID].
	ID string
	// Number is 1 for the first attempt.
	Number uint32
	// Client is the actors.Directory of the task.
	Client any
	// Deliver passes a report to the actor, after the earlier reports and before the attempt's result. It is
	// called on the task's goroutines and must not block. It calls done once, on any goroutine: with nil when
	// the turn is committed and was not rejected, else with an error, at the latest when the attempt is
	// canceled or replaced.
	Deliver func(report []byte, done func(error))
	// Wait is how the task blocks.
	Wait Waiter
	// ReportType is the request type of the progress command, if there is one. WorkMethod.Run sets it.
	ReportType protoreflect.FullName
	// Limited means that the function counts toward a limit of concurrency. WorkMethod.Run sets it.
	Limited bool

	// ended returns the error of the attempt's context.
	ended    func() error
	reported atomic.Pointer[[]byte]
	awaits   atomic.Int32
}

type contextKey struct{}

// Into returns the context for the task's function. The attempt ends with ctx.
func (a *Attempt) Into(ctx context.Context) context.Context {
	a.ended = ctx.Err
	return context.WithValue(ctx, contextKey{}, a)
}

// From returns the attempt in a context, or nil.
func From(ctx context.Context) *Attempt {
	a, _ := ctx.Value(contextKey{}).(*Attempt)
	return a
}

// Await marks the attempt in a context, if there is one, as waiting for something that happens in the
// cluster, until done is called. The awaited event may need other tasks to run.
func Await(ctx context.Context) (done func()) {
	a := From(ctx)
	if a == nil {
		return func() {}
	}
	a.awaits.Add(1)
	return func() { a.awaits.Add(-1) }
}

// Awaiting reports whether a goroutine of the attempt waits for the cluster; see [Await].
func (a *Attempt) Awaiting() bool { return a.awaits.Load() > 0 }

// Report delivers a report, and waits for its turn.
func (a *Attempt) Report(ctx context.Context, report []byte) error {
	if err := a.ended(); err != nil {
		return err
	}
	var refused error
	err := a.Wait.Wait(ctx, func(wake func()) {
		a.Deliver(report, func(err error) {
			refused = err
			if err == nil {
				a.reported.Store(&report)
			}
			wake()
		})
	})
	if err != nil {
		return err
	}
	return refused
}

// LastReport returns the last report that took effect, in this attempt or an earlier one.
func (a *Attempt) LastReport() (report []byte, found bool) {
	if last := a.reported.Load(); last != nil {
		return *last, true
	}
	report = a.Row.GetState().GetCheckpoint()
	return report, report != nil
}

// A Waiter calls start, and blocks a task until wake is called or the context ends; then it returns
// the context's error. The nil Waiter blocks the goroutine. A simulation suspends a coroutine instead.
type Waiter func(ctx context.Context, start func(wake func())) error

// Wait calls the Waiter, unless the context has ended. wake may be called once, on any goroutine.
func (w Waiter) Wait(ctx context.Context, start func(wake func())) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if w != nil {
		return w(ctx, start)
	}
	woken := make(chan struct{})
	start(func() { close(woken) })
	select {
	case <-woken:
		return nil
	default:
	}
	select {
	case <-woken:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
