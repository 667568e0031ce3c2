package workflow_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
)

func TestAllWaitsForEveryStepAndReturnsTheFirstError(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		return nil, workflow.All(r, task(r, "a"), task(r, "b"), task(r, "c"))
	})
	f.failures["b"], f.failures["c"] = 1, 1
	f.run("c", "b")
	f.wantSteps("a open", "b failed", "c failed")
	f.wantEnd("failed b failed", "a")
}

func TestAllOfDifferentSteps(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		first := ping.Next(r, "first")
		second := ping.Next(r, "second")
		a := task(r, "a")
		if err := workflow.All(r, r.Timer("long", 2*day), r.Timer("short", day), first, second, a, a); err != nil {
			return nil, err
		}
		x, _ := first.Get()
		y, _ := second.Get()
		return say(x.GetValue() + y.GetValue()), workflow.All(r)
	})
	f.signal(ping, "1", "2")
	f.wantEnd("12", "a")
	f.wantElapsed(2 * day)
}

// race returns the index of the winner, and then waits for the other steps.
func race(r *workflow.Run, _ Text) (Text, error) {
	a := task(r, "a")
	b := task(r, "b")
	winner := workflow.First(r, "race", a, b, r.Timer("limit", time.Hour))
	workflow.All(r, a, b)
	return say(fmt.Sprint(winner)), nil
}

func TestWinnerStaysTheSameInLaterReplays(t *testing.T) {
	f := started(t, race)
	f.run("b")
	f.Restart()
	f.wantEnd("1", "b", "a")
	f.wantSteps("a done", "b done", "limit canceled", "race done")

	f = started(t, race)
	f.Advance(time.Hour)
	f.wantEnd("2", "a", "b")
}

func TestFailureWinsARace(t *testing.T) {
	f := started(t, race)
	f.failures["b"] = 1
	f.run("b")
	f.wantEnd("1", "a")
}

func TestEarliestStepWinsALateRace(t *testing.T) {
	for want, order := range map[string][]string{
		"0": {"a", "b", "s", "t"}, "1": {"b", "t", "s", "a"}, "2": {"s", "a", "b", "t"}, "3": {"t", "s", "b", "a"},
	} {
		f := newFixture(t, func(r *workflow.Run, _ Text) (Text, error) {
			a := task(r, "a")
			b := task(r, "b")
			s := ping.Next(r, "s")
			timer := r.Timer("t", time.Hour)
			r.Sleep("busy", day)
			return say(fmt.Sprint(workflow.First(r, "race", a, b, s, timer))), nil
		})
		f.start()
		for _, step := range order {
			f.Advance(time.Second)
			switch step {
			case "s":
				f.signal(ping, "x")
			case "t":
				f.Advance(time.Hour)
			default:
				f.run(step)
			}
		}
		if got := outcome(flow.Wait(t.Context(), f, "top")); got != want {
			t.Errorf("in the order %v, the winner is %s, want %s", order, got, want)
		}
	}
}

func TestLosersCanRaceAgain(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		slow := task(r, "slow")
		for i := 1; workflow.First(r, fmt.Sprint("race ", i), slow, r.Timer(fmt.Sprint("tick ", i), day)) == 1; i++ {
			call(r, fmt.Sprint("remind ", i))
		}
		return slow.Get()
	})
	f.Advance(2*day + time.Hour)
	f.wantEnd("slow!", "remind 1", "remind 2", "slow")
}

func TestResultCancelsLosersAndWaitsForOtherWork(t *testing.T) {
	f := started(t, family(func(r *workflow.Run, in Text) (Text, error) {
		task(r, "unawaited")
		task(r, "unawaited failure")
		r.Timer("unawaited timer", day)
		ping.Next(r, "unawaited signal")
		workflow.First(r, "race", task(r, "winner"), task(r, "task", undoTask("task")),
			call(r, "call"), workflow.Child(r, "child", flow, "child", in))
		return in, nil
	}, tasks("part")))
	f.failures["unawaited failure"] = 1
	f.run("winner")
	f.wantStatus(workflow.StatusRunning)
	f.wantEnd("in", "winner", "call", "unawaited", "undo part", "undo task")
	f.wantSteps("unawaited done", "unawaited failure failed", "unawaited timer canceled", "unawaited signal canceled",
		"winner done", "task canceled", "call done", "child canceled", "race done", "undo task done")
}

func TestResultIsVoidIfUnawaitedWorkIsInterrupted(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		task(r, "mail", undoTask("mail"))
		return in, nil
	}, workflow.Deadline(day))
	f.Advance(day)
	f.wantEnd(endTimedOut, "undo mail")
}

func TestFutureCancel(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		ended := task(r, "ended")
		ended.Get()
		open := task(r, "open")
		sent := call(r, "call")
		signal := ping.Next(r, "signal")
		timer := r.Timer("timer", day)
		timer.Cancel()
		_, err := timer.Get()
		text := outcome(nil, err)
		for _, future := range []*workflow.Future[Text]{ended, open, sent, signal} {
			future.Cancel()
			future.Cancel()
			text += ", " + outcome(future.Get())
		}
		r.Sleep("replay", time.Hour)
		return say(text), nil
	})
	f.signal(ping, "unreceived")
	f.wantEnd("timer canceled, ended!, open canceled, call!, signal canceled", "ended", "call")
	f.wantElapsed(time.Hour)
}

func TestWaitingListsWhatHoldsTheRun(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		r.Timer("ignored", time.Hour)
		task(r, "background")
		workflow.First(r, "race", ping.Next(r, "signal"), r.Timer("limit", day))
		return nil, nil
	})
	var names []string
	for _, step := range f.info().GetWaiting() {
		names = append(names, step.GetName())
		if step.GetRequest() != nil {
			t.Errorf("the status has the request of %q", step.GetName())
		}
	}
	if got := fmt.Sprint(names); got != "[background signal limit]" {
		t.Errorf("the run waits for %s", got)
	}
	if timers := f.Timers(top); len(timers) != 1 || timers[0].Due != f.Now().Add(day) {
		t.Errorf("the run has the timers %v, want one for its limit", timers)
	}
}
