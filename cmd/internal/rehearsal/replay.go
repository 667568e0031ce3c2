package rehearsal

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// wakeMethod is the command of a run's timer. It brings no input.
const wakeMethod = "Wake"

// replayProgram is the program that continues the runs.
type replayProgram struct {
	// Behaviors is keyed by kind.
	Behaviors map[string]*actors.Behavior
	// Now is the time that the runs see.
	Now time.Time
	// LackedCommand and LackedTask report whether it is known that the old program lacked one, too.
	LackedCommand, LackedTask func(kind, name string) bool
}

// Replay runs the function of an open run, and returns why it would be parked, or nil. It runs the
// program's code, and panics if a hook of the behavior does.
func (p replayProgram) Replay(r *storedRun) (*replayProblem, error) {
	if r.State.GetFunctionEnded() || r.State.GetForced() {
		return nil, nil // only compensations remain
	}
	stored, deadline := r.stored, r.State.GetInfo().GetDeadline()
	stopping := r.State.GetOutcome() != "" || deadline != nil && !p.Now.Before(deadline.AsTime())
	if stopping {
		// Such a run calls its function once more, but only after its open calls and children have ended.
		going := proto.CloneOf(r.State)
		going.Outcome, going.Info.Deadline = "", nil
		var err error
		stored.State, err = proto.Marshal(going)
		if err != nil {
			return nil, err
		}
	}
	parked, err := p.wake(r, stored)
	if parked == nil || stopping && !slices.Contains([]string{"mismatch", "unknown_version", "panic"}, parked.GetCode()) {
		return nil, err // the other codes are about new steps, and a stopping run starts none
	}
	return r.parkedAt(parked), nil
}

func (p replayProgram) wake(r *storedRun, stored actors.Stored) (*runpb.Parked, error) {
	b := p.Behaviors[r.ID.Kind]
	a, err := b.Activate(r.ID, stored, r.buckets)
	if err != nil {
		return nil, err
	}
	a.Among(p.Behaviors, true)
	wake, _ := b.Method(wakeMethod)
	effects, err := a.Command(actors.Input{Method: wake, Now: p.Now})
	if err != nil {
		return nil, err
	}
	after := &runpb.Run{}
	err = proto.Unmarshal(effects.State, after)
	return after.GetInfo().GetParked(), err
}

func (r *storedRun) parkedAt(parked *runpb.Parked) *replayProblem {
	// The advice is the same for all runs.
	reason, _, _ := strings.Cut(parked.GetReason(), ". Restore the code")
	reason, _, _ = strings.Cut(reason, ". Deploy one with")
	problem := &replayProblem{Step: parked.GetStep(), Detail: reason, replayCause: replayCause{Parks: true, Existing: r.Parked()}}
	if i := slices.IndexFunc(r.Steps, func(s *runpb.Step) bool { return s.GetName() == parked.GetStep() }); i >= 0 {
		problem.target = targetOf(r.Steps[i])
	}
	const newVersion = "Restore the function, and make the change in a new workflow.Version, with KeepVersion for the open runs."
	switch version := r.State.GetInfo().GetVersion(); parked.GetCode() {
	case "mismatch":
		problem.reason, problem.Advice = "the function does not fit their journals", newVersion
		problem.Mismatch = !strings.Contains(reason, " does not decode as ")
		if !problem.Mismatch {
			problem.reason, problem.Advice = "a stored message does not decode", "Restore the numbers and types of its fields."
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
