package workflow_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// turnsOf returns a function that takes a turn of a new run, with inputs that a World would not make.
func turnsOf(t *testing.T, run function, options ...actors.Option) func(method string, in actors.Input) (actors.Effects, *runpb.Info) {
	t.Helper()
	b := (&fixture{}).define(run, options...)
	a, err := b.Activate(top, actors.Stored{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return func(method string, in actors.Input) (actors.Effects, *runpb.Info) {
		t.Helper()
		in.Method, _ = b.Method(method)
		if in.Now.IsZero() {
			in.Now = actorstest.Start
		}
		effects, err := a.Command(in)
		state := &runpb.Run{}
		if err != nil || proto.Unmarshal(effects.State, state) != nil {
			t.Fatalf("%s: %v", method, err)
		}
		return effects, state.GetInfo()
	}
}

// Just after an upgrade, the receiver's node may not know yet that it can send the reason.
func TestRejectionWithoutAReasonFailsTheStep(t *testing.T) {
	take := turnsOf(t, func(r *workflow.Run, _ Text) (Text, error) { return call(r, "a").Get() })
	effects, _ := take("Start", actors.Input{})
	send := effects.Sends[0]
	_, info := take(send.GetIfRejected().GetMethod(),
		actors.Input{Payload: send.GetIfRejected().GetPayload(), CorrelationID: send.GetCorrelationId()})
	if info.GetStatus() != workflow.StatusFailed || info.GetFailure().GetStep() != "a" {
		t.Errorf("after the rejection, the run is %v", info)
	}
}

// A restored run may take another path. A provider must not take its refund for the repetition of a
// charge that the original has made since the backup.
func TestOtherStepAtTheSamePositionHasAnotherID(t *testing.T) {
	second := func(canceled bool) string {
		take := turnsOf(t, tasks("a", "b"))
		effects, _ := take("Start", actors.Input{})
		if canceled {
			take("Cancel", actors.Input{})
		}
		effects, _ = take("StepEnded", actors.Input{Task: &actors.TaskInfo{ID: effects.Works[0].GetUid()}})
		return effects.Works[0].GetUid()
	}
	original := second(false)
	repeated := second(false)
	if undo := second(true); repeated != original || undo == original {
		t.Errorf("step b has the IDs %s and %s, and the compensation in its place %s", original, repeated, undo)
	}
}

// The timer of the deadline may fire late.
func TestSignalAfterTheDeadlineIsRejected(t *testing.T) {
	take := turnsOf(t, tasks("a"), workflow.Deadline(day))
	take("Start", actors.Input{})
	for late, want := range []string{"", "flow/top takes no signals any more: its deadline has passed"} {
		effects, _ := take("Ping", actors.Input{Now: actorstest.Start.Add(day - 1 + time.Duration(late))})
		if got := effects.Rejection.GetMessage(); got != want {
			t.Errorf("the rejection is %q, want %q", got, want)
		}
	}
}
