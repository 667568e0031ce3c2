package workflows

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// ServiceName is the full name of the service.
const ServiceName = "ringmaster.workflow.WorkflowService"

// compressMinBytes is the size below which compressing a reply costs more than it saves.
const compressMinBytes = 1024

// Service serves ringmaster.workflow.WorkflowService.
type Service struct {
	Registry *Registry
	Runs     *Runs
	Lists    *Lists
	Parser   calls.Parser
	Watches  *streams.Watches
	Callers  auth.Callers
}

// Endpoints returns the methods of the service.
func (s *Service) Endpoints(options []connect.HandlerOption) httpio.Endpoints {
	const path = "/" + ServiceName + "/"
	with := connect.WithHandlerOptions(connect.WithHandlerOptions(options...), connect.WithCompressMinBytes(compressMinBytes))
	return httpio.Endpoints{
		path + "StartRun":    httpio.RPC(connect.NewUnaryHandler(path+"StartRun", s.start, with)),
		path + "GetRun":      httpio.RPC(connect.NewUnaryHandler(path+"GetRun", s.get, with)),
		path + "SignalRun":   httpio.RPC(connect.NewUnaryHandler(path+"SignalRun", s.signal, with)),
		path + "CancelRun":   httpio.RPC(connect.NewUnaryHandler(path+"CancelRun", s.cancel, with)),
		path + "RetryRun":    httpio.RPC(connect.NewUnaryHandler(path+"RetryRun", s.retry, with)),
		path + "ForkRun":     httpio.RPC(connect.NewUnaryHandler(path+"ForkRun", s.fork, with)),
		path + "GetTimeline": httpio.RPC(connect.NewUnaryHandler(path+"GetTimeline", s.timeline, with)),
		path + "ListRuns":    httpio.RPC(connect.NewUnaryHandler(path+"ListRuns", s.list, with)),
		path + "FollowRun":   httpio.RPC(s.Watches.Streaming(connect.NewServerStreamHandler(path+"FollowRun", s.follow, with))),

		path + "FollowProgress": httpio.RPC(s.Watches.Streaming(connect.NewServerStreamHandler(path+"FollowProgress", s.progress, with))),
	}
}

// rpc is what a request for one run says, in any method of the service.
type rpc struct {
	run interface {
		GetKind() string
		GetId() string
	}
	method string
	// isSignal means that the client has named the method.
	isSignal bool
	// message is the method's request: as it is, or in an Any that may be nil.
	message        proto.Message
	wait           time.Duration
	idempotencyKey string
}

type infoResponse = connect.Response[runpb.Info]

func (s *Service) start(ctx context.Context, req *connect.Request[runpb.StartRunRequest]) (*infoResponse, error) {
	in := req.Msg
	return call(ctx, s, req.Header(),
		rpc{run: in, method: startName, message: in.GetInput(), wait: in.GetWait().AsDuration()}, &runpb.Info{})
}

func (s *Service) get(ctx context.Context, req *connect.Request[runpb.GetRunRequest]) (*infoResponse, error) {
	return call(ctx, s, req.Header(), rpc{run: req.Msg, method: statusName, wait: req.Msg.GetWait().AsDuration()}, &runpb.Info{})
}

func (s *Service) signal(ctx context.Context, req *connect.Request[runpb.SignalRunRequest]) (*infoResponse, error) {
	in := req.Msg
	return call(ctx, s, req.Header(), rpc{
		run: in, method: in.GetName(), isSignal: true, message: in.GetMessage(), idempotencyKey: in.GetIdempotencyKey(),
	}, &runpb.Info{})
}

func (s *Service) cancel(ctx context.Context, req *connect.Request[runpb.CancelRunRequest]) (*infoResponse, error) {
	in := req.Msg
	message := &runpb.CancelRequest{Reason: in.GetReason(), Force: in.GetForce()}
	return call(ctx, s, req.Header(), rpc{run: in, method: cancelName, message: message}, &runpb.Info{})
}

func (s *Service) retry(ctx context.Context, req *connect.Request[runpb.RetryRunRequest]) (*infoResponse, error) {
	in := req.Msg
	message := &runpb.RetryRequest{Step: in.GetStep(), Skip: in.GetSkip()}
	return call(ctx, s, req.Header(),
		rpc{run: in, method: retryName, message: message, idempotencyKey: in.GetIdempotencyKey()}, &runpb.Info{})
}

func (s *Service) timeline(ctx context.Context, req *connect.Request[runpb.GetTimelineRequest]) (*connect.Response[runpb.Timeline], error) {
	in := req.Msg
	message := &runpb.TimelineRequest{Offset: in.GetOffset(), Before: in.GetBefore(), Limit: in.GetLimit(), OmitInput: in.GetOmitInput()}
	return call(ctx, s, req.Header(), rpc{run: req.Msg, method: timelineName, message: message}, &runpb.Timeline{})
}

// call runs an RPC for one run, and decodes its reply into a message.
func call[T any, P interface {
	*T
	proto.Message
}](ctx context.Context, s *Service, header http.Header, in rpc, reply P) (*connect.Response[T], error) {
	q, err := s.prepare(ctx, header, in)
	if err != nil {
		return nil, err
	}
	response := connect.NewResponse[T](reply)
	if err := s.Runs.do(ctx, q, header, response.Header(), reply); err != nil {
		failure := rpcError(err)
		maps.Copy(failure.Meta(), response.Header())
		return nil, failure
	}
	return response, nil
}

