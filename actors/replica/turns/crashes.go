package turns

import (
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/messages"
)

// refusedError is the error of user code that did not run, because it may crash the node.
type refusedError struct{ reply *messages.Reply }

func (e *refusedError) Error() string { return e.reply.GetMessage() }

// Refusal returns the reply for a turn that did not run because it may crash the node, or nil. Held timers,
// sends and task results wait for a fixed program, so they use up no attempts.
func (t *Turn) Refusal() *messages.Reply {
	refused, ok := errors.AsType[*refusedError](t.Err)
	if !ok {
		return nil
	}
	reply := proto.CloneOf(refused.reply)
	reply.NeedsProgram = reply.GetHold() != 0 && (t.Fired != nil || t.Delivery != nil || t.Task != nil)
	return reply
}

// guarded reports whether the actor's user code must be announced with begin now. That is never needed for the
// engine's own actors.
func (r *Runner) guarded() bool {
	return r.crashes.Concerns(r.ID.Kind) && !actors.ReservedKind(r.ID.Kind)
}

// begin notes that user code starts, or returns why it must not.
func (r *Runner) begin(w *crashes.Work) (crashes.Run, error) {
	w.Kind, w.Key = r.ID.Kind, r.ID.Key
	if refusal := r.crashes.Admit(w); refusal != nil {
		return crashes.Run{}, &refusedError{refusal}
	}
	return r.crashes.Begin(w), nil
}

// work identifies the request across retries and masters.
func (r *Request) work() *crashes.Work {
	w := &crashes.Work{Type: messages.WorkType_WORK_TYPE_CALL, Method: r.Name(), Input: r.Payload}
	switch {
	case r.Fired != nil:
		w.Type = messages.WorkType_WORK_TYPE_TIMER
		w.Name = r.Fired.GetName()
	case r.Delivery != nil:
		w.Type = messages.WorkType_WORK_TYPE_SEND
		w.Name = r.From().String()
	case r.Task != nil: // the next attempt may have another result
		w.Type, w.Name, w.Input = messages.WorkType_WORK_TYPE_TASK, r.Task.Name, []byte(r.Task.ID)
	}
	return w
}
