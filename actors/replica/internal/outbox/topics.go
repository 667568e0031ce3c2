package outbox

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A failing send stops its stream once the window is full. That must not happen to a topic's other subscribers, and need not,
// because the topic still has the message. So a failing message that is in the way gets one more attempt, and then ends
// with protocol.TakenBack. The topic sends it again, at the end of the stream.

// takeBackAfter is the number of failures before that attempt. Their pauses limit the rate of these repetitions.
const takeBackAfter = 3

func (s *outgoingSend) ofTopic() bool { return s.send.GetFromKind() == protocol.TopicKind }

// hurryBlocker ends the pause of a stream's first send, if that is a failing message which others wait for.
func (o *Outbox) hurryBlocker(st *stream) {
	s := st.sends[0]
	if !s.ofTopic() || !s.compensated || s.blocks || (s.failure == nil && s.earlierFailures == 0) {
		return
	}
	// A repetition continues with the long pauses of its message, so it has fewer attempts.
	hadItsTime := s.attempts >= takeBackAfter || o.env.Tick >= s.queued+recallTicks
	if hadItsTime && o.firstIsInTheWay(st) {
		s.blocks, s.retryAt = true, 0
	}
}

// firstIsInTheWay reports whether others wait for the first send of a stream, or soon will.
func (o *Outbox) firstIsInTheWay(st *stream) bool {
	return len(st.sends) > o.env.Cfg.Limits.SendWindow || st.tail != nil || st.sends[0].send.GetSequence() <= o.erasedUpTo(st)
}

// runsBehindFailure reports whether a waiting send has a handler to run once the failing one is discarded. A subscriber
// ignores the rest of its batch.
func (s *outgoingSend) runsBehindFailure() bool {
	return !s.ofTopic() && !protocol.IsRelationMethod(s.send.GetMethod())
}

// reasonOfDiscard tells a topic if the operator also means the later messages, which only the topic has.
func (s *outgoingSend) reasonOfDiscard() string {
	if s.ofTopic() && s.failure.DiscardsBehind {
		return protocol.DiscardedWithLag
	}
	return failing.Discarded
}

// isDiscardedLag reports whether one of those messages has failed.
func (a *Attempt) isDiscardedLag() bool {
	if !a.send.ofTopic() || !failing.Fails(a.reply) {
		return false
	}
	h := protocol.ParseTopicHeader(a.correlationID)
	return h.DiscardsIfFailing()
}

// Unsubscribed takes the committed turn in which a topic has lost a subscriber. That actor now ignores its failing
// message, so the next attempt need not wait.
func (o *Outbox) Unsubscribed(t *messages.Turn) {
	d := t.GetCause().GetDelivery()
	topic := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	subscriber := actors.ActorID{Kind: d.GetFromKind(), Key: d.GetFromKey()}
	o.dropKeptFailure(pair{from: topic, to: subscriber})
	for s := o.last[pair{from: topic, to: subscriber}]; s != nil; s = s.after {
		s.failure.Hurry()
	}
}
