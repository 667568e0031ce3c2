package calls

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// ActorServiceName is the full name of the service.
const ActorServiceName = "ringmaster.ActorService"

// ActorService serves the service that reaches actors of any kind, with payloads in binary form.
type ActorService struct {
	Kinds       *dispatch.Kinds
	Dispatcher  *dispatch.Dispatcher
	Reader      *directory.Reader
	Questions   *dispatch.Questions
	Watches     *streams.Watches
	Callers     auth.Callers
	Names       *httpio.Names
	Parser      Parser
	Outcomes    *Outcomes
	Subscribers *Subscribers
	// Heartbeat is the interval of a live query's keepalives.
	Heartbeat time.Duration
	// BodyBytes limits the payload of a call.
	BodyBytes int
	// Unary must agree with the options of Endpoints.
	Unary httpio.UnaryOptions
}

// Endpoints returns the methods of the service.
func (s *ActorService) Endpoints(options []connect.HandlerOption) httpio.Endpoints {
	const path = "/" + ActorServiceName + "/"
	// Each subscriber would compress the same reply again.
	live := connect.NewServerStreamHandler(path+"Live", s.live,
		connect.WithHandlerOptions(options...), connect.WithCompressMinBytes(math.MaxInt))
	invoke := connect.NewUnaryHandler(path+"Invoke", s.invoke, options...)
	return httpio.Endpoints{
		path + "Live":    httpio.RPC(s.Watches.Streaming(live)),
		path + "Invoke":  httpio.RPC(httpio.UnaryHandler(s.invokeBinary, invoke, s.Unary)),
		path + "Delete":  httpio.RPC(connect.NewUnaryHandler(path+"Delete", s.delete, options...)),
		path + "Read":    httpio.RPC(connect.NewUnaryHandler(path+"Read", s.read, options...)),
		path + "List":    httpio.RPC(connect.NewUnaryHandler(path+"List", s.list, options...)),
		path + "Find":    httpio.RPC(connect.NewUnaryHandler(path+"Find", s.find, options...)),
		path + "Search":  httpio.RPC(connect.NewUnaryHandler(path+"Search", s.search, options...)),
		path + "Page":    httpio.RPC(connect.NewUnaryHandler(path+"Page", s.page, options...)),
		path + "Outcome": httpio.RPC(connect.NewUnaryHandler(path+"Outcome", s.outcome, options...)),
		path + "Watch":   httpio.RPC(s.Watches.Streaming(connect.NewServerStreamHandler(path+"Watch", s.watch, options...))),
	}
}

// invoke serves ringmaster.ActorService.Invoke.
func (s *ActorService) invoke(
	ctx context.Context, req *connect.Request[messages.InvokeRequest],
) (*connect.Response[messages.InvokeResponse], error) {
	response := connect.NewResponse(&messages.InvokeResponse{})
	if err := s.call(ctx, req.Msg, response.Msg, req.Header(), response.Header()); err != nil {
		return nil, err
	}
	return response, nil
}

// invokeBinary is invoke as a [httpio.UnaryFunc].
func (s *ActorService) invokeBinary(ctx context.Context, request []byte, header, responseHeader http.Header) ([]byte, error) {
	in, out := &messages.InvokeRequest{}, &messages.InvokeResponse{}
	if err := proto.Unmarshal(request, in); err != nil {
		return nil, httpio.RPCError(httpio.InvalidReply(fmt.Sprintf("unmarshal message: unmarshal into %T: %v", in, err)))
	}
	if err := s.call(ctx, in, out, header, responseHeader); err != nil {
		return nil, err
	}
	return proto.Marshal(out)
}

// call runs the call of Invoke, and fills in its response.
func (s *ActorService) call(
	ctx context.Context, in *messages.InvokeRequest, out *messages.InvokeResponse, header, responseHeader http.Header,
) error {
	m, err := s.method(ctx, actors.ActorID{Kind: in.GetKind(), Key: in.GetKey()}, in.GetMethod(), in.GetMaxLagMs() > 0)
	if err != nil {
		return err
	}
	call := &messages.Call{
		Kind: in.GetKind(), Key: in.GetKey(), Method: in.GetMethod(), Payload: in.GetPayload(),
		Query: m.Query, TimeoutMs: s.Parser.Timeouts.Millis(s.timeout(ctx)), MaxLagMs: in.GetMaxLagMs(), MinIndex: in.GetMinIndex(),
	}
	if len(call.GetPayload()) > s.BodyBytes {
		return httpio.RPCError(httpio.InvalidReply(httpio.TooLarge(s.BodyBytes).Message))
	}
	if call.GetMaxLagMs() > 0 && !m.Query {
		return httpio.RPCError(httpio.InvalidReply(m.String() + " is a command; only queries accept stale reads"))
	}
	if err := s.Parser.setRequestID(call, in); err != nil {
		return err
	}
	call.Trace = s.Dispatcher.TraceOf(header)
	reply := s.Dispatcher.Call(ctx, m, call)
	if reply.GetCode() != messages.Code_CODE_OK {
		return s.tracedError(call, reply)
	}
	*out = messages.InvokeResponse{
		Payload: reply.GetPayload(), Partition: reply.GetPartition(), Term: reply.GetTerm(), Index: reply.GetIndex(),
		Node: s.Names.Of(reply.GetMasterNode()), Replayed: reply.GetReplayed(),
		LagMs: reply.GetLagMs(), Version: reply.GetVersion(),
	}
	s.Dispatcher.ReportTrace(call, responseHeader)
	return nil
}

