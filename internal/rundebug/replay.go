package rundebug

import (
	"fmt"
	"io"
	"log/slog"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// The outcomes of a replay; see runpb.ReplayReport.
const (
	// Completed means that the function returns a result.
	Completed = "completed"
	// Failed means that the function returns an error.
	Failed = "failed"
	// Continued means that the function starts a new round.
	Continued = "continued"
	// Waiting means that the function waits for a step that has not ended.
	Waiting = "waiting"
	// NewStep means that the function starts a step that the journal lacks.
	NewStep = "new_step"
	// Parked means that the function does not fit the journal, or panics.
	Parked = "parked"
)

// Replayer replays a saved run. Package workflow puts one into the hints of each behavior. among are the
// program's behaviors, by kind.
type Replayer func(file *File, among map[string]*actors.Behavior, log *slog.Logger) (*runpb.ReplayReport, error)

// Replay runs the function of a saved run's workflow, which must be among the behaviors. It has no effects and no time limit.
func Replay(from io.ReaderAt, behaviors []*actors.Behavior, log *slog.Logger) (*runpb.ReplayReport, error) {
	file, err := open(from)
	if err != nil {
		return nil, err
	}
	among := map[string]*actors.Behavior{}
	for _, b := range behaviors {
		among[b.Kind()] = b
	}
	b := among[file.Actor.Kind]
	switch {
	case b == nil || b.Hints().Workflow == nil:
		return nil, fmt.Errorf("the file has a run of the workflow %.80q; replay it with the code of that workflow", file.Actor.Kind)
	case file.Info.GetForkedFrom().GetCopying():
		return nil, fmt.Errorf("the run is a fork that had not copied all steps; save its source %q", file.Info.GetForkedFrom().GetId())
	}
	return b.Hints().Workflow.Replayer.(Replayer)(file, among, log)
}

// Verdict says in one sentence how far a replay has got. It quotes the names of steps, and has no other user text.
func Verdict(r *runpb.ReplayReport) string {
	recorded := r.GetRecorded()
	comparison := ""
	switch {
	case r.GetSame():
		comparison = ", the same as recorded"
	case r.GetOutcome() == Completed && recorded.GetResult() != nil, r.GetOutcome() == Failed && recorded.GetFailure() != nil:
		comparison = " that differs from the recorded one"
	case recorded.GetResult() != nil || recorded.GetFailure() != nil:
		comparison = ", unlike the recorded run"
	}
	switch r.GetOutcome() {
	case Completed:
		return "the function returns a result" + comparison
	case Failed:
		return "the function returns an error" + comparison
	case Continued:
		return "the function would start a new round"
	case Waiting:
		return fmt.Sprintf("the function waits at step %q", r.GetStep())
	case NewStep:
		return fmt.Sprintf("the function would start the new step %q", r.GetStep())
	}
	if r.GetStep() == "" {
		return fmt.Sprintf("the run would be parked before its first step (%s)", r.GetParked().GetCode())
	}
	return fmt.Sprintf("the run would be parked at step %q (%s)", r.GetStep(), r.GetParked().GetCode())
}
