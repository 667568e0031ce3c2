package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// rpcKind returns a kind. It fails if the caller lacks a permission for the kind, or if the
// kind does not exist. Calls also have a method.
func (s *Server) rpcKind(ctx context.Context, needs access.Permission, name, method string) (*kind, error) {
	if err := s.permit(ctx, needs, name, method); err != nil {
		return nil, err
	}
	if k := s.methods.kinds[name]; k != nil {
		return k, nil
	}
	return nil, rpcError(&messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: s.unknownKind(name).message})
}

// rpcActor returns the kind of an actor, like rpcKind, after checking its key.
func (s *Server) rpcActor(ctx context.Context, needs access.Permission, kindName, key, method string) (*kind, error) {
	k, err := s.rpcKind(ctx, needs, kindName, method)
	if err == nil {
		if wrong := actors.ValidateKey(key); wrong != nil {
			err = rpcError(actors.ToReply(wrong))
		}
	}
	return k, err
}

// rpcDelete serves ringmaster.ActorService.Delete.
func (s *Server) rpcDelete(ctx context.Context, req *connect.Request[messages.DeleteRequest]) (*connect.Response[messages.DeleteResponse], error) {
	in := req.Msg
	k, err := s.rpcActor(ctx, access.Call, in.GetKind(), in.GetKey(), deletionName)
	if err != nil {
		return nil, err
	}
	call := &messages.Call{Kind: in.GetKind(), Key: in.GetKey(), Delete: true, TimeoutMs: s.timeoutMillis(s.rpcTimeout(ctx))}
	if err := s.setRequestID(call, in); err != nil {
		return nil, err
	}
	call.Trace = s.traceOf(req.Header())
	reply := s.call(ctx, k.deletion, call)
	if reply.GetCode() != messages.Code_CODE_OK {
		return nil, s.tracedError(call, rpcError(reply))
	}
	return connect.NewResponse(&messages.DeleteResponse{
		Partition: reply.GetPartition(), Term: reply.GetTerm(), Index: reply.GetIndex(),
		Node: s.nodeName(reply.GetMasterNode()), Replayed: reply.GetReplayed(),
	}), nil
}

// rpcRead serves ringmaster.ActorService.Read.
func (s *Server) rpcRead(ctx context.Context, req *connect.Request[messages.ReadRequest]) (*connect.Response[messages.ReadResponse], error) {
	in := req.Msg
	k, err := s.rpcActor(ctx, access.ReadState, in.GetKind(), in.GetKey(), "")
	if err != nil {
		return nil, err
	}
	id := actors.ActorID{Kind: in.GetKind(), Key: in.GetKey()}
	state, reply, err := s.directory.Actor(ctx, id, directory.Freshness{MaxLagMillis: in.GetMaxLagMs(), MinIndex: in.GetMinIndex()}, s.rpcTimeout(ctx))
	if err != nil {
		return nil, rpcError(actors.ToReply(err))
	}
	return connect.NewResponse(&messages.ReadResponse{
		Actor: state, StateType: string(k.behavior.State().Descriptor().FullName()), Partition: reply.GetPartition(),
		Index: reply.GetIndex(), Node: s.nodeName(reply.GetMasterNode()), LagMs: reply.GetLagMs(),
	}), nil
}

// rpcList serves ringmaster.ActorService.List.
func (s *Server) rpcList(ctx context.Context, req *connect.Request[messages.ListRequest]) (*connect.Response[messages.ListResponse], error) {
	in := req.Msg
	if _, err := s.rpcKind(ctx, access.View, in.GetKind(), ""); err != nil {
		return nil, err
	}
	limit, err := rpcPageSize(in.GetLimit())
	if err != nil {
		return nil, err
	}
	ask := &messages.ListActors{Kind: in.GetKind(), Prefix: in.GetPrefix(), After: in.GetAfter(), Limit: limit, Count: in.GetCount()}
	list, err := s.directory.List(ctx, ask, directory.Freshness{MaxLagMillis: in.GetMaxLagMs()}, s.rpcTimeout(ctx))
	if err != nil {
		return nil, rpcError(actors.ToReply(err))
	}
	return connect.NewResponse(&messages.ListResponse{Actors: list.Actors, Next: list.Next, Count: list.Count, LagMs: list.LagMillis}), nil
}

