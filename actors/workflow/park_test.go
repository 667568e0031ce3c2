package workflow_test

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func broken(*workflow.Run, Text) (Text, error) { panic("a bug") }

// steps returns a function that takes these steps, and then returns its input.
func steps(take func(r *workflow.Run)) function {
	return func(r *workflow.Run, in Text) (Text, error) {
		take(r)
		return in, nil
	}
}

// original waits for an input of each type at once.
var original = family(func(r *workflow.Run, in Text) (Text, error) {
	task(r, "charge").Get()
	futures := []*workflow.Future[Text]{
		call(r, "call"), task(r, "task"), workflow.Child(r, "child", flow, "child", in), ping.Next(r, "signal"),
	}
	r.Sleep("nap", time.Minute)
	text := ""
	for _, future := range futures {
		text += outcome(future.Get())
	}
	return say(text), nil
}, tasks("part"))

// A parkCase is a new function for a run of original, and the reason for which it parks the run.
type parkCase struct {
	run                function
	code, step, reason string
}

// mismatches are functions whose steps differ from the journal.
func mismatches() map[string]parkCase {
	const advice = "Restore the code that started the run, and make the change in a new workflow.Version"
	return map[string]parkCase{
		"renamed": {
			tasks("pay"), "mismatch", "charge",
			`step 1 of the journal is "charge" (task Work), but the function has "pay" (task Work) there. ` + advice,
		},
		"inserted": {tasks("check", "charge"), "mismatch", "charge", `has "check" (task Work) there`},
		"removed":  {steps(func(r *workflow.Run) { call(r, "call") }), "mismatch", "charge", `has "call" (call ledger/book Record) there`},
		"reordered": {
			steps(func(r *workflow.Run) { task(r, "charge"); task(r, "task"); call(r, "call") }),
			"mismatch", "call", "step 2 of the journal",
		},
		"other type": {
			steps(func(r *workflow.Run) { call(r, "charge") }), "mismatch", "charge", `has "charge" (call ledger/book Record) there`,
		},
		"other key": {
			steps(func(r *workflow.Run) { task(r, "charge"); workflow.Call(r, "call", record, "other", nil) }),
			"mismatch", "call", "ledger/other",
		},
		"returns early":   {tasks("charge"), "mismatch", "call", "the function returns before it"},
		"fails early":     {failAfter(func(r *workflow.Run) { task(r, "charge") }), "mismatch", "call", "the function returns before it"},
		"continues early": {flow.Continue, "mismatch", "charge", "the function returns before it"},
		"other result": {
			steps(func(r *workflow.Run) {
				workflow.Task(r, "charge", actors.NewTask[Text, *runpb.Run]("flow", "Work"), nil).Get()
			}), "mismatch", "charge", "the stored google.protobuf.StringValue does not decode as ringmaster.workflow.Run",
		},
	}
}

