package actorstest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

type (
	text     = *wrapperspb.StringValue
	writerTx = *actors.Tx[text]
)

// A writer has a task that writes words, and notes every turn about it.
var (
	writerDo       = actors.NewCommand[text, text]("writer", "Do")
	writerText     = actors.NewQuery[text, text]("writer", "Text")
	writerDone     = actors.NewInternalCommand[text, text]("writer", "Done")
	writerFailed   = actors.NewInternalCommand[text, text]("writer", "Failed")
	writerProgress = actors.NewInternalCommand[text, text]("writer", "Progress")
	writerStop     = actors.NewCommand[text, text]("writer", "Stop")
	write          = actors.NewTask[text, text]("writer", "Write")
)

type writer struct {
	*actorstest.World
	t     *testing.T
	job   func(tx writerTx)
	turns []string
	// ids are the task IDs that handlers saw.
	ids []string
}

func newWriter(t *testing.T, policy actors.TaskPolicy, f func(ctx context.Context, w *writer) error) *writer {
	t.Helper()
	w := &writer{t: t}
	note := func(name string) func(tx writerTx, m text) (text, error) {
		return func(tx writerTx, m text) (text, error) {
			switch m.GetValue() {
			case "rejected":
				return nil, actors.Reject("censored", "not that word")
			case "enough":
				write.Cancel(tx, "story")
			}
			line := fmt.Sprintf("%s %s #%d", name, m.GetValue(), tx.Task().Attempt)
			if f := tx.Failure(); f != nil {
				line += fmt.Sprintf(" (%s: %s)", f.GetCode(), f.GetMessage())
			}
			tx.State.Value += m.GetValue()
			w.turns = append(w.turns, line)
			w.ids = append(w.ids, tx.Task().ID)
			return nil, nil
		}
	}
	w.World = actorstest.New(t, actors.Define("writer",
		actors.On(writerDo, func(tx writerTx, _ text) (text, error) { w.job(tx); return nil, nil }),
		actors.On(writerStop, func(tx writerTx, _ text) (text, error) { write.Cancel(tx, "story"); return nil, nil }),
		actors.Read(writerText, func(v actors.View[text], _ text) (text, error) { return v.State, nil }),
		actors.On(writerDone, note("done")), actors.On(writerFailed, note("failed")), actors.On(writerProgress, note("progress")),
		actors.DoWith(write, policy, func(ctx context.Context, m text) (text, error) { return m, f(ctx, w) }),
	))
	return w
}

func (w *writer) try(job func(tx writerTx)) error {
	w.job = job
	_, err := writerDo.Call(w.t.Context(), w, "ann", nil)
	return err
}

func (w *writer) do(job func(tx writerTx)) {
	w.t.Helper()
	if err := w.try(job); err != nil {
		w.t.Fatal(err)
	}
}

func startStory(tx writerTx, end string) {
	write.Go(tx, wrapperspb.String(end), writerDone,
		actors.Labeled("story"), actors.OnProgress(writerProgress), actors.IfFailed(writerFailed, wrapperspb.String("!")))
}

func (w *writer) start() *actorstest.Task {
	w.t.Helper()
	w.do(func(tx writerTx) { startStory(tx, ".") })
	return w.Tasks()[0]
}

// want checks the turns so far, and that no task is left.
func (w *writer) want(turns ...string) {
	w.t.Helper()
	if !slices.Equal(w.turns, turns) || len(w.Tasks()) > 0 {
		w.t.Errorf("the turns are %q, want %q; pending: %v", w.turns, turns, w.Tasks())
	}
}

func TestRetriesBackOff(t *testing.T) {
	var starts []time.Time
	var infos []actors.TaskInfo
	w := newWriter(t, actors.TaskPolicy{MaxAttempts: 5, Backoff: 10 * time.Second, MaxBackoff: 40 * time.Second},
		func(ctx context.Context, w *writer) error {
			starts = append(starts, w.Now())
			infos = append(infos, actors.RunningTask(ctx))
			return fmt.Errorf("error %d", len(starts))
		})
	k := w.start()
	w.RunTask(k)
	if k.Attempts != 1 || k.LastError.GetMessage() != "error 1" || !k.RetryAt.After(w.Now()) {
		t.Errorf("after one attempt: %+v", *k)
	}
	w.RunTasks()
	w.want("failed ! #5 (failed: error 5)")
	for i, most := range []time.Duration{10 * time.Second, 20 * time.Second, 40 * time.Second, 40 * time.Second} {
		if delay := starts[i+1].Sub(starts[i]); delay < most/2 || delay > most {
			t.Errorf("delay %d is %v, want %v to %v", i+1, delay, most/2, most)
		}
	}
	for i, info := range infos {
		want := actors.TaskInfo{
			ID: w.ids[0], Actor: actors.ActorID{Kind: "writer", Key: "ann"}, Name: "Write", Label: "story", Attempt: i + 1, Client: w.World,
		}
		if info != want {
			t.Errorf("attempt %d sees %+v, want %+v", i+1, info, want)
		}
	}
	w.Finish(w.start(), wrapperspb.String("."))
	if w.ids[0] == w.ids[1] {
		t.Errorf("two tasks have the ID %s", w.ids[0])
	}
}

