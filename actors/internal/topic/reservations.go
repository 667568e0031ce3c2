package topic

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// A reserved subscriber has its place in the topic's order, but its turn may not have committed; actors/topic_reservations.go has
// the reason. It gets no send. Once it is behind, it counts as busy with an empty batch, so that no sweep looks for it.
//
// Earlier releases take it for an ordinary subscriber. That is safe too, because an actor ignores messages until it subscribes.

func isReserved(s *messages.TopicSubscriber) bool { return s.GetReserved() && s.GetBatch() == 0 }

func actorOf(s *messages.TopicSubscriber) actors.ActorID {
	return actors.ActorID{Kind: s.GetKind(), Key: s.GetKey()}
}

// reserve keeps the later messages for a subscription. Only the subscriber's transaction may change the command of an existing one.
func (t *turn) reserve(request *messages.TopicSubscriber) {
	if s, _ := t.find(actorOf(request), uint64(request.GetRelation())); s != nil {
		if s.GetMethod() != request.GetMethod() {
			t.rejection = actors.Reject("subscribed", "the subscription has another command")
		}
		return
	}
	s, _ := t.addSubscriber(actorOf(request), request.GetRelation())
	s.Method = request.GetMethod()
	s.Reserved = true
	s.Sent = t.Now().UnixMilli()
	t.State.HasReserved = true
}

// release ends a reservation whose turn has had no effect. Unless the request is marked as reserved, an earlier turn has created the
// subscription, and relies on the reservation until its send arrives.
func (t *turn) release(request *messages.TopicSubscriber) {
	if s, b := t.find(actorOf(request), uint64(request.GetRelation())); isReserved(s) && request.GetReserved() {
		t.removeSubscriber(s, b)
	}
}

// confirm makes a reserved subscriber an ordinary one.
func (t *turn) confirm(s *messages.TopicSubscriber) {
	if s.BatchEnd != nil {
		t.State.Busy--
	}
	s.BatchEnd, s.Sent, s.Probes = nil, 0, 0
	s.Reserved = false
	t.State.Fastest = max(t.State.GetFastest(), s.GetHandled())
	t.sendBatch(s)
}
