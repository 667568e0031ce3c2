package workflow_test

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func (f *fixture) delete(id string) {
	f.t.Helper()
	if err := f.DeleteActor(f.t.Context(), actors.ActorID{Kind: flow.Kind(), Key: id}); err != nil {
		f.t.Fatal(err)
	}
}

func TestCancellationEndsAParentWhoseChildWasDeleted(t *testing.T) {
	for _, replaced := range []bool{false, true} {
		f := started(t, parentOf(func(r *workflow.Run, _ Text) (Text, error) { return ping.Next(r, "wait").Get() }))
		f.run("before")
		f.Settle()
		f.delete("child")
		if replaced {
			f.must(flow.Start(t.Context(), f, "child", say("in")))
		}
		f.cancel()
		f.wantEnd(endCanceled, "before", "undo before")
		f.wantSteps("before done", "child interrupted", "undo before done")
		if info, _ := flow.Status(t.Context(), f, "child"); replaced != (info.GetStatus() == workflow.StatusRunning) {
			t.Errorf("the child's ID has the run %v", info)
		}
	}
}

func TestRunWithTheIDOfADeletedOneGetsNoneOfItsResults(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		return workflow.Call(r, "a", record, "book", in).Get()
	})
	f.delete("top")
	f.must(flow.Start(t.Context(), f, "top", say("again")))
	f.wantEnd("again!", "in", "again")
}

// Otherwise, whoever may cancel an order could have both its goods and a refund.
func TestEndUsersCannotForceOrSkip(t *testing.T) {
	f := started(t, tasks("a", "b"))
	ann := f.As(actors.Caller{Name: "ann", EndUser: true})
	_, err := flow.Cancel(t.Context(), ann, "top", &runpb.CancelRequest{Force: true})
	wantRejection(t, err, "operators_only", "force")
	f.wantStatus(workflow.StatusRunning)
	f.must(flow.Cancel(t.Context(), ann, "top", nil))
	_, err = flow.Retry(t.Context(), ann, "top", &runpb.RetryRequest{Skip: true})
	wantRejection(t, err, "operators_only", "skip")
	f.wantEnd(endCanceled, "undo a")
}

func TestEndUsersDoNotSeeTheErrorOfAnItem(t *testing.T) {
	f := started(t, mapOver("ab", workflow.CollectErrors()))
	f.failures["a"] = 1
	f.Settle()
	f.run("all[0]")
	f.Settle()
	timeline, err := flow.Timeline(t.Context(), f.As(actors.Caller{Name: "ann", EndUser: true}), top.Key)
	if text := timeline.String(); strings.Contains(text, "out of order") || strings.Count(text, "hidden from end users") != 2 {
		t.Errorf("an end user gets %v, %v", timeline, err)
	}
}
