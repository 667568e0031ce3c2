package rehearsal

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// This file finds out whether a program can continue the open runs of a workflow.
//
// It gives each run the turn that its timer would cause, and discards the effects. So the verdict comes from
// package workflow itself. It also checks what the run needs only later: its compensations, children and
// signals.

// wakeMethod is the command of a run's timer. It brings no input.
const wakeMethod = "Wake"

// replay runs the function of an open run, and returns why it would be parked, or nil. It runs the
// program's code, and panics if a hook of the behavior does.
func (r *Rehearsal) replay(run *storedRun) (*replayProblem, error) {
	if run.State.GetFunctionEnded() || run.State.GetForced() {
		return nil, nil // only compensations remain
	}
	stored := run.stored
	deadline := run.State.GetInfo().GetDeadline()
	stopping := run.State.GetOutcome() != "" || (deadline != nil && !r.Now.Before(deadline.AsTime()))
	if stopping {
		// Such a run calls its function once more, but only after its open calls and children have ended.
		going := proto.CloneOf(run.State)
		going.Outcome = ""
		going.Info.Deadline = nil
		going.Overdue = false
		going.LastReplay = nil
		var err error
		stored.State, err = proto.Marshal(going)
		if err != nil {
			return nil, err
		}
	}
	parked, err := r.wake(run, stored)
	if parked == nil || (stopping && !slices.Contains([]string{"mismatch", "unknown_version", "panic"}, parked.GetCode())) {
		return nil, err // the other codes are about new steps, and a stopping run starts none
	}
	return run.parkedAt(parked), nil
}

func (r *Rehearsal) wake(run *storedRun, stored actors.Stored) (*runpb.Parked, error) {
	b := r.Behaviors[run.ID.Kind]
	a, err := b.Activate(run.ID, stored, run.buckets)
	if err != nil {
		return nil, err
	}
	a.Among(r.Behaviors, true)
	wake, _ := b.Method(wakeMethod)
	effects, err := a.Command(actors.Input{Method: wake, Now: r.Now})
	if err != nil {
		return nil, err
	}
	after := &runpb.Run{}
	err = proto.Unmarshal(effects.State, after)
	return after.GetInfo().GetParked(), err
}

func (r *storedRun) parkedAt(parked *runpb.Parked) *replayProblem {
	// The advice is the same for all runs.
	reason := errtext.WithoutAdvice(parked.GetReason())
	problem := &replayProblem{Step: parked.GetStep(), Detail: reason, replayCause: replayCause{Parks: true, Existing: r.Parked()}}
	for s := range r.Steps {
		if s.GetName() == parked.GetStep() {
			problem.target = targetOf(s)
			break
		}
	}
	const newVersion = "Restore the function, and make the change in a new workflow.Version, with KeepVersion for the open runs."
	switch version := r.State.GetInfo().GetVersion(); parked.GetCode() {
	case "mismatch":
		problem.reason, problem.Advice = "the function does not fit their journals", newVersion
		problem.Mismatch = !errtext.Undecodable.In(reason)
		if !problem.Mismatch {
			problem.reason, problem.Advice = "a stored message does not decode", keepRunFields
		}
	case "unknown_version":
		problem.reason = fmt.Sprintf("the program lacks their version %d", version)
		problem.Advice = fmt.Sprintf("Keep that function with workflow.KeepVersion(%d, ...).", version)
	case "panic":
		problem.reason, problem.Advice = "the function panics", "Make it accept their inputs and the results of their steps."
	case "duplicate_step":
		problem.reason, problem.Advice = "two steps have that name", "Give each step its own name."
	case "too_large":
		problem.reason = "they exceed a limit"
	default:
		problem.reason = "the function starts an invalid step"
	}
	return problem
}