// prepare is request for a unary RPC, whose headers apply to the call.
func (s *Service) prepare(ctx context.Context, header http.Header, in rpc) (*request, error) {
	q, err := s.request(ctx, in)
	if err != nil {
		return nil, err
	}
	if _, given := header[apitypes.HeaderOutcome]; given { // ignoring it would run the command
		return nil, invalid("only the services of behaviors accept the header %s; use %s.Outcome",
			apitypes.HeaderOutcome, calls.ActorServiceName)
	}
	if in.idempotencyKey != "" {
		header.Set(apitypes.HeaderIdempotencyKey, in.idempotencyKey)
	}
	if p := s.Parser.RPCHeaders(ctx, header, q.method, q.call); p != nil {
		return nil, invalid("%s", p.Message)
	}
	return q, nil
}

// request checks an RPC and its client's permissions. The guard cannot, because the run is in the message.
func (s *Service) request(ctx context.Context, in rpc) (*request, error) {
	wf, err := s.workflow(ctx, access.Call, actors.ActorID{Kind: in.run.GetKind(), Key: in.run.GetId()}, in.method)
	if err != nil {
		return nil, err
	}
	if u := wf.checkSignal(in.method); in.isSignal && u != nil {
		return nil, httpio.RPCError(httpio.NotFoundReply(u))
	}
	if in.wait < 0 {
		return nil, invalid("wait is below zero")
	}
	q, err := newRequest(wf, in.run.GetId(), wf.methods[in.method])
	if err == nil {
		q.call.Payload, err = payloadOf(q.method, in.message)
	}
	if err != nil {
		return nil, rpcError(err)
	}
	q.wait = in.wait
	return q, nil
}

// workflow returns a workflow, if the client has a permission for it.
func (s *Service) workflow(ctx context.Context, needs access.Permission, id actors.ActorID, method string) (*workflow, error) {
	if err := s.Callers.Permit(ctx, needs, id, method); err != nil {
		return nil, err
	}
	wf, u := s.Registry.find(id.Kind)
	switch {
	case u == nil:
		return wf, nil
	case s.Registry.isElsewhere(id.Kind):
		return nil, httpio.RPCError(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: u.Message})
	}
	return nil, httpio.RPCError(httpio.NotFoundReply(u))
}

// payloadOf encodes the message of an rpc. Equal messages have equal payloads in all protocols.
func payloadOf(m *dispatch.Method, message proto.Message) ([]byte, error) {
	packed, isPacked := message.(*anypb.Any)
	if !isPacked {
		return proto.Marshal(message)
	}
	want := m.Request.Descriptor()
	if packed.MessageName() != want.FullName() && (packed != nil || want.Fields().Len() > 0) {
		return nil, &actors.Error{Code: actors.CodeInvalid, Message: fmt.Sprintf(
			"%s takes a %s, but the request has %.100s", m, want.FullName(), cmp.Or(packed.GetTypeUrl(), "no message"))}
	}
	_, payload, err := m.DecodeBinary(packed.GetValue())
	return payload, err
}

func (s *Service) follow(
	ctx context.Context, req *connect.Request[runpb.FollowRunRequest], stream *connect.ServerStream[runpb.Info],
) error {
	q, err := s.request(ctx, rpc{run: req.Msg, method: statusName})
	if err != nil {
		return err
	}
	sub, failure := s.Runs.Subscribers.Open(ctx, q.method, q.call)
	if failure != nil {
		return rpcError(failure)
	}
	defer sub.Close()
	v, failure := sub.First(ctx, s.Parser.Timeouts.Default)
	for ; v != nil; v, failure = sub.Next(ctx) {
		info := &runpb.Info{}
		if err := decode(v.Reply, info); err != nil {
			return rpcError(err)
		}
		if err := stream.Send(info); err != nil || info.GetEnded() {
			return err
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return rpcError(failure)
}

func (s *Service) list(
	ctx context.Context, req *connect.Request[runpb.ListRunsRequest],
) (*connect.Response[runpb.ListRunsResponse], error) {
	in := req.Msg
	if _, err := s.workflow(ctx, access.View, actors.ActorID{Kind: in.GetKind()}, ""); err != nil {
		return nil, err
	}
	q := runlist.Query{
		Kind: in.GetKind(), Statuses: in.GetStatuses(), Since: timeOf(in.GetSince()), Before: timeOf(in.GetBefore()), After: in.GetAfter(),
		Attributes: in.GetAttributes(),
	}
	page, err := s.Lists.page(ctx, q, int(cmp.Or(in.GetLimit(), httpio.PageSizeDefault)), s.Parser.Timeouts.OfContext(ctx))
	if err != nil {
		return nil, rpcError(err)
	}
	return connect.NewResponse(page), nil
}

func timeOf(t *timestamppb.Timestamp) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.AsTime()
}

func rpcError(err error) *connect.Error { return httpio.RPCError(actors.ToReply(err)) }

func invalid(format string, args ...any) error {
	return httpio.RPCError(httpio.InvalidReply(fmt.Sprintf(format, args...)))
}
