package actorstest_test

import (
	"context"
	"errors"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
)

func stopStory(tx writerTx) { actors.ForLibrary(tx).StopTask("Write", "story") }

func TestStoppedTaskThatDoesNotRunEndsWithinTheCall(t *testing.T) {
	const canceled = "failed ! #0 (canceled: the task was canceled)"
	w := newWriter(t, actors.TaskPolicy{}, nil)
	w.do(stopStory)
	w.want()
	w.start()
	w.do(stopStory)
	w.want(canceled)
	w.do(func(tx writerTx) { startStory(tx, "."); stopStory(tx) })
	w.want(canceled, canceled)

	w.start()
	w.do(func(tx writerTx) { stopStory(tx); startStory(tx, "new") })
	if len(w.turns) != 2 || len(w.Tasks()) != 1 {
		t.Errorf("after a replacement, the turns are %q; pending: %v", w.turns, w.Tasks())
	}
}

func TestStoppedTaskEndsWhenItsFunctionReturns(t *testing.T) {
	for want, err := range map[string]error{
		"done . #1":                    nil,
		"failed ! #1 (failed: no ink)": errors.New("no ink"),
		"failed ! #1 (canceled: the task was canceled)": context.Canceled,
	} {
		w := newWriter(t, actors.TaskPolicy{MaxAttempts: 5}, func(ctx context.Context, w *writer) error {
			w.do(stopStory)
			if ctx.Err() == nil || len(w.Tasks()) != 1 {
				t.Errorf("after the stop, the context has the error %v; pending: %v", ctx.Err(), w.Tasks())
			}
			return err
		})
		w.RunTask(w.start())
		w.want(want)
	}
}