// delete serves ringmaster.ActorService.Delete.
func (s *ActorService) delete(
	ctx context.Context, req *connect.Request[messages.DeleteRequest],
) (*connect.Response[messages.DeleteResponse], error) {
	in := req.Msg
	k, err := s.actor(ctx, access.Call, in.GetKind(), in.GetKey(), dispatch.DeletionName)
	if err != nil {
		return nil, err
	}
	call := &messages.Call{Kind: in.GetKind(), Key: in.GetKey(), Delete: true, TimeoutMs: s.Parser.Timeouts.Millis(s.timeout(ctx))}
	if err := s.Parser.setRequestID(call, in); err != nil {
		return nil, err
	}
	call.Trace = s.Dispatcher.TraceOf(req.Header())
	caller := s.Callers.Of(ctx)
	record := s.Dispatcher.Audit.Begin(caller.Address, caller.Identity, call)
	reply := s.Dispatcher.Call(ctx, k.Deletion, call)
	if record != nil {
		record(reply)
	}
	if reply.GetCode() != messages.Code_CODE_OK {
		return nil, s.tracedError(call, reply)
	}
	return connect.NewResponse(&messages.DeleteResponse{
		Partition: reply.GetPartition(), Term: reply.GetTerm(), Index: reply.GetIndex(),
		Node: s.Names.Of(reply.GetMasterNode()), Replayed: reply.GetReplayed(),
	}), nil
}

// read serves ringmaster.ActorService.Read.
func (s *ActorService) read(
	ctx context.Context, req *connect.Request[messages.ReadRequest],
) (*connect.Response[messages.ReadResponse], error) {
	in := req.Msg
	k, err := s.actor(ctx, access.ReadState, in.GetKind(), in.GetKey(), "")
	if err != nil {
		return nil, err
	}
	id := actors.ActorID{Kind: in.GetKind(), Key: in.GetKey()}
	state, reply, err := s.Reader.Actor(ctx, id,
		directory.Freshness{MaxLagMillis: in.GetMaxLagMs(), MinIndex: in.GetMinIndex()}, s.timeout(ctx))
	if err != nil {
		return nil, httpio.RPCError(actors.ToReply(err))
	}
	return connect.NewResponse(&messages.ReadResponse{
		Actor: state, StateType: string(k.Behavior.State().Descriptor().FullName()), Partition: reply.GetPartition(),
		Index: reply.GetIndex(), Node: s.Names.Of(reply.GetMasterNode()), LagMs: reply.GetLagMs(),
	}), nil
}

// list serves ringmaster.ActorService.List.
func (s *ActorService) list(
	ctx context.Context, req *connect.Request[messages.ListRequest],
) (*connect.Response[messages.ListResponse], error) {
	in := req.Msg
	if _, err := s.kind(ctx, access.View, actors.ActorID{Kind: in.GetKind()}, ""); err != nil {
		return nil, err
	}
	limit, err := pageSize(in.GetLimit())
	if err != nil {
		return nil, err
	}
	ask := &messages.ListActors{Kind: in.GetKind(), Prefix: in.GetPrefix(), After: in.GetAfter(), Limit: limit, Count: in.GetCount()}
	list, err := s.Questions.List(ctx, in.GetKind(), s.timeout(ctx), func(left time.Duration) (*directory.Listing, error) {
		return s.Reader.List(ctx, ask, directory.Freshness{MaxLagMillis: in.GetMaxLagMs()}, left)
	})
	if err != nil {
		return nil, httpio.RPCError(actors.ToReply(err))
	}
	return connect.NewResponse(&messages.ListResponse{Actors: list.Actors, Next: list.Next, Count: list.Count, LagMs: list.LagMillis}), nil
}

