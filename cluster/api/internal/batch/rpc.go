package batch

import (
	"context"
	"strings"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/batchpb"
)

// invoke serves ringmaster.batch.BatchService.Invoke.
func (s *Server) invoke(
	ctx context.Context, req *connect.Request[batchpb.InvokeRequest],
) (*connect.Response[batchpb.InvokeResponse], error) {
	d, p := s.defaultsOfRPC(ctx, req.Header())
	if p != nil {
		return nil, httpio.RPCError(httpio.InvalidReply(p.Message))
	}
	caller := s.cfg.Callers.Of(ctx).Identity
	calls := req.Msg.GetCalls()
	results, err := s.run(ctx, &d, len(calls), func(i int) (checked, *httpio.Problem) { return s.check(caller, calls[i]) })
	if err != nil {
		return nil, httpio.RPCError(unfinished("the batch"))
	}
	for i := range results {
		results[i].id = calls[i].GetId()
	}
	return connect.NewResponse(&batchpb.InvokeResponse{Results: s.messagesOf(results)}), nil
}

// unfinished is the error of a request whose context ended while it had calls in flight.
func unfinished(request string) *messages.Reply {
	return &messages.Reply{
		Code:    messages.Code_CODE_OUTCOME_UNKNOWN,
		Message: request + " was canceled or timed out; calls without a result may have run: retry them with the same idempotency keys",
	}
}

// messagesOf converts results to protobuf.
func (s *Server) messagesOf(results []result) []*batchpb.Result {
	values := make([]batchpb.Result, len(results))
	list := make([]*batchpb.Result, len(results))
	for i := range results {
		r, out := &results[i], &values[i]
		list[i] = out
		out.Id = r.id
		out.Partition = r.reply.GetPartition()
		out.Traceparent = s.traceparent(r)
		if p := s.failure(r); p != nil {
			out.Error = errorOf(p)
		} else {
			out.Payload = r.reply.GetPayload()
		}
		if reply := r.receipt(); reply != nil {
			out.Node = s.cfg.Names.Of(reply.GetMasterNode())
			out.Term = reply.GetTerm()
			out.Index = reply.GetIndex()
			out.Version = reply.GetVersion()
			out.Replayed = reply.GetReplayed()
			out.LagMs = reply.GetLagMs()
		}
	}
	return list
}

// errorOf converts a problem. One text that is not UTF-8 would make the whole message fail to encode.
func errorOf(p *httpio.Problem) *batchpb.Error {
	valid := func(text string) string { return strings.ToValidUTF8(text, "?") }
	e := &batchpb.Error{
		Code: p.Code, Message: valid(p.Message), Explain: p.Explain, Committed: p.Committed,
		RetryAfterMs: uint32(p.RetryAfterMillis), Missing: p.Missing,
	}
	if r := p.Rejection; r != nil {
		e.Rejection = &batchpb.Rejection{Code: valid(r.Code), Message: valid(r.Message)}
	}
	return e
}
