package rehearsal

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// notification is the call with which a run reports its end to the actor that started it.
func notification(kind, command string) storedCall {
	return storedCall{
		check: "workflow", kind: kind, method: command, user: "the SendAndNotify of open runs calls",
		forResult: true, result: (&runpb.Info{}).ProtoReflect().Type(),
	}
}

// checkWatchers checks the commands that a run calls when it ends. run may be nil.
func (r *Rehearsal) checkWatchers(a *Actor, run *storedRun) {
	if run == nil {
		return
	}
	for _, w := range run.State.GetWatchers() {
		if w.GetStepId() != "" {
			continue // a parent, whose own run is checked
		}
		r.checkCall(notification(w.GetKind(), w.GetMethod()), func(p Problem, err error) {
			r.Report(p, w.GetKey(), withError("waits for "+a.ID.String(), err))
		})
	}
}

// notifiedBy returns the command that SendAndNotify has named in an undelivered send to a method, or "".
func notifiedBy(s *messages.Send, to *actors.Method) string {
	launch := &runpb.Launch{}
	if to == nil || to.Request != launch.ProtoReflect().Type() ||
		proto.Unmarshal(s.GetPayload(), launch) != nil || launch.GetStepId() != "" {
		return ""
	}
	return launch.GetNotify()
}
