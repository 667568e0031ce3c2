package workflow_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func TestStartingTwiceIsOnce(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		out, err := task(r, "a").Get()
		if r.Round() == 1 {
			return flow.Continue(r, out)
		}
		return out, err
	})
	for range 3 { // in each round, and after the end
		f.start()
		_, err := flow.Start(t.Context(), f, "top", say("a!"))
		wantRejection(t, err, workflow.CodeAlreadyStarted, "flow/top was started with another input")
		f.takeStep()
	}
	f.wantEnd("a!", "a", "a")
}

func TestQueriesOfAnUnknownRun(t *testing.T) {
	f := newFixture(t, tasks("a"))
	ctx := t.Context()
	_, status := flow.Status(ctx, f, "top")
	_, timeline := flow.Timeline(ctx, f, "top")
	_, wait := flow.Wait(ctx, f, "top")
	errs := []error{status, timeline, wait}
	for _, err := range flow.Follow(ctx, f, "top") {
		errs = append(errs, err)
	}
	for _, err := range errs {
		wantRejection(t, err, workflow.CodeNoRun, `flow has no run "top"`)
	}
	if n, _ := f.CountActors(ctx, "flow", ""); len(errs) != 4 || n != 0 {
		t.Errorf("got %d errors and %d actors", len(errs), n)
	}
}

