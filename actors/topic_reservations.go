package actors

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A topic must know a subscriber before the subscribing turn commits. The simple way is to make the topic the last actor of the turn's
// transaction. But then the actor before it is locked for several commits, and a popular one runs its transactions one at a time.
//
// So a turn with other receivers first reserves its place, by an ask that locks nothing. From then on, the topic keeps the messages
// for that subscription without sending them. The turn then subscribes with an ordinary send, which starts their delivery. If the turn
// never commits, its master or the topic's probe ends the reservation. Without a reservation, the topic joins the transaction.

// reservationLasts is how long a turn relies on a reservation. Afterwards, the topic's probe could overtake the turn, and end it.
const reservationLasts = protocol.ProbeInterval / 2

// reserve ends the turn if it has yet to ask for reservations. Like the ask for room, it does so only once.
func (t *turn) reserve() {
	p, h := t.effects, t.activation.host
	mayAsk := h != nil && h.Reserves && t.atomic == nil && t.task == nil
	if !mayAsk || len(p.subscribed) == 0 || slices.ContainsFunc(t.activation.answers.Asks, (*protocol.Ask).Reserves) {
		return
	}
	last := p.subscribed[0]
	if n := len(p.atomic); n > 0 {
		last = p.atomic[n-1].GetKey()
	}
	var asks []*protocol.Ask
	for _, name := range p.subscribed {
		if protocol.KeyTag(name) == protocol.KeyTag(last) {
			continue // it shares the last actor's commit
		}
		if r, found := topics.Get(t, name); found {
			asks = append(asks, &protocol.Ask{
				Kind: protocol.TopicKind, Key: name, Method: protocol.TopicReserve,
				Payload: t.encodeOwn(&messages.TopicSubscriber{
					Kind: t.actor.Kind, Key: t.actor.Key, Relation: r.GetId(), Method: r.GetMethod(), Sent: t.now.UnixMilli(),
					Reserved: slices.Contains(p.newTopics, name),
				}),
			})
		}
	}
	if len(asks) > 0 && len(asks)+len(p.atomic) < TransactionActorsMax { // otherwise the turn fails
		t.waitFor(&protocol.UnansweredError{Asks: asks})
	}
}

// isReserved reports whether a topic keeps its messages for a subscription of the turn.
func (t *turn) isReserved(topic string, r *messages.Relation) bool {
	if h := t.activation.host; h != nil && h.Reserved != nil {
		return h.Reserved(topic)
	}
	for _, q := range t.activation.answers.Asks {
		s := &messages.TopicSubscriber{}
		if !q.Reserves() || q.Key != topic || proto.Unmarshal(q.Payload, s) != nil || s.GetRelation() != r.GetId() {
			continue
		}
		// Even without an answer, the topic may have the reservation. Its end would also end a subscription with the same ID.
		if t.now.Sub(time.UnixMilli(s.GetSent())) > reservationLasts {
			t.refuse(&Error{
				Code: CodeOverloaded, RetryAfter: askRetryAfter,
				Message: "nothing was changed, because the subscription to the topic " + topic + " took too long; retry",
			})
		}
		return q.Reply.GetCode() == CodeOK && s.GetMethod() == r.GetMethod()
	}
	return false
}
