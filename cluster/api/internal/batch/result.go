package batch

import (
	"net/http"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/messages"
)

// result is the outcome of one call.
type result struct {
	// id is the client's ID in a stream, and the position in a batch.
	id uint64
	// problem is set if the call did not start, and the next three fields if it did.
	problem *httpio.Problem
	method  *dispatch.Method
	reply   *messages.Reply
	span    *messages.TraceContext
	// weight is the call's weight. reserved is the size of a large reply.
	weight, reserved int
}

// size returns the length of those parts of a reply that a handler can make large.
func size(r *messages.Reply) int {
	return len(r.GetPayload()) + len(r.GetMessage()) + len(r.GetRejection().GetCode()) + len(r.GetRejection().GetMessage())
}

// shortTextBytes is what remains of each text of an error for which there is no room.
const shortTextBytes = 256

// shortened returns a small reply in place of one for which there is no room. It still states
// whether the call ran.
func shortened(r *messages.Reply, query bool) *messages.Reply {
	const cause = "too many replies wait to be sent; use fewer calls at a time, or read results sooner"
	short := &messages.Reply{
		Code: r.GetCode(), Partition: r.GetPartition(), Term: r.GetTerm(), Index: r.GetIndex(), MasterNode: r.GetMasterNode(),
		Version: r.GetVersion(), Replayed: r.GetReplayed(), ReplyDropped: r.GetReplyDropped(), RetryAfterMs: r.GetRetryAfterMs(),
	}
	cut := func(text string) string { return strings.Clone(text[:min(len(text), shortTextBytes)]) }
	switch {
	case r.GetCode() != messages.Code_CODE_OK:
		short.Message = cut(r.GetMessage())
		if rejection := r.GetRejection(); rejection != nil {
			short.Rejection = &messages.Rejection{Code: cut(rejection.GetCode()), Message: cut(rejection.GetMessage())}
		}
	case query:
		short.Code, short.RetryAfterMs, short.Message = messages.Code_CODE_OVERLOADED, 100, "the query's reply was dropped: "+cause
	default:
		short.Code, short.ReplyDropped, short.Message = messages.Code_CODE_OUTCOME_UNKNOWN,
			true, "the command took effect, but its reply was dropped: "+cause
	}
	return short
}

// receipt returns the reply if it names a log entry or the state that was read, else nil.
func (r *result) receipt() *messages.Reply {
	if code := r.reply.GetCode(); code == messages.Code_CODE_OK || code == messages.Code_CODE_REJECTED || r.reply.GetReplyDropped() {
		return r.reply
	}
	return nil
}

// failure returns the problem of a call, or nil if it succeeded.
func (s *Server) failure(r *result) *httpio.Problem {
	switch {
	case r.problem != nil:
		r.problem.SetErrorID()
		return r.problem
	case r.reply.GetCode() != messages.Code_CODE_OK:
		return s.problemOf(r.reply)
	}
	return nil
}

func (s *Server) problemOf(r *messages.Reply) *httpio.Problem {
	return httpio.ProblemOf(httpio.ErrorOf(r), s.cfg.Names)
}

// traceparent returns the span of a call in the format of that header, or "".
func (s *Server) traceparent(r *result) string {
	if r.span == nil {
		return ""
	}
	h := http.Header{}
	s.cfg.Dispatcher.Tracer.Inject(r.span, h)
	return h.Get("Traceparent")
}