// find serves ringmaster.ActorService.Find.
func (s *ActorService) find(
	ctx context.Context, req *connect.Request[messages.FindRequest],
) (*connect.Response[messages.FindResponse], error) {
	in := req.Msg
	if _, err := s.kind(ctx, access.ReadState, actors.ActorID{Kind: in.GetKind()}, ""); err != nil {
		return nil, err
	}
	limit, err := pageSize(in.GetLimit())
	if err != nil {
		return nil, err
	}
	q := actors.ListQuery{
		Kind: in.GetKind(), Where: in.GetWhere(), After: in.GetAfter(),
		Limit: int(limit), MaxLag: time.Duration(in.GetMaxLagMs()) * time.Millisecond,
	}
	list, err := s.Questions.List(ctx, in.GetKind(), s.timeout(ctx), func(left time.Duration) (*directory.Listing, error) {
		return s.Reader.Find(ctx, q, in.GetCount(), left)
	})
	if err != nil {
		return nil, httpio.RPCError(actors.ToReply(err))
	}
	return connect.NewResponse(&messages.FindResponse{
		Actors: list.Actors, Next: list.Next, Count: list.Count, Index: list.Index, MaxAgeMs: uint32(list.MaxAge.Milliseconds()),
	}), nil
}

// search serves ringmaster.ActorService.Search.
func (s *ActorService) search(
	ctx context.Context, req *connect.Request[messages.SearchRequest],
) (*connect.Response[messages.SearchResponse], error) {
	in := req.Msg
	page, err := s.page(ctx, connect.NewRequest(&messages.PageRequest{
		Kind: in.GetKind(), Prefix: in.GetPrefix(), Where: in.GetWhere(), After: in.GetAfter(), Limit: in.GetLimit(),
		Descending: in.GetDescending(), States: in.GetStates(), Count: in.GetCount(), MaxLagMs: in.GetMaxLagMs(),
	}))
	if err != nil {
		return nil, err
	}
	out := page.Msg
	return connect.NewResponse(&messages.SearchResponse{
		Actors: out.GetActors(), Next: out.GetNext(), Count: out.GetCount(), Index: out.GetIndex(), MaxAgeMs: out.GetMaxAgeMs(),
		StateType: out.GetStateType(),
	}), nil
}

// page serves ringmaster.ActorService.Page.
func (s *ActorService) page(
	ctx context.Context, req *connect.Request[messages.PageRequest],
) (*connect.Response[messages.PageResponse], error) {
	in := req.Msg
	k, err := s.kind(ctx, access.ReadState, actors.ActorID{Kind: in.GetKind()}, "")
	if err != nil {
		return nil, err
	}
	limit, err := pageSize(in.GetLimit())
	if err != nil {
		return nil, err
	}
	q := actors.ListQuery{
		Kind: in.GetKind(), Prefix: in.GetPrefix(), Where: in.GetWhere(), After: in.GetAfter(), Limit: int(limit),
		Descending: in.GetDescending(), States: in.GetStates(), CountOnly: in.GetCount(),
		OrderBy: in.GetOrderBy(), First: in.GetFirst(), Last: in.GetLast(), Offset: int(in.GetOffset()), WithTotal: in.GetTotal(),
	}
	list, err := s.Questions.List(ctx, in.GetKind(), s.timeout(ctx), func(left time.Duration) (*directory.Listing, error) {
		return s.Reader.Page(ctx, q, directory.Freshness{MaxLagMillis: in.GetMaxLagMs()}, left)
	})
	if err != nil {
		return nil, httpio.RPCError(actors.ToReply(err))
	}
	out := &messages.PageResponse{
		Actors: list.Actors, Next: list.Next, Count: list.Total, Index: list.Index, MaxAgeMs: uint32(list.MaxAge.Milliseconds()),
	}
	if q.States {
		out.StateType = string(k.Behavior.State().Descriptor().FullName())
	}
	return connect.NewResponse(out), nil
}

// pageSize checks the limit of a request and applies the default.
func pageSize(limit uint32) (uint32, error) {
	if limit > directory.ListLimitMax {
		return 0, httpio.RPCError(httpio.InvalidReply(fmt.Sprintf("limit %d: a page has at most %d actors", limit, directory.ListLimitMax)))
	}
	return cmp.Or(limit, httpio.PageSizeDefault), nil
}

// ageMaxMillis caps an age at a hundred years, so that it fits a time.Duration.
const ageMaxMillis = 100 * 365 * 24 * 3600 * 1000

