package workflows

import (
	"cmp"
	"fmt"
	"strings"

	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// IsRequest reports whether a method of a run starts, signals or changes it, and is not part of a step.
func IsRequest(method string) bool {
	return method != "" && method != StepEnded && method != ChildEnded && method != ItemEnded && method != Wake && !isWorkerMethod(method)
}

// Headline describes a turn whose request means nothing to the author of the function; "" for the others.
func Headline(t *committed.Turn, before *consistency.ActorState) string {
	if t.Method == itemReturned {
		return fmt.Sprintf("%s reports the end of item %q", t.Actor, t.Task().GetLabel())
	}
	if a := answerOf(t); a != nil {
		for _, s := range Journal(before) {
			if s.GetId() == a.stepID {
				return fmt.Sprintf("%s continues after step %q", t.Actor, s.GetName())
			}
		}
		return t.Actor.String() + " gets the late end of a step"
	}
	switch t.Method {
	case Wake:
		return t.Actor.String() + " wakes"
	case StartItem:
		m := decode(&runpb.StartItem{}, t.Payload())
		return fmt.Sprintf("%s starts item %d of step %q", t.Actor, m.GetIndex(), m.GetStep())
	case ItemEnded:
		m := decode(&runpb.ItemEnded{}, t.Payload())
		return fmt.Sprintf("%s continues after item %d%s", t.Actor, m.GetIndex(), outcome(nil, m.GetItem().GetFailure()))
	case Launch:
		return "Start of " + t.Actor.String()
	}
	return ""
}

// Describe returns one line for each step that a turn has changed, and one if the run's round or status is new.
func Describe(before, after *consistency.ActorState, t *messages.Turn) (lines []string) {
	was := State(before).GetInfo()
	is := State(after).GetInfo()
	if is.GetRound() > max(1, was.GetRound()) {
		lines = append(lines, fmt.Sprintf("begins round %d with %s", is.GetRound(), text(State(after).GetInput())))
	}
	if was == nil && is != nil && t.GetMethod() != Start {
		lines = append(lines, "has the input "+text(State(after).GetInput()))
	}
	for _, s := range Written(t.GetBuckets()) {
		lines = append(lines, describeStep(s))
	}
	switch {
	case t.GetState().GetDeleted() && was != nil:
		lines = append(lines, "deletes the run")
	case is.GetStatus() == was.GetStatus():
	case is.GetParked() != nil:
		lines = append(lines, fmt.Sprintf("is parked: %q", is.GetParked().GetReason()))
	default:
		lines = append(lines, "is "+is.GetStatus()+outcome(is.GetResult(), is.GetFailure()))
	}
	return lines
}

func describeStep(s *runpb.Step) string {
	if s.GetStatus() != open || s.GetFailure() != nil {
		return fmt.Sprintf("step %q: %s%s", s.GetName(), s.GetStatus(), cmp.Or(outcome(s.GetResult(), s.GetFailure()), winner(s)))
	}
	what := s.GetType()
	if s.GetKind() != "" {
		what += fmt.Sprintf(" %q", s.GetKind()+"/"+s.GetKey())
	}
	what = strings.TrimSpace(what + " " + s.GetMethod() + text(s.GetRequest()))
	if items := s.GetItems(); items != nil {
		what += fmt.Sprintf(", %d of %d items have ended", endedItems(items), items.GetTotal())
	}
	if due := s.GetDueTime(); due != nil && !s.GetCancelSent() {
		what += fmt.Sprint(" for ", due.AsTime().Sub(s.GetStartTime().AsTime()))
	}
	if s.GetCancelSent() {
		what += ", to be canceled"
	}
	return fmt.Sprintf("step %q: %s", s.GetName(), what)
}

func winner(s *runpb.Step) string {
	if s.GetWinner() == "" {
		return ""
	}
	return fmt.Sprintf(", won by %q", s.GetWinner())
}

// failureShown limits the text of a failure.
const failureShown = 120

func outcome(result *anypb.Any, f *runpb.Failure) string {
	switch {
	case f != nil:
		return fmt.Sprintf(" (%q)", schema.Clip(f.GetCode()+": "+f.GetMessage(), failureShown))
	case result != nil:
		return " " + text(result)
	}
	return ""
}

// text returns a message of the program; "" if there is none, or its type is unknown.
func text(a *anypb.Any) string {
	m, err := a.UnmarshalNew()
	if err != nil {
		return ""
	}
	return "{" + consistency.MessageText(m.ProtoReflect().Type(), a.GetValue()) + "}"
}