func TestFailuresReachTheHandler(t *testing.T) {
	for want, f := range map[string]func(ctx context.Context, w *writer) error{
		"#1 (failed: charge: card declined)": func(context.Context, *writer) error {
			return fmt.Errorf("charge: %w", actors.Permanent(errors.New("card declined")))
		},
		"#1 (declined: no funds)": func(context.Context, *writer) error {
			return actors.Reject("declined", "no funds")
		},
		"#2 (panic: task writer.Write panicked: boom)": func(context.Context, *writer) error { panic("boom") },
		"#2 (timeout: the attempt timed out (TaskPolicy.Timeout))": func(ctx context.Context, w *writer) error {
			w.Advance(time.Minute)
			if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
				t.Errorf("after the timeout, the context has the error %v", ctx.Err())
			}
			return ctx.Err()
		},
		"#2 (failed: \uFFFD" + strings.Repeat("é", 510) + ")": func(context.Context, *writer) error {
			return errors.New("\xff" + strings.Repeat("é", 5000))
		},
	} {
		w := newWriter(t, actors.TaskPolicy{MaxAttempts: 2, Timeout: time.Minute}, f)
		w.start()
		w.RunTasks()
		w.want("failed ! " + want)
	}
}

func TestAttemptsWithoutTheFunction(t *testing.T) {
	w := newWriter(t, actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts, Timeout: time.Hour}, nil)
	k := w.start()
	w.TimeOut(k)
	if k.LastError.GetCode() != actors.FailureTimeout || w.Now().Sub(actorstest.Start) != time.Hour {
		t.Errorf("after a timeout: %v at %v", k.LastError, w.Now())
	}
	w.Fail(k, errors.New("later"))
	if err := w.Report(k, wrapperspb.String("a")); err != nil {
		t.Fatal(err)
	}
	w.Fail(k, actors.Reject("gone", "for good"))
	w.want("progress a #3", "failed ! #3 (gone: for good)")
}

// spell reports the letters after the last one that was reported.
func spell(ctx context.Context, _ *writer) error {
	var last wrapperspb.StringValue
	if _, err := actors.LastReport(ctx, &last); err != nil {
		return err
	}
	for _, letter := range []string{"a", "b", "c"} {
		if letter > last.GetValue() {
			if err := actors.Report(ctx, wrapperspb.String(letter)); err != nil {
				return err
			}
		}
	}
	return nil
}

func TestInterruptedTaskResumes(t *testing.T) {
	w := newWriter(t, actors.TaskPolicy{}, spell)
	k := w.start()
	w.InterruptTask(k, 0)
	w.InterruptTask(k, 2)
	w.InterruptTask(k, 100)
	w.RunTasks()
	w.want("progress a #2", "progress b #2", "progress c #3", "done . #4")
}

func TestRefusedReportsAreNotStored(t *testing.T) {
	w := newWriter(t, actors.TaskPolicy{}, func(ctx context.Context, _ *writer) error {
		var last wrapperspb.StringValue
		for report, want := range map[text]string{
			wrapperspb.String("rejected"):                                 "censored",
			wrapperspb.String(strings.Repeat("x", actors.ReportBytesMax)): "more than the limit",
		} {
			if err := actors.Report(ctx, report); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Report: %v, want %s", err, want)
			}
		}
		if err := actors.Report(ctx, wrapperspb.Bool(true)); err == nil ||
			!strings.Contains(err.Error(), "writer.Progress, which takes a google.protobuf.StringValue") {
			t.Errorf("a report of another type: %v", err)
		}
		if found, err := actors.LastReport(ctx, &last); found || err != nil {
			t.Errorf("LastReport: %v, %v", found, err)
		}
		err := actors.Report(ctx, &last)
		if found, _ := actors.LastReport(ctx, &last); !found {
			t.Error("the empty report was not stored")
		}
		return err
	})
	w.RunTask(w.start())
	w.want("progress  #1", "done . #1")
	if err := actors.Report(t.Context(), wrapperspb.String("a")); err == nil || actors.RunningTask(t.Context()) != (actors.TaskInfo{}) {
		t.Errorf("outside a task: %v", err)
	}
}