// outcome serves ringmaster.ActorService.Outcome.
func (s *ActorService) outcome(
	ctx context.Context, req *connect.Request[messages.OutcomeRequest],
) (*connect.Response[messages.OutcomeResponse], error) {
	in := req.Msg
	if _, err := s.actor(ctx, access.Call, in.GetKind(), in.GetKey(), ""); err != nil {
		return nil, err
	}
	call, err := s.Parser.outcomeCall(in)
	if err != nil {
		return nil, httpio.RPCError(httpio.InvalidReply(err.Error()))
	}
	age := time.Duration(min(in.GetAgeMs(), ageMaxMillis)) * time.Millisecond
	outcome, reply, err := s.Outcomes.resolve(ctx, call, age, s.timeout(ctx))
	if err != nil {
		return nil, httpio.RPCError(actors.ToReply(err))
	}
	return connect.NewResponse(&messages.OutcomeResponse{
		State: outcome.GetState(), Payload: outcome.GetReply(), ReplyDropped: outcome.GetReplyDropped(),
		Rejection: outcome.GetRejection(), Partition: reply.GetPartition(), Index: outcome.GetIndex(), Method: outcome.GetMethod(),
	}), nil
}

// watch serves ringmaster.ActorService.Watch.
func (s *ActorService) watch(
	ctx context.Context, req *connect.Request[messages.WatchRequest], stream *connect.ServerStream[messages.WatchResponse],
) error {
	in := req.Msg
	var err error
	if in.GetKey() == "" {
		_, err = s.kind(ctx, access.ReadState, actors.ActorID{Kind: in.GetKind()}, "")
	} else {
		_, err = s.actor(ctx, access.ReadState, in.GetKind(), in.GetKey(), "")
	}
	if err != nil {
		return err
	}
	ctx, release, p := s.Watches.Begin(ctx)
	if p != nil {
		return httpio.RPCError(httpio.OverloadedReply(p))
	}
	defer release()
	out := streams.WriterOf(ctx)
	err = s.Reader.Watch(ctx,
		s.Watches.Request(in.GetKind(), in.GetKey(), actors.Position(in.GetFrom())), func(i *directory.WatchItem) error {
			if i.Note != "" {
				return nil // the message has no field for notes
			}
			out.BeginEncoding()
			defer out.EndEncoding()
			return stream.Send(&messages.WatchResponse{Position: string(i.Position), Event: i.Event, Gap: i.Gap})
		})
	var failure *actors.Error
	switch ended := auth.Ended(ctx); {
	case ended != nil:
		return httpio.RPCError(actors.ToReply(ended))
	case errors.Is(context.Cause(ctx), streams.ErrShutdown):
		return httpio.RPCError(&messages.Reply{
			Code: messages.Code_CODE_UNAVAILABLE, Message: streams.ErrShutdown.Error() + "; continue the watch at another node",
		})
	case errors.As(err, &failure):
		return httpio.RPCError(actors.ToReply(failure))
	}
	return err // the stream ended
}

// kind returns a kind. It fails if the caller lacks a permission for the actor, or without a key
// for the whole kind, or if the kind does not exist. Calls also have a method.
func (s *ActorService) kind(ctx context.Context, needs access.Permission, id actors.ActorID, method string) (*dispatch.Kind, error) {
	if err := s.Callers.Permit(ctx, needs, id, method); err != nil {
		return nil, err
	}
	if k := s.Kinds.Get(id.Kind); k != nil {
		return k, nil
	}
	return nil, httpio.RPCError(httpio.NotFoundReply(s.Kinds.Unknown(id.Kind)))
}

// actor returns the kind of an actor, as kind does, after checking its key.
func (s *ActorService) actor(
	ctx context.Context, needs access.Permission, kindName, key, method string,
) (*dispatch.Kind, error) {
	k, err := s.kind(ctx, needs, actors.ActorID{Kind: kindName, Key: key}, method)
	if err == nil {
		if invalid := actors.ValidateKey(key); invalid != nil {
			err = httpio.RPCError(actors.ToReply(invalid))
		}
	}
	return k, err
}

func (s *ActorService) timeout(ctx context.Context) time.Duration {
	return s.Parser.Timeouts.OfContext(ctx)
}

// tracedError returns the error of a failed call, with its span.
func (s *ActorService) tracedError(c *messages.Call, reply *messages.Reply) error {
	e := httpio.RPCError(reply)
	s.Dispatcher.ReportTrace(c, e.Meta())
	return e
}

// method checks the client's right to call a method of an actor, and that the method and the key are valid.
func (s *ActorService) method(ctx context.Context, id actors.ActorID, name string, query bool) (*dispatch.Method, error) {
	if err := s.Callers.Permit(ctx, access.Call, id, name); err != nil {
		return nil, err
	}
	m, u := s.Kinds.Callable(id.Kind, name, query)
	if u != nil {
		return nil, httpio.RPCError(httpio.NotFoundReply(u))
	}
	if err := actors.ValidateKey(id.Key); err != nil {
		return nil, httpio.RPCError(actors.ToReply(err))
	}
	return m, nil
}
