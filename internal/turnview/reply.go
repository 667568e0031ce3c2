package turnview

import (
	"cmp"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// stepEnded is the command of a workflow that takes the replies to its calls.
const stepEnded = "StepEnded"

// replyOf returns the reply of a turn that has succeeded, and has not lost it; false if the log lacks it. prepared may be nil.
//
// The reply of a turn that has forwarded is the receiver's. The log has that reply only in the turns that answer with it: the
// first one of each segment, from the receiver back to the forwarder.
func replyOf(t *messages.Turn, prepared *messages.PreparedTurn) ([]byte, bool) {
	cause := t.GetCause().GetAtomic()
	reply := protocol.ReplyOf(t)
	switch send := replySend(t); {
	case send != nil:
		return send.GetPayload(), true
	case passesReply(t):
		return prepared.GetTurn().GetReply(), prepared != nil
	case cause.GetForward() && t.GetRequest() == nil && len(reply) == 0:
		// Within a segment, a turn that has forwarded again keeps its empty placeholder.
		known := prepared != nil || !t.GetDecides()
		return nil, known && protocol.ForwardIn(laterSends(t, prepared)) == nil
	}
	return reply, true
}

// replySend returns the send that takes a turn's reply to a sender that has asked for it, or nil.
func replySend(t *messages.Turn) *messages.Send {
	sends := t.GetSends()
	cause := t.GetCause()
	method := cmp.Or(cause.GetDelivery().GetReplyTo(), cause.GetAtomic().GetReplyTo())
	if method == "" && cause.GetDelivery() != nil && len(protocol.ReplyOf(t)) == 0 {
		method = stepEnded // earlier releases did not log that request, so only the calls of workflows can be recognized
	}
	if method == "" || len(sends) == 0 || sends[len(sends)-1].GetMethod() != method {
		return nil
	}
	return sends[len(sends)-1]
}

// passesReply reports whether a turn answers with a later actor's reply, which only an earlier actor waits for.
func passesReply(t *messages.Turn) bool {
	cause := t.GetCause().GetAtomic()
	return cause != nil && !cause.GetForward() && (t.GetReplyOrigin() != 0 || t.GetReplyLost())
}

// lostReply reports whether a turn has forwarded, and an erasure has removed the reply before it arrived.
func lostReply(t *messages.Turn) bool {
	return replySend(t).GetRejection() != nil || (t.GetReplyLost() && !passesReply(t))
}
