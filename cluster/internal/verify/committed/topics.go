package committed

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The order of a topic is that of its turns. Each subscriber has a queue of what was published since its subscription.

const topicOrder = "each subscriber gets each message once, in the topic's order"

// ProbeMessage is reached for each message that a subscriber takes.
const ProbeMessage = "a subscriber took a topic's message"

// subscription identifies a subscriber within its topic.
type subscription struct {
	actor actors.ActorID
	id    uint64
}

func subscriptionOf(s *messages.TopicSubscriber) subscription {
	return subscription{actors.ActorID{Kind: s.GetKind(), Key: s.GetKey()}, uint64(s.GetRelation())}
}

// subscriber is what a subscription has yet to get.
type subscriber struct {
	queue []*topicMessage
	// handled is the newest message that it has not rejected.
	handled uint64
	// restored is set until it has passed the messages of its backup.
	restored bool
	// reservedIn is the key of its row while it is only reserved.
	reservedIn string
	// paused is the send of the failing message from which it backs off, or nil.
	paused *Work
}

type topicMessage struct {
	number  uint64
	payload []byte
	// publisher made its send in the entry at index.
	publisher actors.ActorID
	index     uint64
}

// topicTurn records a turn of a topic, or its row in a backup.
func (l *Log) topicTurn(r *Turn) {
	name, t := r.Actor.Key, r.Message
	from := actors.ActorID{Kind: t.GetCause().GetAtomic().GetFromKind(), Key: t.GetCause().GetAtomic().GetFromKey()}
	if d := t.GetCause().GetDelivery(); d != nil {
		from = actors.ActorID{Kind: d.GetFromKind(), Key: d.GetFromKey()}
	}
	request := &messages.Relation{}
	switch {
	case t.GetRejection() != nil:
	case r.restored || r.ranBeforeBackup():
		l.subscribersRestored(r)
	case r.Method == protocol.TopicPublish && len(l.topics[name]) > 0:
		l.published(r)
	case r.Method == protocol.TopicSubscribe && proto.Unmarshal(r.payload, request) == nil:
		l.subscribed(name, subscription{from, uint64(request.GetId())}, false).reservedIn = ""
	case r.Method == protocol.TopicReserve || r.Method == protocol.TopicRelease:
		l.reservationsChanged(r)
	case r.Method == protocol.TopicUnsubscribe && proto.Unmarshal(r.payload, request) == nil:
		delete(l.topics[name], subscription{from, uint64(request.GetId())})
	}
}

func (l *Log) subscribersRestored(r *Turn) {
	for _, w := range r.Message.GetBuckets() {
		block := &messages.TopicBlock{}
		if w.GetBucket() != protocol.SubscribersBucket || proto.Unmarshal(w.GetValue(), block) != nil {
			continue
		}
		for _, s := range block.GetSubscribers() {
			l.subscribed(r.Actor.Key, subscriptionOf(s), true)
		}
	}
}

// reservationsChanged reads the reserved subscribers from a turn's writes, because the log lacks the request of a master's call.
func (l *Log) reservationsChanged(r *Turn) {
	name := r.Actor.Key
	for _, w := range r.Message.GetBuckets() {
		block := &messages.TopicBlock{}
		key := string(w.GetKey())
		if w.GetBucket() != protocol.SubscribersBucket || proto.Unmarshal(w.GetValue(), block) != nil {
			continue
		}
		kept := map[subscription]bool{}
		for _, s := range block.GetSubscribers() {
			kept[subscriptionOf(s)] = true
			if s.GetReserved() && l.topics[name][subscriptionOf(s)] == nil {
				l.subscribed(name, subscriptionOf(s), false).reservedIn = key
			}
		}
		maps.DeleteFunc(l.topics[name], func(id subscription, s *subscriber) bool { return s.reservedIn == key && !kept[id] })
	}
	if r.Message.GetState().GetDeleted() {
		maps.DeleteFunc(l.topics[name], func(_ subscription, s *subscriber) bool { return s.reservedIn != "" })
	}
}

func (l *Log) subscribed(name string, s subscription, restored bool) *subscriber {
	if l.topics[name] == nil {
		l.topics[name] = map[subscription]*subscriber{}
	}
	if l.topics[name][s] == nil {
		l.topics[name][s] = &subscriber{restored: restored}
	}
	return l.topics[name][s]
}

