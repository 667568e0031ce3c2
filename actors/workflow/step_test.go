package workflow_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func TestRunWithoutStepsEndsInItsStart(t *testing.T) {
	f := newFixture(t, func(_ *workflow.Run, in Text) (Text, error) { return in, nil })
	if info := f.start(); !info.GetEnded() || info.GetStatus() != workflow.StatusCompleted || info.GetEndTime() == nil {
		t.Errorf("Start returned %v", info)
	}
	f.wantEnd("in")
}

func TestNilMeansTheEmptyMessage(t *testing.T) {
	f := newFixture(t, func(r *workflow.Run, in Text) (Text, error) {
		if got, err := workflow.Query(r, "empty", latest, "book", nil).Get(); in == nil || got == nil {
			return nil, fmt.Errorf("the function got %v, %v, %w", in, got, err)
		}
		return nil, nil
	})
	if out, err := flow.Execute(t.Context(), f, "top", nil); out == nil || err != nil {
		t.Errorf("got %v, %v", out, err)
	}
}

func TestTaskHasOneIDInAllAttemptsAndRetries(t *testing.T) {
	f := started(t, tasks("a", "b"))
	f.InterruptTask(f.Tasks()[0], 0)
	f.Restart()
	f.must(f.retry(&runpb.RetryRequest{Step: "a"}))
	f.wantEnd("b!", "a", "a", "b")
	id := f.timeline().GetSteps()[0].GetId()
	if a, b := f.ids["a"], f.ids["b"]; a[0] != id || a[1] != id || b[0] == id {
		t.Errorf("the attempts had the IDs %v and %v, and the first step has %s", a, b, id)
	}
	if !regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`).MatchString(id) {
		t.Errorf("%q is not a UUID", id)
	}
}

func TestFailuresOfTasks(t *testing.T) {
	flaky := actors.NewTask[Text, Text]("flow", "Flaky")
	for name, c := range map[string]struct {
		fail     func(f *fixture) error
		want     workflow.Error
		attempts uint32
	}{
		"error": {func(*fixture) error { return errors.New("503") }, workflow.Error{Code: "failed", Message: "503"}, 3},
		"permanent": {
			func(*fixture) error { return actors.Permanent(errors.New("400")) }, workflow.Error{Code: "failed", Message: "400"}, 1,
		},
		"rejection": {
			func(*fixture) error { return actors.Reject("declined", "100%% sure") },
			workflow.Error{Code: "declined", Message: "100% sure"},
			1,
		},
		"panic": {func(*fixture) error { panic("oops") }, workflow.Error{Code: "panic", Message: "task flow.Flaky panicked: oops"}, 3},
		"timeout": {
			func(f *fixture) error { f.Advance(time.Minute); return context.DeadlineExceeded },
			workflow.Error{Code: "timeout", Message: "the attempt timed out (TaskPolicy.Timeout)"},
			3,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var f *fixture
			f = newFixture(t, func(r *workflow.Run, in Text) (Text, error) { return workflow.Task(r, "a", flaky, in).Get() },
				actors.DoWith(flaky, actors.TaskPolicy{MaxAttempts: 3, Timeout: time.Second}, func(context.Context, Text) (Text, error) {
					return nil, c.fail(f)
				}))
			_, err := flow.Execute(t.Context(), f, "top", nil)
			c.want.Status, c.want.Step = workflow.StatusFailed, "a"
			if e, _ := errors.AsType[*workflow.Error](err); e == nil || *e != c.want {
				t.Errorf("got %#v, want %#v", err, c.want)
			}
			wantRejection(t, err, c.want.Code, c.want.Message)
			if got := f.timeline().GetSteps()[0].GetAttempts(); got != c.attempts {
				t.Errorf("the step has %d attempts, want %d", got, c.attempts)
			}
		})
	}
}

func TestErrorsOfTheFunction(t *testing.T) {
	for want, wrap := range map[string]func(stepErr error) error{
		`the run failed: step "a": refused: not now`: func(err error) error { return err },
		`the run failed: step "a": refused: booking: step "a": refused: not now`: func(err error) error {
			return fmt.Errorf("booking: %w", err)
		},
		"the run failed: sold_out: no seats": func(error) error {
			return actors.Reject("sold_out", "no seats")
		},
		"the run failed: not \uFFFD UTF-8": func(error) error { return errors.New("not \xff UTF-8") },
	} {
		f := newFixture(t, func(r *workflow.Run, _ Text) (Text, error) {
			_, err := call(r, "a").Get()
			return say("ignored"), wrap(err)
		})
		f.failures["a"] = 1
		if out, err := flow.Execute(t.Context(), f, "top", nil); out != nil || fmt.Sprint(err) != want {
			t.Errorf("got %v, %q, want %q", out, err, want)
		}
	}
}

func TestFunctionCanHandleAFailure(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		if _, err := call(r, "a").Get(); actors.RejectionOf(err).GetCode() != "refused" {
			return nil, fmt.Errorf("got %w", err)
		}
		return task(r, "instead").Get()
	})
	f.failures["a"] = 1
	f.wantEnd("instead!", "instead")
	f.wantSteps("a failed", "instead done")
}

func TestCallFailsIfItsHandlerKeepsFailing(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		return workflow.Call(r, "a", act, "book", nil, undoCall("a")).Get()
	})
	f.job = func(*actors.Tx[Text]) { panic("bug") }
	f.wantEnd("failed a failed")
}

func TestEveryReplaySeesTheFirstReplyOfAQuery(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		call(r, "old").Get()
		seen, err := workflow.Query(r, "look", latest, "book", nil).Get()
		call(r, "new").Get()
		return seen, err
	})
	f.wantEnd("old", "old", "new")
}

func TestFunctionMayChangeItsMessages(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		in.Value += "1"
		a := workflow.Task(r, "a", job, in)
		in.Value += "2"
		out, _ := a.Get()
		out.Value += in.GetValue()
		r.Sleep("nap", day)
		again, _ := a.Get()
		return say(out.GetValue() + " " + again.GetValue()), nil
	})
	f.wantEnd("in1!in12 in1!", "in1")
}

func TestSleeps(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		r.Sleep("zero", 0)
		r.Sleep("negative", -day)
		r.SleepUntil("past", time.Time{})
		r.Sleep("day", day)
		r.SleepUntil("date", r.Now().AddDate(0, 1, 0))
		return say(r.Now().Format(time.RFC3339)), nil
	})
	f.wantSteps("zero done", "negative done", "past done", "day open")
	f.Advance(day - 1)
	f.wantSteps("zero done", "negative done", "past done", "day open")
	f.wantEnd("2029-08-03T12:00:00Z")
	f.wantElapsed(32 * day)
}

func TestSleepBeyondTheRangeOfTimers(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		far := r.Timer("duration", math.MaxInt64)
		r.SleepUntil("date", time.Date(12000, 1, 1, 0, 0, 0, 0, time.UTC))
		_, err := far.Get()
		return nil, err
	}, workflow.Deadline(math.MaxInt64), workflow.Retention(math.MaxInt64))
	f.Advance(100 * 365 * day)
	f.wantSteps("duration open", "date open")
	f.cancel()
	f.Advance(100 * 365 * day)
	f.wantEnd(endCanceled)
}

func TestNowAndRandAreTheSameInEveryReplay(t *testing.T) {
	seen := map[string]bool{}
	f := newFixture(t, func(r *workflow.Run, _ Text) (Text, error) {
		look := func(at string) {
			seen[fmt.Sprint(r.ID(), at, r.Now().Sub(actorstest.Start), " ", r.Rand().Uint64())] = true
		}
		look("start")
		early := task(r, "early")
		late := task(r, "late")
		look("started")
		late.Get()
		look("late")
		early.Get()
		look("early")
		r.Sleep("nap", time.Hour)
		return say(r.Now().Sub(actorstest.Start).String()), nil
	})
	f.start()
	for _, step := range []string{"early", "late"} {
		f.Advance(time.Minute)
		f.Restart()
		f.run(step)
	}
	f.Downtime(day)
	f.wantEnd("1h2m0s", "early", "late")
	if len(seen) != 4 {
		t.Errorf("four places saw %v", seen)
	}
}

func TestRunsAndRoundsHaveTheirOwnRandomNumbers(t *testing.T) {
	seen := map[uint64]bool{}
	f := newFixture(t, func(r *workflow.Run, in Text) (Text, error) {
		seen[r.Rand().Uint64()] = true
		if r.Round() == 1 {
			return flow.Continue(r, in)
		}
		return in, nil
	})
	flow.Execute(t.Context(), f, "a", nil)
	flow.Execute(t.Context(), f, "b", nil)
	if len(seen) != 4 {
		t.Errorf("two rounds of two runs drew %v", seen)
	}
}

func TestDeferredCallsCannotStartStepsDuringAWait(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		defer task(r, "evaluated at once").Get()
		defer func() { task(r, "deferred") }()
		return task(r, "a").Get()
	})
	f.wantSteps("evaluated at once open", "a open")
	f.wantEnd("a!", "evaluated at once", "a", "deferred")
}

func TestRecoverCannotGetPastAWait(t *testing.T) {
	swallow := func(f func()) {
		defer func() { recover() }()
		f()
	}
	f := started(t, func(r *workflow.Run, _ Text) (out Text, err error) {
		defer func() {
			if recover() != nil {
				out = nil
				err = errors.New("recovered")
			}
		}()
		swallow(func() { task(r, "a").Get() })
		swallow(func() { task(r, "b").Get() })
		return say("done"), nil
	})
	f.wantSteps("a open")
	f.wantEnd("done", "a", "b")
}

func TestRecoverCannotHideAMistake(t *testing.T) {
	for name, mistake := range map[string]func(r *workflow.Run){
		"duplicate_step": func(r *workflow.Run) { task(r, "a") },
		"invalid":        func(r *workflow.Run) { workflow.Call(r, "b", record, "", nil) },
	} {
		f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
			defer func() { recover() }()
			task(r, "a")
			mistake(r)
			return nil, nil
		})
		if p := f.info().GetParked(); p.GetCode() != name || len(f.Tasks()) > 0 {
			t.Errorf("%s: parked with %v and the tasks %v", name, p, f.Tasks())
		}
	}
}

func TestFutureOfAnotherExecutionParksTheRun(t *testing.T) {
	var kept *workflow.Future[Text]
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		if a := task(r, "a"); kept == nil {
			kept = a
		}
		return kept.Get()
	})
	f.run("a")
	f.wantParked("panic", "a", "must not use recover, or keep its Run")
}