// rpcPageSize checks the limit of a request and applies the default.
func rpcPageSize(limit uint32) (uint32, error) {
	if limit > directory.ListLimitMax {
		return 0, rpcError(invalidReply(fmt.Sprintf("limit %d: at most %d actors make a page", limit, directory.ListLimitMax)))
	}
	return cmp.Or(limit, listDefault), nil
}

// rpcOutcome serves ringmaster.ActorService.Outcome.
func (s *Server) rpcOutcome(ctx context.Context, req *connect.Request[messages.OutcomeRequest]) (*connect.Response[messages.OutcomeResponse], error) {
	in := req.Msg
	if _, err := s.rpcActor(ctx, access.Call, in.GetKind(), in.GetKey(), ""); err != nil {
		return nil, err
	}
	call, err := s.callOf(in)
	if err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	age := time.Duration(min(in.GetAgeMs(), ageMaxMillis)) * time.Millisecond
	outcome, reply, err := s.resolve(ctx, call, age, s.rpcTimeout(ctx))
	if err != nil {
		return nil, rpcError(actors.ToReply(err))
	}
	return connect.NewResponse(&messages.OutcomeResponse{
		State: outcome.GetState(), Payload: outcome.GetReply(), ReplyDropped: outcome.GetReplyDropped(),
		Rejection: outcome.GetRejection(), Partition: reply.GetPartition(), Index: outcome.GetIndex(), Method: outcome.GetMethod(),
	}), nil
}

// ageMaxMillis is older than anything: a hundred years.
const ageMaxMillis = 100 * 365 * 24 * 3600 * 1000

// callOf identifies the call whose outcome the caller wants.
func (s *Server) callOf(in *messages.OutcomeRequest) (*messages.Call, error) {
	call := &messages.Call{Kind: in.GetKind(), Key: in.GetKey()}
	switch key, session := in.GetIdempotencyKey(), in.GetSession(); {
	case key != "" && len(session) > 0:
		return nil, errors.New("idempotency_key and session both name the request; give one of them")
	case len(session) > 0:
		call.Request = &messages.RequestID{Client: session, Sequence: in.GetSequence()}
		return call, checkRequestID(call.GetRequest(), false)
	default:
		if p := s.setIdempotencyKey(call, key); p != nil {
			return nil, errors.New(p.Message)
		}
		return call, nil
	}
}

// rpcWatch serves ringmaster.ActorService.Watch.
func (s *Server) rpcWatch(ctx context.Context, req *connect.Request[messages.WatchRequest], stream *connect.ServerStream[messages.WatchResponse]) error {
	in := req.Msg
	_, err := s.rpcKind(ctx, access.ReadState, in.GetKind(), "")
	if err == nil && in.GetKey() != "" {
		_, err = s.rpcActor(ctx, access.ReadState, in.GetKind(), in.GetKey(), "")
	}
	if err != nil {
		return err
	}
	ctx, release, p := s.beginWatch(ctx)
	if p != nil {
		return connect.NewError(connect.CodeResourceExhausted, errors.New(p.Message))
	}
	defer release()
	out, _ := ctx.Value(streamKey{}).(*streamWriter) // see streaming
	err = s.directory.Watch(ctx, s.watchingOf(in.GetKind(), in.GetKey(), actors.Position(in.GetFrom())), func(i *directory.WatchItem) error {
		if i.Note != "" {
			return nil // notes are for humans
		}
		out.beginEncoding()
		defer out.endEncoding()
		return stream.Send(&messages.WatchResponse{Position: string(i.Position), Event: i.Event, Gap: i.Gap})
	})
	var wrong *actors.Error
	switch {
	case errors.Is(context.Cause(ctx), errShutdown):
		return rpcError(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: errShutdown.Error() + "; continue the watch at another node"})
	case errors.As(err, &wrong):
		return rpcError(actors.ToReply(wrong))
	}
	return err // the stream ended
}
