package workflow_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

const forkID = "copy"

func (f *fixture) fork(step string) (*runpb.Info, error) {
	return flow.Fork(f.t.Context(), f, top.Key, forkID, step)
}

// wantForkEnd waits for the fork, and checks its outcome and the effects since the call.
func (f *fixture) wantForkEnd(want string, effects ...string) {
	f.t.Helper()
	f.effects = nil
	if got := outcome(flow.Wait(f.t.Context(), f, forkID)); got != want {
		f.t.Errorf("the fork ended with %.200q, want %.200q", got, want)
	}
	f.wantEffects(effects...)
}

// wantRefusal checks that a fork is rejected, and leaves its ID free.
func (f *fixture) wantRefusal(step, message string) {
	f.t.Helper()
	_, err := f.fork(step)
	wantRejection(f.t, err, workflow.CodeCannotFork, message)
	f.Settle()
	_, err = flow.Status(f.t.Context(), f, forkID)
	wantRejection(f.t, err, workflow.CodeNoRun, "")
}

func TestForkRepeatsOnlyTheStepsFromTheChosenOne(t *testing.T) {
	run := func(r *workflow.Run, in Text) (Text, error) {
		if r.Round() == 1 {
			r.SetAttribute("customer", "ann")
			return flow.Continue(r, say("second"))
		}
		random := r.Rand().Uint64()
		began := r.Now()
		a, _ := workflow.Call(r, "a", record, r.ID(), say("a"), undoCall("a")).Get()
		b, err := task(r, "b").Get()
		return say(fmt.Sprint(in.GetValue(), random, began, a.GetValue(), b.GetValue())), err
	}
	f := started(t, run)
	want := outcome(flow.Wait(t.Context(), f, top.Key))
	f.Advance(time.Hour)
	f.deploy(run, workflow.Version(2), workflow.Deadline(time.Minute))

	info := f.must(f.fork("b"))
	if o := info.GetForkedFrom(); o.GetId() != top.Key || o.GetStep() != "b" || o.GetSteps() != 1 || info.GetVersion() != 2 {
		t.Errorf("the fork starts as %v", info)
	}
	if got := f.must(f.fork("b")).GetAttributes(); got["customer"] != "ann" {
		t.Errorf("the fork has the attributes %v, want those of the earlier round", got)
	}
	f.wantForkEnd(want, "b")
	if ids := f.ids["b"]; ids[0] == ids[1] {
		t.Errorf("both runs have the task ID %s", ids[0])
	}
	_, err := f.fork("a")
	wantRejection(t, err, workflow.CodeAlreadyStarted, "is not this fork")
	_, err = flow.Fork(t.Context(), f, top.Key, top.Key, "b")
	wantRejection(t, err, workflow.CodeAlreadyStarted, "is not this fork")

	if err := flow.Erase(t.Context(), f, top.Key); err != nil {
		t.Fatal(err)
	}
	if info := f.must(f.fork("b")); !info.GetEnded() {
		t.Errorf("without its source, a repeated fork returns %v", info)
	}
	f.must(flow.Fork(t.Context(), f, forkID, "third", "a"))
	if got := outcome(flow.Wait(t.Context(), f, "third")); got != want {
		t.Errorf("the fork of the fork ended with %q, want %q", got, want)
	}
}

func TestForkCopiesPagesThroughRestarts(t *testing.T) {
	f := started(t, bulky)
	want := outcome(flow.Wait(t.Context(), f, top.Key))
	f.must(f.fork("last"))
	deliveries := 0
	for _, ok := f.Deliver(); ok; _, ok = f.Deliver() {
		deliveries++
		f.Restart()
	}
	if deliveries < 4 {
		t.Errorf("the copy took %d deliveries, want several pages of steps and of items", deliveries)
	}
	f.wantForkEnd(want, "last")
}

func TestForkStopsDuringItsCopy(t *testing.T) {
	for want, disturb := range map[string]func(f *fixture){
		endCanceled:          func(f *fixture) { f.must(flow.Cancel(t.Context(), f, forkID, nil)) },
		"failed cannot_fork": func(f *fixture) { _ = flow.Erase(t.Context(), f, top.Key) },
	} {
		f := started(t, bulky)
		_, _ = flow.Wait(t.Context(), f, top.Key)
		f.must(f.fork("last"))
		f.Deliver()
		f.Deliver()
		disturb(f)
		f.wantForkEnd(want)
		_, err := flow.Fork(t.Context(), f, forkID, "third", "")
		wantRejection(t, err, workflow.CodeCannotFork, "has not copied all steps")
	}
}