func (l *Log) published(r *Turn) {
	request, state := &messages.TopicMessage{}, &messages.TopicState{}
	if proto.Unmarshal(r.payload, request) != nil || proto.Unmarshal(r.Message.GetState().GetWhole(), state) != nil {
		l.violate(topicOrder, r, "has a request or a state that does not decode")
	}
	m := &topicMessage{state.GetNewest(), request.GetPayload(), r.Origin.Actor, r.Origin.Index}
	for _, s := range l.topics[r.Actor.Key] {
		s.queue = append(s.queue, m)
	}
}

// mayLack reports whether the erasure of its publisher may have removed a message.
func (l *Log) mayLack(m *topicMessage) bool {
	at, erased := l.erasedAt[m.publisher]
	return erased && m.index <= at
}

// PausedMessages returns the failing messages that wait in their topics.
func (l *Log) PausedMessages() (list []Work) {
	for _, subscribers := range l.topics {
		for _, s := range subscribers {
			if s.paused == nil {
				continue
			}
			number := protocol.ParseTopicHeader(s.paused.Send.GetCorrelationId()).Number
			if slices.ContainsFunc(s.queue, func(m *topicMessage) bool { return m.number == number && !l.mayLack(m) }) {
				list = append(list, *s.paused)
			}
		}
	}
	slices.SortFunc(list, func(a, b Work) int {
		return cmp.Or(rows.CompareActors(a.By.Actor, b.By.Actor), rows.CompareActors(a.Actor(), b.Actor()))
	})
	return list
}

// messageTaken checks the turn of a topic's send to a subscriber.
func (l *Log) messageTaken(r *Turn) {
	name := r.Origin.Actor.Key
	h := protocol.ParseTopicHeader(r.request.GetCorrelationId())
	s := l.topics[name][subscription{r.Actor, h.Relation}]
	why := r.Message.GetRejection()
	if s != nil && why.GetMessage() == protocol.TakenBackForPause {
		s.paused = &Work{By: r.Origin, Send: r.request}
	}
	if !l.stillRelated(r, relationKey{protocol.TopicsBucket, name}, h.Relation) || why.GetCode() == protocol.TakenBack {
		return
	}
	if r.Method == protocol.DroppedMethod {
		l.violate(topicOrder, r, "drops message %d of %s", h.Number, name)
	}
	switch ofBackup := r.Origin.Index == 0; {
	case s == nil && !ofBackup:
		l.violate(topicOrder, r, "takes a message of %s, which has no such subscriber", name)
		return
	case s == nil:
		return // a sample of a backup lacks the topic
	case h.Previous != 0 && h.Previous != s.handled:
		if !ofBackup && changesActor(withoutRejectionEffects(r.Message)) {
			l.violate(topicOrder, r, "handles message %d of %s without message %d", h.Number, name, h.Previous)
		}
		return
	case why == nil:
		s.handled = h.Number
	}
	if s.restored && (len(s.queue) == 0 || h.Number < s.queue[0].number) {
		return
	}
	i := slices.IndexFunc(s.queue, func(m *topicMessage) bool { return m.number >= h.Number || !l.mayLack(m) })
	switch {
	case i < 0 || s.queue[i].number > h.Number:
		l.violate(topicOrder, r, "takes message %d of %s again", h.Number, name)
	case s.queue[i].number < h.Number:
		l.violate(topicOrder, r, "takes message %d of %s, but lacks message %d", h.Number, name, s.queue[i].number)
	case !bytes.Equal(s.queue[i].payload, r.request.GetPayload()):
		l.violate(topicOrder, r, "takes another message %d of %s than was published", h.Number, name)
	}
	s.queue, s.restored = s.queue[i+1:], false
	l.World.Reached(ProbeMessage)
}

// openTopics describes a subscriber that lacks a message, or that its topic should have dropped; "" if there is none.
func (l *Log) openTopics() string {
	var open []string
	for name, subscribers := range l.topics {
		for id, s := range subscribers {
			if !l.related(id.actor, relationKey{protocol.TopicsBucket, name}, id.id) {
				open = append(open, fmt.Sprintf("the topic %s still has %s, whose subscription has ended", name, id.actor))
			} else if i := slices.IndexFunc(s.queue, func(m *topicMessage) bool { return !l.mayLack(m) }); i >= 0 {
				open = append(open, fmt.Sprintf("%s lacks message %d of the topic %s", id.actor, s.queue[i].number, name))
			}
		}
	}
	if len(open) == 0 || (l.Stranded != nil && slices.ContainsFunc(l.OpenWork(), l.Stranded)) {
		return ""
	}
	return slices.Min(open)
}
