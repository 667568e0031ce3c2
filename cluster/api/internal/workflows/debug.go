package workflows

import (
	"cmp"
	"context"
	"encoding/base64"
	"net/http"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// serveJournal answers GET /v1/workflows/{kind}/{id}/journal. The parameter page is an encoded JournalRequest.
func (h *HTTP) serveJournal(w http.ResponseWriter, r *http.Request, q *request) *httpio.Problem {
	values, p := httpio.ParseQuery(r, "page")
	if p != nil {
		return p
	}
	var err error
	q.call.Payload, err = base64.RawURLEncoding.DecodeString(values.Get("page"))
	if err != nil || proto.Unmarshal(q.call.GetPayload(), &runpb.JournalRequest{}) != nil {
		return httpio.Invalid("page=%.20q is not an encoded JournalRequest; use 'ringmaster workflow save'", values.Get("page"))
	}
	return h.answer(w, r, q, &runpb.JournalPage{})
}

// serveFork answers POST /v1/workflows/{kind}/{id}/fork.
func (h *HTTP) serveFork(w http.ResponseWriter, r *http.Request, q *request) *httpio.Problem {
	if _, p := httpio.ParseQuery(r); p != nil {
		return p
	}
	if p := h.readPayload(w, r, q); p != nil {
		return p
	}
	if p := h.Parser.CallHeaders(r.Header, q.method, q.call); p != nil {
		return p
	}
	info, err := h.Runs.fork(r.Context(), q, r.Header)
	if err != nil {
		return httpio.ProblemOf(err, h.Names)
	}
	body, err := jsonOf(info)
	if err != nil {
		return noJSON(err)
	}
	httpio.WriteBody(w, http.StatusOK, "application/json", append(body, '\n'))
	return nil
}

func (s *Service) fork(ctx context.Context, req *connect.Request[runpb.ForkRunRequest]) (*infoResponse, error) {
	message := &runpb.ForkRequest{
		NewId: req.Msg.GetNewId(), Step: req.Msg.GetStep(), RepeatItems: req.Msg.GetRepeatItems(), DryRun: req.Msg.GetDryRun(),
		AcceptNewId: req.Msg.GetAcceptNewId(),
	}
	q, err := s.prepare(ctx, req.Header(), rpc{run: req.Msg, method: rundebug.PlanForkName, message: message})
	if err != nil {
		return nil, err
	}
	info, err := s.Runs.fork(ctx, q, req.Header())
	if err != nil {
		return nil, rpcError(err)
	}
	return connect.NewResponse(info), nil
}

// fork runs a request whose payload is a ForkRequest, and returns the status of the new run.
func (rs *Runs) fork(ctx context.Context, q *request, header http.Header) (*runpb.Info, error) {
	message := &runpb.ForkRequest{}
	if err := proto.Unmarshal(q.call.GetPayload(), message); err != nil {
		return nil, err
	}
	c := rs.Callers.Of(ctx)
	q.needs = cmp.Or(c.Needs, access.Call)
	q.call.Trace = rs.Dispatcher.TraceOf(header)
	info, err := rundebug.Fork(ctx, forkClient{rs, q}, actors.ActorID{Kind: q.call.GetKind(), Key: q.call.GetKey()}, message)
	if err == nil && q.needs == access.Operate && !c.Has(access.ReadState) {
		origin := info.GetForkedFrom() // it has only names from the request, and counts
		redactAsInList(info)
		info.ForkedFrom = origin
	}
	return info, err
}

// forkClient makes the calls of a fork, with the permissions and the timeout of its request. They need no idempotency key.
type forkClient struct {
	runs    *Runs
	request *request
}

// Invoke implements actors.Client.
func (c forkClient) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	q := c.request
	reply := c.runs.Dispatcher.CallNeeding(ctx, q.needs, q.workflow.methods[inv.Method], &messages.Call{
		Kind: inv.Actor.Kind, Key: inv.Actor.Key, Method: inv.Method, Query: inv.Query, Payload: inv.Payload,
		TimeoutMs: q.call.GetTimeoutMs(), Trace: q.call.GetTrace(),
	})
	return reply.GetPayload(), actors.FromReply(reply)
}
