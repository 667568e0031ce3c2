package batch

import (
	"context"
	"fmt"
	"net/http"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/batchpb"
)

// A read of one moment has its own route and RPC. An older node would ignore an option of a batch, and answer
// without isolation.

// serveTogether answers POST /v1/read-together.
func (s *Server) serveTogether(w http.ResponseWriter, r *http.Request) {
	list, p := readCalls[apitypes.BatchCall](w, r, s.cfg.Limits)
	if p != nil {
		p.Write(w)
		return
	}
	results, p := s.runTogether(r.Context(), r.Header, len(list), func(caller *access.Identity, i int) (checked, *httpio.Problem) {
		return s.validateJSON(caller, &list[i])
	})
	if p != nil {
		p.Write(w)
		return
	}
	s.writeResults(w, results, list)
}

// readTogether serves ringmaster.batch.BatchService.ReadTogether.
func (s *Server) readTogether(
	ctx context.Context, req *connect.Request[batchpb.ReadTogetherRequest],
) (*connect.Response[batchpb.ReadTogetherResponse], error) {
	calls := req.Msg.GetCalls()
	results, p := s.runTogether(ctx, req.Header(), len(calls), func(caller *access.Identity, i int) (checked, *httpio.Problem) {
		return s.validate(caller, calls[i])
	})
	if p != nil {
		return nil, httpio.RPCError(httpio.ReplyOf(p))
	}
	for i := range results {
		results[i].id = calls[i].GetId()
	}
	return connect.NewResponse(&batchpb.ReadTogetherResponse{Results: s.messagesOf(results)}), nil
}

// runTogether runs queries as of one moment, and returns a reply or rejection for each. validate returns the query
// at a position.
func (s *Server) runTogether(
	ctx context.Context, h http.Header, count int, validate func(*access.Identity, int) (checked, *httpio.Problem),
) ([]result, *httpio.Problem) {
	if _, stale := h[apitypes.HeaderRead]; stale {
		return nil, httpio.Invalid("a read of one moment can't be stale; leave out the header %s", apitypes.HeaderRead)
	}
	d, p := s.defaultsOfRPC(ctx, h)
	if p != nil {
		return nil, p
	}
	if count == 0 || count > actors.TogetherQueriesMax {
		return nil, httpio.Invalid("a read of one moment has 1 to %d queries, not %d", actors.TogetherQueriesMax, count)
	}
	caller := s.cfg.Callers.Of(ctx).Identity
	if p := s.cfg.Callers.Limits.AdmitN(caller, count); p != nil {
		return nil, p
	}
	read := &messages.ReadTogether{}
	results := make([]result, count)
	for i := range results {
		c, p := validate(caller, i)
		s.recordIfForbidden(ctx, c, p)
		if p == nil {
			p = s.checkQuery(c)
		}
		if p != nil {
			p.Message = fmt.Sprintf("calls[%d]: %s", i, p.Message)
			return nil, p
		}
		results[i].method = c.method
		read.Queries = append(read.Queries, &messages.ActorQuery{
			Kind: c.call.GetKind(), Key: c.call.GetKey(), Method: c.call.GetMethod(), Payload: c.call.GetPayload(),
		})
	}
	call := &messages.Call{Query: true, Question: &messages.Question{Question: &messages.Question_Together{Together: read}}}
	whole, err := s.run(ctx, &d, 1, func(int) (checked, *httpio.Problem) {
		return checked{caller: caller, method: s.cfg.Kinds.Together(), call: call}, nil
	})
	if err != nil {
		return nil, s.problemOf(&messages.Reply{Code: actors.CodeUnavailable, Message: "the read was canceled or timed out; retry"})
	}
	if p := s.failure(&whole[0]); p != nil {
		return nil, p
	}
	all := &messages.TogetherReplies{}
	if err := proto.Unmarshal(whole[0].reply.GetPayload(), all); err != nil {
		return nil, httpio.ProblemOf(err, s.cfg.Names)
	}
	for i, reply := range all.GetReplies() {
		results[i].reply, results[i].span = reply, whole[0].span
	}
	return results, nil
}

// checkQuery returns a problem if a valid call can't be part of a read of one moment. The master checks the methods
// of kinds that only other nodes serve.
func (s *Server) checkQuery(c checked) *httpio.Problem {
	switch call := c.call; {
	case call.GetDelete(), !c.method.Query && s.cfg.Kinds.Get(call.GetKind()) != nil:
		return httpio.Invalid("%s is a command; a read of one moment has only queries", c.method)
	case call.GetMaxLagMs() > 0 || call.GetMinIndex() > 0:
		return httpio.Invalid("a read of one moment can't be stale; leave out max_lag_ms and min_index")
	case call.GetTimeoutMs() > 0 || call.GetTrace() != nil:
		return httpio.Invalid("timeout_ms and traceparent apply to the whole read; set them in the request's headers")
	}
	return nil
}
