package calls

import (
	"context"
	"net/http"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/service"
	"github.com/ringmaster/ringmaster/messages"
)

// live serves ringmaster.ActorService.Live.
func (s *ActorService) live(
	ctx context.Context, req *connect.Request[messages.LiveRequest], stream *connect.ServerStream[messages.LiveResponse],
) error {
	in := req.Msg
	m, invalid := s.method(ctx, actors.ActorID{Kind: in.GetKind(), Key: in.GetKey()}, in.GetMethod(), true)
	if invalid != nil {
		return invalid
	}
	sub, err := s.Subscribers.Open(ctx, m, &messages.Call{
		Kind: in.GetKind(), Key: in.GetKey(), Method: in.GetMethod(), Payload: in.GetPayload(),
	})
	if err != nil {
		return httpio.RPCError(actors.ToReply(err))
	}
	defer sub.Close()
	v, err := sub.First(ctx, s.Parser.Timeouts.Default)
	for err == nil && ctx.Err() == nil {
		out := &messages.LiveResponse{KeepAlive: true}
		if v != nil {
			out = &messages.LiveResponse{
				Payload: v.Reply.GetPayload(), Rejection: v.Reply.GetRejection(), Partition: v.Reply.GetPartition(), Index: v.Index,
			}
		}
		if err := stream.Send(out); err != nil {
			return err
		}
		if in.GetKeepAlive() {
			v, err = sub.within(ctx, s.Heartbeat)
		} else {
			v, err = sub.Next(ctx)
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return httpio.RPCError(actors.ToReply(err))
}

// liveHandler serves the streaming method of a service that runs a live query.
func (s *Services) liveHandler(e *service.Endpoint, m *dispatch.Method, options []connect.HandlerOption) http.Handler {
	return s.Watches.Streaming(e.StreamHandler(func(ctx context.Context, r *service.Request, json bool, send func([]byte) error) error {
		return s.streamLive(ctx, m, r, json, send)
	}, options...))
}

// streamLive sends the replies of a query. A rejection ends the stream, whose messages cannot carry it.
func (s *Services) streamLive(ctx context.Context, m *dispatch.Method, r *service.Request, json bool, send func([]byte) error) error {
	if err := s.Subscribers.Callers.Permit(ctx, access.Call, actors.ActorID{Kind: m.Kind, Key: r.Key}, m.Name); err != nil {
		return err
	}
	sub, failure := s.Subscribers.Open(ctx, m, &messages.Call{Kind: m.Kind, Key: r.Key, Method: m.Name, Payload: r.Payload})
	if failure != nil {
		return failure
	}
	defer sub.Close()
	v, failure := sub.First(ctx, s.Parser.Timeouts.Default)
	for ; v != nil; v, failure = sub.Next(ctx) {
		reply := v.Reply.GetPayload()
		err := actors.FromReply(v.Reply)
		if err == nil && json {
			reply, err = ValueJSON(m, v)
		}
		if err == nil {
			err = send(reply)
		}
		if err != nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return failure
}

// withoutUntil rejects the parameter until, which services would otherwise ignore.
func withoutUntil(m *dispatch.Method, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !waits(r) {
			h.ServeHTTP(w, r)
			return
		}
		_ = connect.NewErrorWriter().Write(w, r, httpio.RPCError(httpio.InvalidReply( // fails only if the client is gone
			"services do not take the parameter until; use POST "+httpio.ActorsPath+m.Kind+"/{key}/"+m.Name)))
	})
}
