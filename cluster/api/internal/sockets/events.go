package sockets

import (
	"cmp"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// These limit the request for events.
const eventTypesMax, positionBytesMax = 64, 128

// eventStream is a subscription to some types of an actor's events.
type eventStream struct {
	socket *socket
	id     uint64
	actor  actors.ActorID
	kind   *dispatch.Kind
	types  []string

	// These belong to eventFeeds. feed is nil while the client catches up with its messages. sent is the client's position.
	feed    *eventFeed
	sent    actors.Position
	stopped bool
}

func (sk *socket) openEvents(in *apitypes.SocketRequest) (subscription, *httpio.Problem) {
	s := &eventStream{socket: sk, id: in.ID, actor: actors.ActorID{Kind: in.Kind, Key: in.Key}, types: in.Types}
	var p *httpio.Problem
	s.kind, p = sk.kindOf(s.actor)
	switch {
	case p != nil:
	case len(s.types) == 0 || len(s.types) > eventTypesMax:
		p = httpio.Invalid("types must name 1 to %d types of events, such as chat.Said", eventTypesMax)
	case len(in.From) > positionBytesMax:
		p = httpio.Invalid("from has %d bytes; use start, now, or the position of an event", len(in.From))
	default:
		p = s.recheck(sk.identity)
	}
	if p != nil {
		return nil, p
	}
	return s, sk.server.feeds.add(s, cmp.Or(actors.Position(in.From), actors.FromNow))
}

func (s *eventStream) recheck(now *access.Identity) *httpio.Problem {
	public := s.kind.Behavior.PublicEvents()
	for _, name := range s.types {
		if p := s.socket.permit(now, s.actor, name); p != nil && !now.AllowsActor(access.ReadState, s.actor, "") {
			return p
		}
		if public[name] == nil {
			owner := "with actors.PublicEvent, " + s.actor.Kind + " declares"
			return httpio.NotFound(httpio.Unknown("public event", name, owner, slices.Sorted(maps.Keys(public))))
		}
	}
	return nil
}

func (s *eventStream) stop(cause) { s.socket.server.feeds.remove(s) }

// fail ends the stream after its queued events.
func (s *eventStream) fail(p *httpio.Problem) {
	s.socket.out.do(func() { s.socket.ended(s.id, s, p) })
}

// resume continues the stream after its queued events.
func (s *eventStream) resume(from actors.Position) {
	s.socket.out.do(func() {
		if p := s.socket.server.feeds.add(s, from); p != nil {
			s.socket.ended(s.id, s, p)
		}
	})
}
