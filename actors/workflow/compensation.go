package workflow

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Compensation reverts a step if the run fails, is canceled or times out. Give it to the step as an
// option, or to [Run.Compensate]. It is stored in the journal, and retried until it succeeds, even
// after a rejection or a permanent error.
//
// The compensation of a call or child runs only if that step succeeded. The compensation of a task runs
// even if the task failed or was canceled, because an attempt may have had its effect. That
// compensation must therefore cope with nothing to revert, and with an attempt that is still under way.
type Compensation struct {
	task              bool
	kind, key, method string
	request, result   proto.Message
}

// UndoTask returns a compensation that runs a task of the workflow's kind. All its attempts have the
// same ID.
func UndoTask[Req, Rep proto.Message](task actors.Task[Req, Rep], msg Req) Compensation {
	var result Rep
	return Compensation{task: true, kind: task.Kind(), method: task.Name(), request: msg, result: result}
}

// UndoCall returns a compensation that sends a command to the actor with this key. The command takes
// effect exactly once.
func UndoCall[Req, Rep proto.Message](command actors.Command[Req, Rep], key string, msg Req) Compensation {
	var result Rep
	return Compensation{kind: command.Kind(), key: key, method: command.Name(), request: msg, result: result}
}

// apply stores the compensation with a new step. It checks the compensation now, so that a mistake
// shows before the step has an effect.
func (u Compensation) apply(c *cursor, s *runpb.Step) {
	if u.request == nil || s.GetUndo() != nil {
		c.park(parkedInvalid, s.GetName(), "a step takes one compensation, from workflow.UndoTask or workflow.UndoCall")
	}
	s.Undo = &runpb.Action{
		Method: u.method, Request: c.encode(s.GetName(), "the request of the compensation", u.request), ResultType: urlOf(u.result),
	}
	if u.task {
		c.checkTask(s.GetName(), u.kind, u.method)
		return
	}
	if err := actors.ForLibrary(c.t.tx).CheckSend(u.kind, u.key, u.method); err != nil {
		c.park(parkedInvalid, s.GetName(), "the compensation %s.%s: %v", u.kind, u.method, err)
	}
	s.Undo.Kind, s.Undo.Key = u.kind, u.key
}

// nextCompensation returns the step for the latest compensation that has not started, or nil.
// Compensations are the last rows of the journal, so their number says how many to skip.
func nextCompensation(steps []*runpb.Step) *runpb.Step {
	started := 0
	for _, s := range slices.Backward(steps) {
		switch {
		case s.GetCompensates() != "":
			started++
		case s.GetType() == journal.Commit:
			return nil
		case s.GetUndo() == nil, s.GetType() != journal.Task && s.GetStatus() != journal.Done:
		case started > 0:
			started--
		default:
			undo := s.GetUndo()
			next := &runpb.Step{
				Name: "undo " + s.GetName(), Compensates: s.GetName(), Type: journal.Call,
				Kind: undo.GetKind(), Key: undo.GetKey(), Method: undo.GetMethod(),
				Request: undo.GetRequest(), ResultType: undo.GetResultType(),
			}
			if undo.GetKind() == "" {
				next.Type = journal.Task
			}
			return next
		}
	}
	return nil
}
