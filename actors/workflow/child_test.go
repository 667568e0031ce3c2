package workflow_test

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
)

// parentOf returns a function that waits for the child "child", which runs the given function.
func parentOf(child function) function {
	return family(func(r *workflow.Run, in Text) (Text, error) {
		task(r, "before", undoTask("before")).Get()
		return workflow.Child(r, "child", flow, "child", in, undoCall("child")).Get()
	}, child)
}

func TestChildReturnsItsResult(t *testing.T) {
	f := started(t, parentOf(func(r *workflow.Run, in Text) (Text, error) {
		r.Sleep("nap", day)
		if r.Round() < 3 {
			return flow.Continue(r, say(in.GetValue()+"+"))
		}
		return in, nil
	}))
	f.wantEnd("in++", "before")
	if info := f.must(flow.Status(t.Context(), f, "child")); info.GetParent() != "flow/top" {
		t.Errorf("the child's parent is %q", info.GetParent())
	}
}

func TestFailedChildCompensatesBeforeItsParent(t *testing.T) {
	f := started(t, parentOf(tasks("a", "b")))
	f.failures["b"] = 1
	f.wantEnd("failed child failed", "before", "a", "undo b", "undo a", "undo before")
}

func TestCancellationReachesGrandchildren(t *testing.T) {
	f := started(t, parentOf(func(r *workflow.Run, in Text) (Text, error) {
		task(r, r.ID(), undoTask(r.ID())).Get()
		if r.ID() == "child" {
			return workflow.Child(r, "next", flow, "grandchild", in).Get()
		}
		return ping.Next(r, "forever").Get()
	}))
	f.After(day, func() { f.cancel() })
	f.wantEnd(endCanceled, "before", "child", "grandchild", "undo grandchild", "undo child", "undo before")
	f.wantSteps("before done", "child interrupted", "undo before done")
	_, err := flow.Wait(t.Context(), f, "grandchild")
	wantRejection(t, err, workflow.CodeCanceled, "canceled by its parent flow/child")
}

func TestChildThatIsCanceledAloneFailsItsStep(t *testing.T) {
	f := started(t, parentOf(receive(0)))
	f.After(day, func() { f.must(flow.Cancel(t.Context(), f, "child", nil)) })
	f.wantEnd("failed child canceled", "before", "busy", "undo before")
}

func TestChildThatCompletesDespiteTheCancellationIsCompensated(t *testing.T) {
	f := started(t, family(func(r *workflow.Run, in Text) (Text, error) {
		workflow.Child(r, "child", flow, "child", in, undoCall("child")).Get()
		return task(r, "never").Get()
	}, func(r *workflow.Run, _ Text) (Text, error) { return call(r, "last").Get() }))
	f.cancel()
	f.wantEnd(endCanceled, "last", "undo child")
}

func TestCanceledChildEndsAfterItsCompensations(t *testing.T) {
	f := started(t, family(func(r *workflow.Run, in Text) (Text, error) {
		child := workflow.Child(r, "child", flow, "child", in)
		r.Sleep("patience", time.Hour)
		child.Cancel()
		text := outcome(child.Get())
		task(r, "after").Get()
		return say(text), nil
	}, func(r *workflow.Run, _ Text) (Text, error) {
		task(r, "a", undoTask("a")).Get()
		return ping.Next(r, "forever").Get()
	}))
	f.failures["undo a"] = 3
	f.wantEnd("child canceled", "a", "undo a", "after")
}

func TestChildWithATakenIDLeavesThatRunAlone(t *testing.T) {
	for _, canceled := range []bool{false, true} {
		f := started(t, parentOf(func(r *workflow.Run, _ Text) (Text, error) { return ping.Next(r, "wait").Get() }))
		f.must(flow.Start(t.Context(), f, "child", say("in")))
		f.run("before")
		want := "failed child already_started"
		if canceled {
			f.cancel()
			want = endCanceled
		}
		f.wantEnd(want, "before", "undo before")
		if info := f.must(flow.Status(t.Context(), f, "child")); info.GetStatus() != workflow.StatusRunning || info.GetParent() != "" {
			t.Errorf("the other run is now %v", info)
		}
	}
}

func TestTwoStepsCannotShareAChild(t *testing.T) {
	f := started(t, family(func(r *workflow.Run, in Text) (Text, error) {
		first := workflow.Child(r, "first", flow, "child", in)
		second := workflow.Child(r, "second", flow, "child", in)
		self := workflow.Child(r, "self", flow, r.ID(), in)
		second.Cancel()
		return say(outcome(first.Get()) + ", " + outcome(second.Get()) + ", " + outcome(self.Get())), nil
	}, tasks("a")))
	f.wantEnd("a!, second already_started, self already_started", "a")
}

func TestForceDoesNotWaitForAParkedChild(t *testing.T) {
	f := started(t, parentOf(broken))
	f.run("before")
	f.Settle()
	f.cancel()
	f.Settle()
	f.wantSteps("before done", "child open")
	f.force()
	f.wantEnd(endCanceled, "before", "undo before")

	f.deploy(parentOf(tasks("never")))
	if got := outcome(flow.Wait(t.Context(), f, "child")); got != endCanceled {
		t.Errorf("the child ended with %q", got)
	}
	f.Settle()
	f.wantSteps("before done", "child interrupted", "undo before done")
}

func TestStartedRunIsIndependent(t *testing.T) {
	f := started(t, family(func(r *workflow.Run, in Text) (Text, error) {
		m, _ := ping.Receive(r, "job", 0)
		workflow.Start(r, "start", flow, m.GetValue(), m)
		return flow.Continue(r, in)
	}, steps(func(r *workflow.Run) { r.Sleep("work", day) })))
	f.signal(ping, "a", "b")
	f.Settle()
	f.cancel()
	f.wantEnd(endCanceled)
	for _, id := range []string{"a", "b"} {
		if got := outcome(flow.Wait(t.Context(), f, id)); got != id {
			t.Errorf("the run %s ended with %q", id, got)
		}
	}
	f.wantElapsed(day)
}
