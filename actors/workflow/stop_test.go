package workflow_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

func TestRunThatStopsDuringTheLastCallOfARoundCompensatesThatRound(t *testing.T) {
	for want, stop := range map[string]func(f *fixture){
		endCanceled: func(f *fixture) { f.cancel() },
		endTimedOut: func(f *fixture) { f.Advance(day) },
	} {
		f := started(t, func(r *workflow.Run, in Text) (Text, error) {
			task(r, "charge", undoTask("charge")).Get()
			call(r, "grant").Get()
			return flow.Continue(r, in)
		}, workflow.Deadline(day))
		f.run("charge")
		stop(f)
		f.wantEnd(want, "charge", "grant", "undo charge")
		f.wantSteps("charge done", "grant done", "undo charge done")
	}
}

// slowly makes the task with this request do something before it has its effect.
func (f *fixture) slowly(request string, meanwhile func()) {
	actorstest.Fake(f.World, job, func(_ context.Context, m Text) (Text, error) {
		if m.GetValue() == request {
			meanwhile()
		}
		return f.perform(m, errors.New("out of order"))
	})
}

func TestCompensationWaitsForTheAttemptThatItReverts(t *testing.T) {
	for name, run := range map[string]function{
		"option": func(r *workflow.Run, _ Text) (Text, error) { return task(r, "charge", undoCall("charge")).Get() },
		"step": func(r *workflow.Run, _ Text) (Text, error) {
			r.Compensate("refund", undoCall("charge"))
			return task(r, "charge").Get()
		},
		"parent": family(func(r *workflow.Run, in Text) (Text, error) {
			r.Compensate("refund", undoCall("charge"))
			return workflow.Child(r, "child", flow, "child", in).Get()
		}, func(r *workflow.Run, _ Text) (Text, error) { return task(r, "charge").Get() }),
		"map": func(r *workflow.Run, in Text) (Text, error) {
			_, err := workflow.Map(r, "all", job, texts("charge"), undoCall("charge"))
			return in, err
		},
	} {
		for delay, want := range map[time.Duration]string{time.Minute - 1: "charge, undo charge", time.Minute: "undo charge, charge"} {
			t.Run(name+" "+delay.String(), func(t *testing.T) {
				f := started(t, run)
				f.slowly("charge", func() {
					f.cancel()
					f.Settle()
					f.Advance(delay)
					f.Settle()
				})
				f.wantEnd(endCanceled, strings.Split(want, ", ")...)
			})
		}
	}
}

func TestLosersAreCompensated(t *testing.T) {
	hedge := func(r *workflow.Run) (x, y *workflow.Future[Text]) {
		x = task(r, "x", undoTask("x"))
		y = task(r, "y", undoTask("y"))
		workflow.First(r, "race", x, y)
		return x, y
	}
	for name, c := range map[string]struct {
		steps   func(r *workflow.Run)
		effects string
	}{
		"open":     {func(r *workflow.Run) { hedge(r) }, "x, undo y"},
		"finished": {func(r *workflow.Run) { hedge(r); r.Sleep("nap", day) }, "x, y, undo y"},
		"read":     {func(r *workflow.Run) { _, y := hedge(r); y.Get() }, "x, y"},
		"canceled": {func(r *workflow.Run) { _, y := hedge(r); y.Cancel(); y.Get() }, "x, undo y"},
		"too late": {func(r *workflow.Run) { _, y := hedge(r); r.Sleep("nap", day); y.Cancel() }, "x, y, undo y"},
		"commit":   {func(r *workflow.Run) { hedge(r); r.Commit("no return") }, "x"},
		"call": {
			func(r *workflow.Run) { workflow.First(r, "race", call(r, "c", undoCall("c")), r.Timer("now", 0)) }, "c, undo c",
		},
		"the winner's compensation": {
			func(r *workflow.Run) {
				task(r, "first try", undoTask("charge")).Cancel()
				task(r, "second try", undoTask("charge")).Get()
			}, "second try",
		},
	} {
		t.Run(name, func(t *testing.T) { started(t, steps(c.steps)).wantEnd("in", strings.Split(c.effects, ", ")...) })
	}
}