// mistakes are functions that fit the journal, and then fail.
func mistakes() map[string]parkCase {
	// same takes the steps of original.
	same := func(r *workflow.Run) []workflow.Pending {
		task(r, "charge").Get()
		return []workflow.Pending{
			call(r, "call"), task(r, "task"), workflow.Child(r, "child", flow, "child", nil), ping.Next(r, "signal"), r.Timer("nap", 0),
		}
	}
	then := func(mistake func(r *workflow.Run)) function {
		return steps(func(r *workflow.Run) {
			same(r)
			task(r, "must not start")
			call(r, "must not be sent")
			mistake(r)
		})
	}
	foreign := actors.NewTask[Text, Text]("ledger", "Work")
	return map[string]parkCase{
		"panic": {then(func(*workflow.Run) { panic("a bug") }), "panic", "must not be sent", "the function panicked: a bug"},
		"nil error": {
			func(r *workflow.Run, _ Text) (Text, error) { same(r); return nil, (*workflow.Error)(nil) }, "panic", "nap", "nil pointer",
		},
		"duplicate":    {then(func(r *workflow.Run) { r.Commit("task") }), "duplicate_step", "task", `two steps are named "task"`},
		"empty name":   {then(func(r *workflow.Run) { task(r, "") }), "invalid", "", `the name of step 9, "", is not 1 to 120 bytes`},
		"long name":    {then(func(r *workflow.Run) { task(r, strings.Repeat("n", 121)) }), "invalid", "", "is not 1 to 120 bytes"},
		"name of junk": {then(func(r *workflow.Run) { task(r, "a\n\xff") }), "invalid", "", `"a\n\xff"`},
		"empty race":   {then(func(r *workflow.Run) { workflow.First(r, "x") }), "invalid", "x", "First needs at least one step"},
		"foreign task": {
			then(func(r *workflow.Run) { workflow.Task(r, "x", foreign, nil) }),
			"invalid", "x", "ledger.Work is not a task of workflow flow",
		},
		"foreign undo": {
			then(func(r *workflow.Run) { task(r, "x", workflow.UndoTask(foreign, nil)) }), "invalid", "x", "ledger.Work is not a task",
		},
		"zero undo": {
			then(func(r *workflow.Run) { r.Compensate("x", workflow.Compensation{}) }), "invalid", "x", "a step takes one compensation",
		},
		"two undos": {
			then(func(r *workflow.Run) { task(r, "x", undoTask("1"), undoTask("2")) }), "invalid", "x", "a step takes one compensation",
		},
		"undo's key": {
			then(func(r *workflow.Run) { task(r, "x", workflow.UndoCall(record, "", nil)) }),
			"invalid", "x", "the compensation ledger.Record",
		},
		"empty key": {then(func(r *workflow.Run) { workflow.Call(r, "x", record, "", nil) }), "invalid", "x", "key"},
		"unknown kind": {
			then(func(r *workflow.Run) { workflow.Child(r, "x", workflow.New[Text, Text]("absent"), "k", nil) }), "invalid", "x", "absent",
		},
		"no workflow": {
			then(func(r *workflow.Run) { workflow.Child(r, "x", workflow.New[Text, Text]("ledger"), "k", nil) }), "invalid", "x", "ledger",
		},
		"signal": {
			then(func(r *workflow.Run) { workflow.NewSignal[Text]("flow", "Other").Next(r, "x") }),
			"invalid", "x", "does not accept the signal flow.Other",
		},
		"other workflow": {
			then(func(r *workflow.Run) { workflow.New[Text, Text]("other").Continue(r, nil) }),
			"invalid", "must not be sent", "cannot continue as other",
		},
		"bad request": {
			then(func(r *workflow.Run) { workflow.Task(r, "x", job, say("\xff")) }), "invalid", "x", "the request does not encode",
		},
		"large request": {
			then(func(r *workflow.Run) { workflow.Task(r, "x", job, say(large)) }), "too_large", "x", "the request has 2097157 bytes",
		},
		"large undo": {
			then(func(r *workflow.Run) { task(r, "x", undoTask(large)) }), "too_large", "x", "the request of the compensation has",
		},
		"large input": {
			then(func(r *workflow.Run) { flow.Continue(r, say(large)) }),
			"too_large", "must not be sent", "the input of the next round has",
		},
		"large result": {
			func(r *workflow.Run, _ Text) (Text, error) { same(r); return say(large), nil }, "too_large", "nap", "the run's result has",
		},
	}
}

func TestParkedRunStartsNothingAndLosesNoInput(t *testing.T) {
	cases := mismatches()
	maps.Copy(cases, mistakes())
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			f := started(t, original)
			f.run("charge")
			f.deploy(family(c.run, tasks("part")))
			f.signal(ping, "signal")
			f.wantParked(c.code, c.step, c.reason)
			f.Settle()
			f.RunTasks()
			f.Settle()
			f.Advance(2 * time.Minute)
			f.wantParked(c.code, c.step, c.reason)
			f.wantSteps("charge done", "call done", "task done", "child done", "signal open", "nap open")

			f.deploy(original)
			f.wantEnd("call!task!part!signal", "charge", "call", "task", "part")
			if info := f.info(); info.GetParked() != nil {
				t.Errorf("the run is still parked after its end: %v", info)
			}
		})
	}
}

func TestRenamedStepNeverRunsBesideItsOpenPredecessor(t *testing.T) {
	f := started(t, tasks("charge", "ship"))
	f.deploy(tasks("pay", "ship"))
	f.signal(ping, "wake up")
	f.RunTasks()
	f.Advance(time.Hour)
	f.wantParked("mismatch", "charge", "")
	f.deploy(tasks("charge", "ship"))
	f.wantEnd("ship!", "charge", "ship")
}

func TestChangedWaitsParkTheRun(t *testing.T) {
	for reason, changed := range map[string]func(r *workflow.Run, a, b *workflow.Future[Text]){
		"the function waits before it":          func(_ *workflow.Run, a, _ *workflow.Future[Text]) { a.Get() },
		"the function cancels a step before it": func(_ *workflow.Run, a, _ *workflow.Future[Text]) { a.Cancel() },
		`step "b" won the race "race"`:          func(r *workflow.Run, a, _ *workflow.Future[Text]) { workflow.First(r, "race", a) },
	} {
		f := started(t, race)
		f.run("b")
		f.deploy(steps(func(r *workflow.Run) {
			a := task(r, "a")
			b := task(r, "b")
			r.Timer("limit", time.Hour)
			changed(r, a, b)
		}))
		f.signal(ping, "wake up")
		f.wantParked("mismatch", "race", reason)
		f.deploy(race)
		f.wantEnd("1", "b", "a")
	}
}

func TestCompatibleChangesNeedNoVersion(t *testing.T) {
	f := started(t, tasks("a", "b", "dropped"))
	f.run("a")
	f.deploy(func(r *workflow.Run, _ Text) (Text, error) {
		// The request has changed, and the result's message has another name.
		a, _ := workflow.Task(r, "a", actors.NewTask[*timestamppb.Timestamp, *wrapperspb.BytesValue]("flow", "Work"), nil).Get()
		workflow.Task(r, "b", job, say("another request")).Get()
		task(r, "added").Get()
		return say(string(a.GetValue())), nil
	})
	f.wantEnd("a!", "a", "b", "added")
}