func TestFollowYieldsEachChangeUntilTheEnd(t *testing.T) {
	f := started(t, tasks("a", "b"))
	f.failures["b"] = 1
	var got []string
	for info, err := range flow.Follow(t.Context(), f, "top") {
		got = append(got, fmt.Sprint(f.must(info, err).GetStatus(), info.GetSteps()))
		if _, err := flow.Result(info); !info.GetEnded() && fmt.Sprint(err) != "the run has not ended" {
			t.Errorf("the result of an open run is %v", err)
		}
	}
	if want := []string{"running1", "running2", "compensating3", "compensating4", "failed4"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestEndOfAWaitDoesNotCancelTheRun(t *testing.T) {
	f := started(t, broken)
	ctx, cancel := context.WithCancel(t.Context())
	f.After(time.Second, cancel)
	if _, err := flow.Wait(ctx, f, "top"); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	f.deploy(tasks("a"))
	f.wantEnd("a!", "a")
}

func TestClientsCannotEndSteps(t *testing.T) {
	f := started(t, tasks("a"))
	for _, method := range []string{"Launch", "Tick", "Wake", "StepEnded", "ChildEnded", "CancelChild"} {
		_, err := f.Invoke(t.Context(), actors.Invocation{Actor: top, Method: method})
		if err == nil || !strings.Contains(err.Error(), "is internal") {
			t.Errorf("%s: got %v", method, err)
		}
	}
}

func TestRetentionDeletesARunWithAllItsData(t *testing.T) {
	f := started(t, tasks("a"))
	f.signal(ping, "never received")
	f.Advance(30 * day)
	f.run("a")
	f.Advance(workflow.DefaultRetention - 1)
	f.wantEnd("a!", "a")
	f.Advance(1)
	if stored, err := f.ReadActor(t.Context(), top); actors.CodeOf(err) != actors.CodeNotFound {
		t.Errorf("got %v, %v, want no actor", stored, err)
	}

	f.deploy(receive(day))
	f.start()
	f.wantEnd("-", "a", "busy")
}

func TestLongerRetentionAppliesToEndedRuns(t *testing.T) {
	f := started(t, tasks(), workflow.Retention(time.Hour))
	f.deploy(broken, workflow.Retention(day))
	f.Advance(day - 1)
	f.wantEnd("")
	f.Advance(1)
	_, err := flow.Status(t.Context(), f, "top")
	wantRejection(t, err, workflow.CodeNoRun, "deleted after its retention")
}

func TestLateResultsDoNotReachANewRunWithTheSameID(t *testing.T) {
	run := family(func(r *workflow.Run, in Text) (Text, error) {
		text := ""
		for _, future := range []*workflow.Future[Text]{
			workflow.Call(r, "call", record, "book", in), workflow.Task(r, in.GetValue(), job, in),
			workflow.Child(r, "child", flow, in.GetValue(), in),
		} {
			text += outcome(future.Get())
		}
		return say(text), nil
	}, steps(func(*workflow.Run) {}))
	for _, restarted := range []bool{false, true} {
		f := newFixture(t, run)
		f.must(flow.Start(t.Context(), f, "top", say("old")))
		if err := f.DeleteActor(t.Context(), top); err != nil {
			t.Fatal(err)
		}
		if restarted {
			f.start()
			f.wantEnd("in!in!in", "old", "in", "old", "in")
			continue
		}
		f.Settle()
		f.RunTasks()
		if stored, err := f.ReadActor(t.Context(), top); err == nil {
			t.Errorf("late results created %v", stored)
		}
	}
}

func TestBehaviorStartsAndCancelsRuns(t *testing.T) {
	f := newFixture(t, tasks("a"))
	f.in("book", func(tx *actors.Tx[Text]) {
		flow.Send(tx, "top", say("in"))
		flow.Send(tx, "top", say("in"))
		flow.SendCancel(tx, "top", "not \xff needed")
		flow.SendCancel(tx, "unknown", "")
	})
	f.Settle()
	f.wantEnd(endCanceled, "undo a")
}

func TestEachWatcherIsNotifiedOnce(t *testing.T) {
	f := newFixture(t, tasks("a"))
	watch := func(key, input string) {
		f.in(key, func(tx *actors.Tx[Text]) { flow.SendAndNotify(tx, "top", say(input), notified) })
		f.Settle()
	}
	watch("starter", "in")
	watch("joiner", "in")
	watch("rival", "other")
	f.run("a")
	watch("latecomer", "in")
	f.Advance(30 * day)
	f.Settle()
	f.wantEffects("rival learns failed already_started", "a", "starter learns a!", "joiner learns a!", "latecomer learns a!")
}

func TestWatchersAreLimited(t *testing.T) {
	f := newFixture(t, tasks("a"))
	for i := range 101 {
		f.in(fmt.Sprint(i), func(tx *actors.Tx[Text]) { flow.SendAndNotify(tx, "top", nil, notified) })
	}
	f.Settle()
	f.wantEffects("100 learns failed too_large")
	f.run("a")
	f.Settle()
	if len(f.effects) != 102 {
		t.Errorf("the effects are %q", f.effects)
	}
}

func TestNotificationGoesToACommandOfTheSender(t *testing.T) {
	f := newFixture(t, tasks("a"))
	for want, done := range map[string]actors.Taker[*runpb.Info]{
		"a command of another kind":   actors.NewCommand[*runpb.Info, Text]("flow", "Notified"),
		"Absent":                      actors.NewCommand[*runpb.Info, Text]("ledger", "Absent"),
		"no command takes the result": nil,
	} {
		err := f.in("book", func(tx *actors.Tx[Text]) { flow.SendAndNotify(tx, "top", nil, done) })
		if err == nil || !strings.Contains(err.Error(), want) || len(f.Sent()) > 0 {
			t.Errorf("got %v and the sends %v, want %q", err, f.Sent(), want)
		}
	}
}

func TestScheduleStartsARunAtEachTime(t *testing.T) {
	f := newFixture(t, func(r *workflow.Run, in Text) (Text, error) {
		return call(r, r.ID()+" "+in.GetValue()).Get()
	}, workflow.Schedule("nightly", say("sales"), actors.Cron("0 3 * * *", "Europe/Berlin")),
		workflow.Schedule("often", say("stock"), actors.Every(30*time.Hour)))
	f.Advance(2 * day)
	f.Settle()
	f.wantEffects("nightly-2029-07-03T01:00:00Z sales", "often-2029-07-03T18:00:00Z stock", "nightly-2029-07-04T01:00:00Z sales")
	_, err := flow.Status(t.Context(), f, "schedule:nightly")
	wantRejection(t, err, workflow.CodeNoRun, "")
}

func TestMissedTimesOfAScheduleHaveTheirOwnRuns(t *testing.T) {
	f := newFixture(t, tasks("a"), workflow.Schedule("hourly", say(""), actors.Every(time.Hour), actors.OnDowntime(actors.AtMost(10))))
	f.Downtime(3 * time.Hour)
	f.Settle()
	f.RunTasks()
	f.wantEffects("a", "a", "a")
	if _, err := flow.Wait(t.Context(), f, "hourly-"+actorstest.Start.Add(time.Hour).Format(time.RFC3339)); err != nil {
		t.Error(err)
	}
}
