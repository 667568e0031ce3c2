package actors

import (
	"cmp"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A topic that went back sends messages again, and gives their numbers to new ones. So a subscriber stores the number and the
// time of its newest message, with that message's effects:
//
//	a higher number            is new, even if 'restore --reset-time' has moved the time back
//	otherwise, no later time   is a repetition
//	otherwise                  starts another history of the topic
//
// In that history, publishers repeat their unconfirmed sends, which get new numbers and times. So the subscriber also skips what
// was published before its last message of the old history.

const (
	// publisherLeadMax is how far a publisher's clock may be ahead of its topic's. A recovery takes longer.
	publisherLeadMax = time.Second
	// topicLeadMax is how far a stored time may be in the future. A later one is from before a reset of the time.
	topicLeadMax = time.Minute
)

// knownSubscription is the one that an activation has used last, which spares its next message a read from disk. It needs no
// rollback. If the subscribing turn does not commit, no message has its ID. If a message fails, its number is no longer new.
type knownSubscription struct {
	topic    string
	relation *messages.Relation
}

// publicationTime returns messages.TopicMessage.published.
func (t *turn) publicationTime() int64 {
	if !t.activation.allows(feature.Reconciliation) {
		return 0
	}
	return t.now.UnixNano()
}

// subscriptionOf returns the subscription of a message, or nil if it has ended.
func (t *turn) subscriptionOf(h *protocol.TopicHeader) *messages.Relation {
	known := &t.activation.subscription
	// A failed turn may have advanced the known position. Only a lone message with a higher number is new in either case.
	if r := known.relation; h.Alone() && known.topic == t.from.Key && uint64(r.GetId()) == h.Relation && h.Number > r.GetHandled() {
		return r
	}
	r, found := topics.Get(t, t.from.Key)
	if !found || uint64(r.GetId()) != h.Relation {
		return nil
	}
	*known = knownSubscription{strings.Clone(t.from.Key), r}
	return r
}

// acceptMessage reports whether the actor still subscribes, has handled the previous message of the batch, and lacks this one.
func (t *turn) acceptMessage() bool {
	h := protocol.ParseTopicHeader(t.correlation)
	r := t.subscriptionOf(&h)
	if r == nil {
		return false
	}
	inOrder := h.Previous == 0 || h.Previous == placeInBatch(r) || t.planted("topic-order-unchecked")
	accepted := inOrder && t.advancePosition(r, &h)
	switch {
	case h.Alone(), h.Left > 0: // a receipt or the last message ends the batch
	case accepted:
		t.pending().acknowledgment = t.acknowledgment()
	default: // no handler runs, but the topic still waits
		t.addSend(t.acknowledgment())
	}
	t.correlation = ""
	return accepted
}

// placeInBatch returns the message whose successor in a batch may run.
func placeInBatch(r *messages.Relation) uint64 {
	if r.GetHandledTime() == 0 { // written below level 6
		return r.GetHandled()
	}
	return r.GetWithinBatch()
}

// advancePosition stores that the actor has passed a message. It returns false if the actor may have handled that message before.
func (t *turn) advancePosition(r *messages.Relation, h *protocol.TopicHeader) bool {
	// A new master may learn of the level later than its predecessor or the topic did.
	if h.Time == 0 && r.GetHandledTime() == 0 && !t.activation.allows(feature.Reconciliation) {
		if h.Left > 0 {
			r.Handled = h.Number
			t.putOwn(topics.name, t.from.Key, r)
		}
		return true
	}
	r.WithinBatch = 0
	if h.Left > 0 {
		r.WithinBatch = h.Number
	}
	isNew := t.noteMessage(r, h)
	t.putOwn(topics.name, t.from.Key, r)
	return isNew
}

// noteMessage applies the rules at the top of this file, and reports whether a message is new.
func (t *turn) noteMessage(r *messages.Relation, h *protocol.TopicHeader) bool {
	last := r.GetHandledTime()
	if h.Number <= r.GetHandled() && last != 0 && last < t.now.Add(topicLeadMax).UnixNano() {
		if int64(h.Time) <= last {
			return false
		}
		r.DoubtfulUntil = last + int64(publisherLeadMax)
	}
	r.Handled = h.Number
	r.HandledTime = cmp.Or(int64(h.Time), t.now.UnixNano()) // the send may be from before the upgrade
	if r.GetHandledTime() < last {
		r.DoubtfulUntil = 0 // the time was reset
	}
	return r.GetDoubtfulUntil() == 0 || r.GetHandledTime()-int64(h.Delay) > r.GetDoubtfulUntil()
}

func (t *turn) acknowledgment() *messages.Send {
	return &messages.Send{Kind: t.from.Kind, Key: t.from.Key, Method: protocol.TopicAcknowledge, CorrelationId: t.correlation}
}

// answerProbe tells a topic what a loss of data may have hidden: that a batch or the subscription has ended.
func (t *turn) answerProbe(*messages.Relation) {
	probed := &messages.Relation{Id: uint32(protocol.ParseTopicHeader(t.correlation).Relation)}
	if r, found := topics.Get(t, t.from.Key); found && r.GetId() == probed.GetId() {
		t.addSend(t.acknowledgment())
	} else {
		t.addSend(t.sendAbout(probed, t.from, protocol.TopicUnsubscribe))
	}
}