func TestCancelEndsARunningTask(t *testing.T) {
	w := newWriter(t, actors.TaskPolicy{MaxAttempts: 3}, func(ctx context.Context, _ *writer) error {
		if err := actors.Report(ctx, wrapperspb.String("enough")); err != nil || ctx.Err() == nil {
			t.Errorf("the report that cancels: %v; the context: %v", err, ctx.Err())
		}
		return actors.Report(ctx, wrapperspb.String("more"))
	})
	w.RunTask(w.start())
	w.want("progress enough #1")
}

func TestTimerCancelsARetry(t *testing.T) {
	w := newWriter(t, actors.TaskPolicy{MaxAttempts: 3, Backoff: time.Hour}, func(context.Context, *writer) error {
		return errors.New("down")
	})
	k := w.start()
	w.do(func(tx writerTx) { writerStop.Schedule(tx, nil, actors.In(time.Minute)) })
	w.RunTasks()
	w.want()
	if k.Attempts != 1 {
		t.Errorf("%d attempts", k.Attempts)
	}
}

func TestLabelReplacesATask(t *testing.T) {
	w := newWriter(t, actors.TaskPolicy{}, func(context.Context, *writer) error { return nil })
	w.start()
	w.do(func(tx writerTx) {
		startStory(tx, "?")
		write.Go(tx, wrapperspb.String("other"), writerDone, actors.Labeled("other"))
		startStory(tx, "!")
		write.Cancel(tx, "unknown")
	})
	w.RunTasks()
	w.want("done other #1", "done ! #1")
}

func TestInvalidTaskOptionsFailTheTurn(t *testing.T) {
	w := newWriter(t, actors.TaskPolicy{}, nil)
	for want, job := range map[string]func(tx writerTx){
		`the label "" is not 1 to 128 bytes`: func(tx writerTx) { write.Go(tx, nil, writerDone, actors.Labeled("")) },
		"is not 1 to 128 bytes":              func(tx writerTx) { write.Cancel(tx, strings.Repeat("x", 129)) },
		"can cancel only its own tasks":      func(tx writerTx) { ask.Cancel(tx, "story") },
		"takes commands of kind writer":      func(tx writerTx) { write.Go(tx, nil, writerDone, actors.OnProgress(add)) },
		"has no handler for writer.Missing": func(tx writerTx) {
			write.Go(tx, nil, writerDone, actors.OnProgress(actors.NewCommand[text, text]("writer", "Missing")))
		},
	} {
		if err := w.try(job); actors.CodeOf(err) != actors.CodeFailed || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	w.want()
}

func TestTaskCallsItsOwnActor(t *testing.T) {
	w := newWriter(t, actors.TaskPolicy{}, func(ctx context.Context, _ *writer) error {
		task := actors.RunningTask(ctx)
		if _, err := writerDone.Call(ctx, task.Client, task.Actor.Key, nil); actors.CodeOf(err) != actors.CodeInvalid {
			t.Errorf("a call of an internal command: %v", err)
		}
		if err := actors.Report(ctx, wrapperspb.String("a")); err != nil {
			return err
		}
		seen, err := writerText.Call(ctx, task.Client, task.Actor.Key, nil)
		if seen.GetValue() != "a" {
			t.Errorf("after the report, the task reads %q", seen.GetValue())
		}
		return err
	})
	w.RunTask(w.start())
	w.want("progress a #1", "done . #1")
}

func TestSenderGetsTheRejection(t *testing.T) {
	w := newWriter(t, actors.TaskPolicy{}, nil)
	back := actors.IfRejected(writerFailed, wrapperspb.String("!"))
	w.do(func(tx writerTx) {
		writerDone.Send(tx, "bob", wrapperspb.String("rejected"), back)
		add.Send(tx, "elsewhere", nil, back)
	})
	w.Settle()
	w.RejectWith(w.Sent()[0], "closed", "100% closed")
	w.Settle()
	w.want("failed ! #0 (censored: not that word)", "failed ! #0 (closed: 100% closed)")
}