func TestLoserIsCompensatedOnceIfTheRunStopsMeanwhile(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		workflow.First(r, "race", task(r, "x", undoTask("x")), task(r, "y", undoTask("y")))
		return flow.Continue(r, in)
	})
	f.failures["undo y"] = 1
	f.run("x")
	f.wantStatus(workflow.StatusRunning)
	f.run("undo y")
	f.wantStatus(workflow.StatusCompensating)
	f.Restart()
	f.cancel()
	f.wantEnd(endCanceled, "x", "undo y", "undo x")
}

func TestDeadlineEndsARunWhoseFunctionFails(t *testing.T) {
	charged := func(then function) function {
		return func(r *workflow.Run, in Text) (Text, error) {
			task(r, "charge").Get()
			r.Compensate("refund", undoTask("charge")) // the turn that parks the run does not store it
			return then(r, in)
		}
	}
	for name, run := range map[string]function{
		"panic":        charged(broken),
		"large result": charged(func(*workflow.Run, Text) (Text, error) { return say(large), nil }),
		"parked grandchild": func(r *workflow.Run, in Text) (Text, error) {
			child := func(r *workflow.Run, in Text) (Text, error) {
				return workflow.Child(r, "child", timeless, r.ID()+"+", in).Get()
			}
			return charged(child)(r, in)
		},
	} {
		for _, want := range []string{endTimedOut, endCanceled} {
			t.Run(name+" "+want, func(t *testing.T) {
				f := newFixture(t, run, workflow.Deadline(5*time.Minute))
				f.Deploy(workflow.Define(timeless, func(r *workflow.Run, in Text) (Text, error) {
					if r.ID() == "top+" {
						return workflow.Child(r, "child", timeless, "top++", in).Get()
					}
					return broken(r, in)
				}))
				f.start()
				f.run("charge")
				f.Settle()
				if want == endCanceled {
					f.cancel()
				}
				f.wantEnd(want, "charge", "undo charge")
				f.wantElapsed(5 * time.Minute)
			})
		}
	}
}

// timeless is a workflow without a deadline.
var timeless = workflow.New[Text, Text]("timeless")

func TestLateRunGetsOneLastReplay(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) { return call(r, "last").Get() }, workflow.Deadline(time.Hour))
	f.Downtime(day)
	f.wantEnd("last!", "last")
}

func TestChildOfADeletedParentMakesRoom(t *testing.T) {
	for _, reason := range []string{"retention", "erasure"} {
		f := newFixture(t, func(r *workflow.Run, in Text) (Text, error) {
			return workflow.Child(r, "child", timeless, r.ID()+"-child", in).Get()
		}, workflow.Retention(time.Minute))
		f.Deploy(workflow.Define(timeless, steps(func(*workflow.Run) {})))
		for _, in := range []string{"first", "second"} {
			if got := outcome(flow.Execute(t.Context(), f, "top", say(in))); got != in {
				t.Errorf("after its %s, the %s run ended with %q", reason, in, got)
			}
			if reason == "retention" {
				f.Advance(time.Minute)
			} else if err := flow.Erase(t.Context(), f, "top"); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestOnlyAnEndedRunIsErased(t *testing.T) {
	f := started(t, tasks("a"))
	wantRejection(t, flow.Erase(t.Context(), f, "top"), workflow.CodeNotEnded, "flow/top is running; cancel it")
	f.wantEnd("a!", "a")
	user := f.As(actors.Caller{Name: "ann", EndUser: true})
	wantRejection(t, flow.Erase(t.Context(), user, "top"), workflow.CodeOperatorsOnly, "")
	for range 2 {
		if err := flow.Erase(t.Context(), f, "top"); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := f.ReadActor(t.Context(), top); actors.CodeOf(err) != actors.CodeNotFound {
		t.Errorf("after the erasure, reading the run returns %v", err)
	}
}

// The time for the last replay limits the function, not the steps that are open when it returns.
func TestLateRunMayTakeLongToCompensateItsLosers(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		task(r, "loser", undoTask("loser")).Cancel()
		return call(r, "last").Get()
	}, workflow.Deadline(time.Hour))
	f.Downtime(day)
	f.Settle()
	f.Advance(time.Hour)
	f.wantEnd("last!", "last", "undo loser")
}
