package turns

import (
	"context"

	"github.com/ringmaster/ringmaster/actors"
)

// Tasks runs the asynchronous tasks of actors outside the loop. Its zero value is ready.
//
// Deprecated: the engine no longer uses it. Use [actors.WorkMethod.Run].
type Tasks struct {
	ctx  context.Context // nil until there is a task
	stop context.CancelFunc
}

// Run starts a task through spawn, which runs a function on another goroutine. done gets
// the result there. The span may be nil.
func (t *Tasks) Run(
	spawn func(func()), method *actors.WorkMethod, payload []byte, span actors.TraceSpan, done func(reply []byte, err error),
) {
	if t.ctx == nil {
		t.ctx, t.stop = context.WithCancel(context.Background())
	}
	ctx := t.ctx
	if span != nil {
		ctx = span.Into(ctx)
	}
	spawn(func() { done(method.Run(ctx, payload)) })
}

// Stop cancels the running tasks: their results are no longer needed.
func (t *Tasks) Stop() {
	if t.stop != nil {
		t.stop()
	}
	t.ctx, t.stop = nil, nil
}
