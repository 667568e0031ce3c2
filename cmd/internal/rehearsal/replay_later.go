package rehearsal

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Later returns the problems that an open run would meet after its replay. It runs no code of the
// program. The open tasks and calls of a run are stored work like any other, and are not checked here.
func (p replayProgram) Later(r *storedRun) (problems []*replayProblem) {
	problems = p.compensations(r)
	takesSignals := r.State.GetOutcome() == "" && !r.State.GetFunctionEnded()
	for _, s := range r.Steps {
		var cause replayCause
		switch child := p.Behaviors[s.GetKind()]; {
		case s.GetStatus() != "open":
			continue
		case s.GetType() == "child" && (child == nil || !runlist.IsWorkflow(child)):
			cause.reason, cause.Advice = "waits for a child of the workflow "+s.GetKind()+
				", which the program lacks", "Keep the workflow until its runs have ended."
			cause.Existing = p.LackedCommand(s.GetKind(), wakeMethod)
		case s.GetType() == "signal" && takesSignals && p.signal(r, s.GetMethod()) == nil:
			cause.reason, cause.Advice = "waits for the signal "+s.GetMethod()+", which the workflow no longer accepts", keepSignal
			cause.Existing = p.LackedCommand(r.ID.Kind, s.GetMethod())
		default:
			continue
		}
		problems = append(problems, &replayProblem{replayCause: cause, Step: s.GetName()})
	}
	for _, s := range r.Signals {
		cause := replayCause{signal: s.GetName()}
		switch message := p.signal(r, s.GetName()); {
		case !takesSignals:
			continue
		case message == nil:
			cause.reason, cause.Advice = "the workflow no longer accepts it, so no step receives it", keepSignal
			cause.Existing = p.LackedCommand(r.ID.Kind, s.GetName())
		case !decodes(s.GetMessage(), message):
			cause.reason = fmt.Sprintf("it does not decode as %s, so the step that receives it parks the run",
				message.Descriptor().FullName())
			cause.Advice = keepRunFields
		default:
			continue
		}
		problems = append(problems, &replayProblem{replayCause: cause, Step: s.GetName()})
	}
	return problems
}

const (
	keepSignal    = "Keep its workflow.Accept until these runs have ended."
	keepRunFields = "Restore the numbers and types of its fields."
)

// signal returns the message of a signal that the run's workflow accepts, or nil.
func (p replayProgram) signal(r *storedRun, name string) protoreflect.MessageType {
	if m, ok := p.Behaviors[r.ID.Kind].Method(name); ok {
		return m.Request
	}
	return nil
}

// compensations checks the compensations that the run can still start.
func (p replayProgram) compensations(r *storedRun) (problems []*replayProblem) {
	var ended []string
	for _, s := range slices.Backward(r.Steps) {
		switch status := s.GetStatus(); {
		case s.GetType() == "commit":
			return problems
		case s.GetCompensates() != "" && status != "open":
			ended = append(ended, s.GetCompensates())
		case s.GetUndo() == nil, slices.Contains(ended, s.GetName()):
		case s.GetType() == "task", status == "open", status == "done":
			if cause := p.compensation(r, s.GetUndo()); cause.reason != "" {
				problems = append(problems, &replayProblem{replayCause: cause, Step: s.GetName()})
			}
		}
	}
	return problems
}

// compensation returns why the program cannot run a compensation, or the zero Cause.
func (p replayProgram) compensation(r *storedRun, undo *runpb.Action) replayCause {
	var request protoreflect.MessageType
	if undo.GetKind() == "" {
		if task, ok := p.Behaviors[r.ID.Kind].Work(undo.GetMethod()); ok {
			request = task.Request
		}
	} else if b := p.Behaviors[undo.GetKind()]; b != nil {
		if m, ok := b.Method(undo.GetMethod()); ok && !m.Query {
			request = m.Request
		}
	}
	if request != nil && decodes(undo.GetRequest(), request) {
		return replayCause{}
	}
	what, lacked := "the task "+undo.GetMethod(), p.LackedTask(r.ID.Kind, undo.GetMethod())
	if undo.GetKind() != "" {
		what, lacked = "the command "+undo.GetKind()+"."+undo.GetMethod(), p.LackedCommand(undo.GetKind(), undo.GetMethod())
	}
	if request == nil {
		return replayCause{
			reason: "cannot be undone, because the program lacks " + what + ". A run that fails or is canceled would not end",
			Advice: "Keep " + undo.GetMethod() + " until these runs have ended.", Existing: lacked,
		}
	}
	return replayCause{reason: "cannot be undone, because the stored request for " + what + " does not decode", Advice: keepRunFields}
}

func decodes(stored *anypb.Any, as protoreflect.MessageType) bool {
	return proto.Unmarshal(stored.GetValue(), as.New().Interface()) == nil
}