func TestUpgradeAndRollback(t *testing.T) {
	v1 := tasks("charge", "ship")
	v2 := tasks("check", "pay")
	f := newFixture(t, v1)
	f.must(flow.Start(t.Context(), f, "old", nil))
	f.deploy(v2, workflow.Version(2), workflow.KeepVersion(1, v1))
	if info := f.start(); info.GetVersion() != 2 {
		t.Errorf("a new run has version %d", info.GetVersion())
	}
	f.run("charge")

	f.deploy(v1)
	f.RunTasks()
	f.wantParked("unknown_version", "check",
		"the run has version 2, and this program has [1]. Deploy one with workflow.KeepVersion(2, ...)")
	f.deploy(v1, workflow.KeepVersion(2, v2))
	f.wantEnd("pay!", "charge", "check", "ship", "pay")
}

func TestParkedRunTriesAgainLessAndLessOften(t *testing.T) {
	f := started(t, broken)
	since := f.info().GetParked().GetSince().AsTime()
	wantRetry := func(want time.Duration) {
		t.Helper()
		p := f.info().GetParked()
		timers := f.Timers(top)
		if at := p.GetRetryTime().AsTime(); at.Sub(f.Now()) != want ||
			len(timers) != 1 || timers[0].Due != at || p.GetSince().AsTime() != since {
			t.Errorf("at %v, the run is parked with %v and the timers %v; want a retry in %v", f.Now(), p, timers, want)
		}
	}
	wantRetry(time.Second)
	f.Downtime(day)
	wantRetry(5 * time.Minute)
	f.deploy(tasks("a"))
	if info := f.must(f.retry(nil)); info.GetStatus() != workflow.StatusRunning || len(f.Timers(top)) > 0 {
		t.Errorf("after a retry, the run has the status %v and the timers %v", info, f.Timers(top))
	}
}

func TestOnlyTheTimelineHasTheStackOfAPanic(t *testing.T) {
	f := started(t, broken)
	stack := f.timeline().GetInfo().GetParked().GetStack()
	if !strings.Contains(stack, "workflow_test.broken") {
		t.Errorf("the stack lacks the function:\n%s", stack)
	}
	if got := f.info().GetParked().GetStack(); got != "" {
		t.Errorf("the status has the stack %s", got)
	}
}

func TestCanceledParkedRunNeedsCodeOrForceOrItsDeadline(t *testing.T) {
	for _, end := range []func(f *fixture){
		func(f *fixture) { f.deploy(tasks("a", "b")) },
		func(f *fixture) { f.force() },
		func(f *fixture) { f.Advance(time.Hour) },
	} {
		f := started(t, tasks("a", "b"), workflow.Deadline(time.Hour))
		f.deploy(broken)
		f.run("a")
		f.cancel()
		f.wantParked("panic", "", "a bug")
		end(f)
		f.wantEnd(endCanceled, "a", "undo a")
	}
}

// Explore learns only from the end of the failure's message that a function has failed.
func TestLongFailureStillSaysThatTheFunctionFailed(t *testing.T) {
	f := started(t, broken, workflow.Deadline(time.Hour))
	f.must(flow.Cancel(t.Context(), f, top.Key, &runpb.CancelRequest{Reason: strings.Repeat("é", 1000)}))
	f.Advance(time.Hour)
	info := f.info()
	message := info.GetFailure().GetMessage()
	if code := runlist.FunctionFailure(info); code != "panic" || len(message) > 1<<10 || !strings.HasPrefix(message, "éé") {
		t.Errorf("got the code %q from %d bytes, want panic from at most 1 KiB: %s", code, len(message), message)
	}
}

func TestPanicInTheNextRoundKeepsTheLastResult(t *testing.T) {
	second := func(then function) function {
		return func(r *workflow.Run, in Text) (Text, error) {
			if r.Round() == 2 {
				return then(r, in)
			}
			out, _ := task(r, "a").Get()
			return flow.Continue(r, out)
		}
	}
	f := started(t, second(broken))
	f.run("a")
	f.wantParked("panic", "", "a bug")
	f.deploy(second(steps(func(*workflow.Run) {})))
	f.wantEnd("a!", "a")
}

func TestWaitSaysWhyTheRunIsParked(t *testing.T) {
	for _, repaired := range []bool{false, true} {
		f := started(t, broken)
		ctx, cancel := context.WithCancel(t.Context())
		if repaired {
			f.After(time.Minute, func() { f.deploy(receive(0)) })
		}
		f.After(time.Hour, cancel)
		_, err := flow.Wait(ctx, f, "top")
		if !errors.Is(err, context.Canceled) || actors.CodeOf(err) != actors.CodeUnavailable ||
			strings.Contains(err.Error(), "flow/top is parked (panic): the function panicked") == repaired {
			t.Errorf("repaired is %v, and Wait returned: %v", repaired, err)
		}
		_ = f.DeleteActor(t.Context(), top)
	}
}