func TestForkAcceptsNoPagesOfAnotherRun(t *testing.T) {
	f := started(t, tasks("a"))
	f.wantEnd("a!", "a")
	plan, err := rundebug.PlanFork(top.Kind).Call(t.Context(), f, top.Key, &runpb.ForkRequest{})
	if err := errors.Join(err, flow.Erase(t.Context(), f, top.Key)); err != nil {
		t.Fatal(err)
	}
	f.start()
	f.run("a")
	if _, err := rundebug.StartFork(top.Kind).Call(t.Context(), f, forkID, plan); err != nil {
		t.Fatal(err)
	}
	f.wantForkEnd("failed cannot_fork")
}

func TestForkRefusesStepsThatItCannotRelyOn(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		_, _ = task(r, "kept", undoTask("kept")).Get()
		r.Commit("commit")
		_, _ = task(r, "charge", undoTask("charge")).Get()
		return task(r, "ship").Get()
	})
	f.run("kept")
	f.wantRefusal("", `step "charge" of flow/top cannot be copied: it is open`)
	f.run("charge")
	f.wantRefusal("chrage", `Did you mean "charge"?`)
	f.wantRefusal("ship", `may still compensate it. Fork from "charge" instead`)
	f.cancel()
	f.wantEnd(endCanceled, "kept", "charge", "undo charge")
	f.wantRefusal("ship", `has compensated it. Fork from "charge" instead`)
	f.must(f.fork("charge"))
	f.wantForkEnd("ship!", "charge", "ship")

	f = started(t, func(r *workflow.Run, _ Text) (Text, error) {
		_, _ = task(r, "charge").Get()
		_, _ = task(r, "notify").Get()
		r.Compensate("refund", undoTask("charge"))
		return nil, actors.Reject("no", "no")
	})
	f.wantEnd("failed no", "charge", "notify", "undo charge")
	f.wantRefusal("notify", `step "refund" may have reverted it. Fork from "charge" instead`)

	f = started(t, func(r *workflow.Run, _ Text) (Text, error) { return task(r, "a").Get() })
	f.cancel()
	f.wantRefusal("", "it is interrupted")
}

func TestForkDoesNotCompensateCopiedSteps(t *testing.T) {
	f := started(t, tasks("a", "b"))
	f.wantEnd("b!", "a", "b")
	f.deploy(followedBy(tasks("a", "b"), func(*workflow.Run, Text) (Text, error) { return nil, actors.Reject("no", "no") }))
	f.must(f.fork("b"))
	f.wantForkEnd("failed no", "b", "undo b")
}

func TestForkReopensWaitsThatEndedAfterTheChosenStepStarted(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		early := ping.Next(r, "early")
		late := pong.Next(r, "late")
		unused := r.Timer("unused", day)
		workflow.First(r, "race", early, late, unused)
		a, _ := early.Get()
		_, _ = task(r, "chosen").Get()
		b, err := late.Get()
		return say(a.GetValue() + b.GetValue()), err
	})
	f.signal(ping, "a")
	f.signal(pong, "b")
	f.wantEnd("ab", "chosen")
	f.must(f.fork("chosen"))
	f.must(pong.Call(t.Context(), f, forkID, say("c")))
	f.wantForkEnd("ac", "chosen")
}

func TestForkOfAllStepsOfAParkedRun(t *testing.T) {
	first := func(r *workflow.Run, _ Text) (Text, error) { return task(r, "a").Get() }
	broken := followedBy(first, func(*workflow.Run, Text) (Text, error) { panic("oops") })
	f := started(t, broken)
	f.run("a")
	f.wantRefusal("next", "copy all steps")
	f.deploy(followedBy(first, tasks("next")), workflow.Version(2), workflow.KeepVersion(1, broken))
	f.must(f.fork(""))
	f.wantForkEnd("next!", "next")
	_ = f.DeleteActor(t.Context(), top) // it is still parked
}

