package rehearsal

import (
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// laterProblems returns the problems that an open run would meet after its replay. It runs no code of the
// program. The open tasks and calls of a run are stored work like any other, and are not checked here.
func (r *Rehearsal) laterProblems(run *storedRun) (problems []*replayProblem) {
	problems = r.compensations(run)
	takesSignals := run.State.GetOutcome() == "" && !run.State.GetFunctionEnded()
	for s := range run.Steps {
		var cause replayCause
		switch child := r.Behaviors[s.GetKind()]; {
		case s.GetStatus() != "open":
			continue
		case s.GetType() == "child" && (child == nil || !runlist.IsWorkflow(child)):
			cause.reason = "waits for a child of the workflow " + s.GetKind() +
				", which the program lacks"
			cause.Advice = "Keep the workflow until its runs have ended."
			cause.Existing = r.deployed.lacksMethod(s.GetKind(), wakeMethod, true)
		case s.GetType() == "map" && run.State.GetOutcome() == "" && r.lacksItemTask(run, s):
			cause.reason = "has items left for the task " + s.GetMethod() + ", which the program lacks"
			cause.Advice = "Keep " + s.GetMethod() + " until these runs have ended."
			cause.Existing = r.deployed.lacksTask(run.ID.Kind, s.GetMethod())
		case s.GetType() == "signal" && takesSignals && r.signal(run, s.GetMethod()) == nil:
			cause.reason = "waits for the signal " + s.GetMethod() + ", which the workflow no longer accepts"
			cause.Advice = keepSignal
			cause.Existing = r.deployed.lacksMethod(run.ID.Kind, s.GetMethod(), true)
		default:
			continue
		}
		problems = append(problems, &replayProblem{replayCause: cause, Step: s.GetName()})
	}
	for s := range run.Signals {
		cause := replayCause{signal: s.GetName()}
		switch message := r.signal(run, s.GetName()); {
		case !takesSignals:
			continue
		case message == nil:
			cause.reason, cause.Advice = "the workflow no longer accepts it, so no step receives it", keepSignal
			cause.Existing = r.deployed.lacksMethod(run.ID.Kind, s.GetName(), true)
		case !decodes(s.GetMessage(), message):
			cause.reason = fmt.Sprintf("it does not decode as %s, so the step that receives it parks the run",
				message.Descriptor().FullName())
			cause.Advice = keepRunFields
		default:
			continue
		}
		if n := len(problems); n == 0 || problems[n-1].replayCause != cause { // a queue can have a million signals of one name
			problems = append(problems, &replayProblem{replayCause: cause, Step: s.GetName()})
		}
	}
	return problems
}

// lacksItemTask reports whether an open map needs a task that the program lacks. Only the items that run are stored tasks.
func (r *Rehearsal) lacksItemTask(run *storedRun, s *runpb.Step) bool {
	_, ok := r.Behaviors[run.ID.Kind].Work(s.GetMethod())
	return !ok && !s.GetCancelSent()
}

const (
	keepSignal    = "Keep its workflow.Accept until these runs have ended."
	keepRunFields = "Restore the numbers and types of its fields."
)

// signal returns the message of a signal that the run's workflow accepts, or nil.
func (r *Rehearsal) signal(run *storedRun, name string) protoreflect.MessageType {
	if m, ok := r.Behaviors[run.ID.Kind].Method(name); ok {
		return m.Request
	}
	return nil
}

// compensations checks the compensations that the run can still start.
func (r *Rehearsal) compensations(run *storedRun) (problems []*replayProblem) {
	ended := map[string]bool{}
	for s := range run.stepsBackward {
		switch status := s.GetStatus(); {
		case s.GetType() == "commit":
			return problems
		case s.GetCompensates() != "" && status != "open":
			ended[s.GetCompensates()] = true
		case s.GetUndo() == nil, ended[s.GetName()]:
		case s.GetType() == "task", s.GetType() == "map", status == "open", status == "done":
			if cause := r.compensation(run, s.GetUndo()); cause.reason != "" {
				problems = append(problems, &replayProblem{replayCause: cause, Step: s.GetName()})
			}
		}
	}
	return problems
}

// compensation returns why the program cannot run a compensation, or the zero Cause.
func (r *Rehearsal) compensation(run *storedRun, undo *runpb.Action) replayCause {
	var request protoreflect.MessageType
	if undo.GetKind() == "" {
		if task, ok := r.Behaviors[run.ID.Kind].Work(undo.GetMethod()); ok {
			request = task.Request
		}
	} else if b := r.Behaviors[undo.GetKind()]; b != nil {
		if m, ok := b.Method(undo.GetMethod()); ok && !m.Query {
			request = m.Request
		}
	}
	if request != nil && decodes(undo.GetRequest(), request) {
		return replayCause{}
	}
	what := "the task " + undo.GetMethod()
	lacked := r.deployed.lacksTask(run.ID.Kind, undo.GetMethod())
	if undo.GetKind() != "" {
		what = "the command " + undo.GetKind() + "." + undo.GetMethod()
		lacked = r.deployed.lacksMethod(undo.GetKind(), undo.GetMethod(), true)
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