func TestForkNeedsFeatureLevel4(t *testing.T) {
	b := workflow.Define(flow, tasks())
	a, err := b.Activate(top, actors.Stored{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	a.SetHost(&library.Host{Level: func() uint32 { return 3 }})
	for _, name := range []string{rundebug.PlanForkName, rundebug.StartForkName} {
		m, _ := b.Method(name)
		effects, err := a.Command(actors.Input{Method: m})
		if err != nil || !strings.Contains(effects.Rejection.GetMessage(), "upgrade is finalized") {
			t.Errorf("%s: got %v, %v; want a rejection that names the upgrade", name, effects.Rejection, err)
		}
	}
}

func (f *fixture) forkWith(request *runpb.ForkRequest) *runpb.ForkOrigin {
	f.t.Helper()
	request.NewId = forkID
	return f.must(rundebug.Fork(f.t.Context(), f, top, request)).GetForkedFrom()
}

func wantWarnings(t *testing.T, origin *runpb.ForkOrigin, want ...string) {
	t.Helper()
	if !slices.EqualFunc(origin.GetWarnings(), want, strings.Contains) {
		t.Errorf("the warnings are %q, want %q", origin.GetWarnings(), want)
	}
}

func TestForkWarnsOfItsNewID(t *testing.T) {
	order := func(id func(*workflow.Run) string) function {
		return func(r *workflow.Run, _ Text) (Text, error) {
			workflow.Task(r, "authorize", job, say("authorize "+id(r))).Get()
			return workflow.Task(r, "capture", job, say("capture "+id(r))).Get()
		}
	}
	f := started(t, order((*workflow.Run).ID))
	f.wantEnd("capture top!", "authorize top", "capture top")
	wantWarnings(t, f.forkWith(&runpb.ForkRequest{Step: "authorize", DryRun: true}), "repeats 1 later step")
	wantWarnings(t, f.forkWith(&runpb.ForkRequest{Step: "capture", DryRun: true}), "r.OriginID()")
	_, err := flow.Status(t.Context(), f, forkID)
	wantRejection(t, err, workflow.CodeNoRun, "")

	f.deploy(order((*workflow.Run).OriginID))
	f.must(f.fork("capture"))
	f.wantForkEnd("capture top!", "capture top")
	wantWarnings(t, f.must(flow.Fork(t.Context(), f, forkID, "third", "capture")).GetForkedFrom())
	if got := outcome(flow.Wait(t.Context(), f, "third")); got != "capture top!" {
		t.Errorf("the fork of the fork ended with %q", got)
	}
}

func TestForkReplacesTheEndedChildOfItsSource(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		if r.OriginID() == "kid" {
			return task(r, "a").Get()
		}
		return workflow.Child(r, "child", flow, "kid", in).Get()
	})
	f.failures["a"] = 2
	f.wantEnd("failed child failed")
	wantWarnings(t, f.forkWith(&runpb.ForkRequest{Step: "child"}), "starts 1 child run again")
	f.wantForkEnd("failed child failed")
	f.must(flow.Fork(t.Context(), f, top.Key, "third", "child"))
	if got := outcome(flow.Wait(t.Context(), f, "third")); got != "a!" {
		t.Errorf("the second fork ended with %q", got)
	}
	if got := outcome(flow.Execute(t.Context(), f, "unrelated", nil)); got != "failed child already_started" {
		t.Errorf("a run that is no fork ended with %q", got)
	}
}

func TestForkKeepsTheFinishedItemsOfAMap(t *testing.T) {
	serial := workflow.Concurrency(1)
	failed := func(run function) *fixture {
		f := started(t, run)
		f.failures["b"] = 1
		flow.Wait(t.Context(), f, top.Key)
		return f
	}
	// The first round leaves a result at the place of the item that the second round never starts.
	f := failed(func(r *workflow.Run, in Text) (Text, error) {
		workflow.Map(r, "before", job, texts("w"))
		if r.Round() == 1 {
			mapOver("xyz")(r, in)
			return flow.Continue(r, in)
		}
		return mapOver("abc", serial)(r, in)
	})
	wantWarnings(t, f.forkWith(&runpb.ForkRequest{Step: "all"}))
	f.wantForkEnd("a!b!c!", "b", "c")

	f = failed(mapOver("abc", serial))
	wantWarnings(t, f.forkWith(&runpb.ForkRequest{Step: "all", RepeatItems: true}), "repeats the finished items of 1 map")
	f.wantForkEnd("a!b!c!", "a", "b", "c")

	f = failed(mapOver("abc", serial, undoTask("all")))
	wantWarnings(t, f.forkWith(&runpb.ForkRequest{Step: "all"}))
	f.wantForkEnd("a!b!c!", "a", "b", "c")

	f = failed(mapOver("abc", workflow.CollectErrors()))
	f.deploy(mapOver("cba"))
	f.must(f.fork("all"))
	f.Settle()
	f.Advance(0)
	if p := f.must(flow.Status(t.Context(), f, forkID)).GetParked(); !strings.Contains(p.GetReason(), "--repeat-items") {
		t.Errorf("with other items, the fork is parked with %v", p)
	}
	// This fork fails before it has taken the result of the last item.
	f.deploy(mapOver("abc", serial))
	f.failures["b"] = 1
	f.wantForkEnd("failed all failed")
	kept := f.must(flow.Fork(t.Context(), f, forkID, "third", "all")).GetForkedFrom().GetKeptItems()
	if got := outcome(flow.Wait(t.Context(), f, "third")); got != "a!b!c!" || kept != 2 {
		t.Errorf("the fork of the fork kept %d items, and ended with %q", kept, got)
	}
	f.wantEffects("b")
}
