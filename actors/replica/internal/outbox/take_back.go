package outbox

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A failing send stops its stream once the window is full. That must not happen to a topic's other subscribers, and need not,
// because the topic still has the message. So a failing message that is in the way ends with protocol.TakenBack. The topic sends it
// again at the end of the stream, after the subscriber's pause; see redeliveries.go.
//
// Below feature.SubscriberBackoff, only the first send of a stream is taken back. It gets one more attempt, and is repeated at once.

// takeBackAfter is the number of failures before that attempt. Their pauses limit the rate of these repetitions.
const takeBackAfter = 3

func (s *outgoingSend) ofTopic() bool { return s.send.GetFromKind() == protocol.TopicKind }

// isMessage reports whether a send carries a topic's message. Its probes and its sends to itself have no IfRejected.
func (s *outgoingSend) isMessage() bool { return s.ofTopic() && s.compensated }

// takeBackBlockers gives up the failing messages of a stream that others wait for.
func (o *Outbox) takeBackBlockers(st *stream) {
	if !o.env.Writes(feature.SubscriberBackoff) {
		o.retryBlocker(st)
		return
	}
	if !st.hasMessages {
		return
	}
	erased := o.erasedUpTo(st)
	// Each reply pumps the stream, and the search covers its whole window.
	if (erased == 0 && !o.isFull(st)) || o.waitsUntil(st, st.checkedAt+busyTicks) {
		return
	}
	st.checkedAt = o.env.Tick
	for _, s := range st.sends[:min(len(st.sends), failingWindow*o.env.Cfg.Limits.SendWindow)] {
		o.makeWay(st, s, erased)
	}
}

// makeWay lets the next attempt give up a send, if it is a failing message in the way. erased is the result of erasedUpTo.
func (o *Outbox) makeWay(st *stream, s *outgoingSend, erased uint64) {
	pauses := s.pausedUntil > o.env.Tick && !s.takenBack && !s.failure.Discarding()
	if !pauses || !s.isMessage() || !o.env.Writes(feature.SubscriberBackoff) {
		return
	}
	switch {
	case s.send.GetSequence() <= erased: // the message may be the erased one, and then needs no pause
	case o.isFull(st):
		s.backsOff = true
		s.pausedUntil = max(s.pausedUntil, o.env.Tick+s.shortestBackoff())
	default:
		return
	}
	o.env.Reached("a topic took back a failing message")
	s.takenBack, s.retryAt = true, 0
}

// shortestBackoff is the least pause of a message whose subscriber backs off, or has done so. Its repetitions cost several turns,
// and may come late. So the pause follows the time for which it has failed, and not only the number of attempts.
func (s *outgoingSend) shortestBackoff() uint64 {
	return min(max(s.failure.Lasted(), recallTicks), sendPauseMax)
}

// isFull reports whether a stream is short of room in its window or in memory.
func (o *Outbox) isFull(st *stream) bool {
	return len(st.sends) > o.env.Cfg.Limits.SendWindow || st.tail != nil
}

// retryBlocker ends the pause of a stream's first send, if that is a failing message which others wait for.
func (o *Outbox) retryBlocker(st *stream) {
	s := st.sends[0]
	hasFailed := s.failure != nil || s.earlierFailures > 0
	if !s.isMessage() || !hasFailed || s.blocks {
		return
	}
	// A repetition continues with the long pauses of its message, so it has fewer attempts.
	hadItsTime := s.attempts >= takeBackAfter || !o.waitsUntil(st, s.queued+recallTicks)
	if hadItsTime && o.firstIsInTheWay(st) {
		s.blocks, s.retryAt = true, 0
	}
}

// firstIsInTheWay reports whether others wait for the first send of a stream, or soon will.
func (o *Outbox) firstIsInTheWay(st *stream) bool {
	return o.isFull(st) || st.sends[0].send.GetSequence() <= o.erasedUpTo(st)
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

// TopicCommitted takes any committed turn, and acts on those of topics that concern failing messages.
func (o *Outbox) TopicCommitted(t *messages.Turn) {
	switch {
	case t.GetKind() != protocol.TopicKind:
	case t.GetMethod() == protocol.TopicUnsubscribe:
		o.unsubscribed(t)
	case t.GetMethod() == protocol.TopicErase:
		o.topics.endPauses(t.GetKey()) // the list must not keep an erased message
	case t.GetCause().GetFired() != nil:
		o.topics.retryInherited(t.GetKey())
	}
}

// unsubscribed takes the committed turn in which a topic has lost a subscriber. That actor now ignores its failing
// message, so the next attempt need not wait.
func (o *Outbox) unsubscribed(t *messages.Turn) {
	d := t.GetCause().GetDelivery()
	topic := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	subscriber := actors.ActorID{Kind: d.GetFromKind(), Key: d.GetFromKey()}
	o.topics.dropRedelivery(pair{from: topic, to: subscriber})
	for s := o.last[pair{from: topic, to: subscriber}]; s != nil; s = s.after {
		s.failure.EndPause()
	}
}

// resumeFailure gives the failures of a message that was taken back to its redelivery.
func (o *Outbox) resumeFailure(a *Attempt) {
	s := a.send
	if !s.ofTopic() || s.failure != nil {
		return
	}
	if r := o.topics.takeRedelivery(a); r != nil {
		o.setFailure(a.stream, s, r.record)
		s.followsBackoff = r.backsOff
	}
}

// delays reports whether a stream may have a redelivery that has not had its attempt.
func (o *Outbox) delays(id streamID) bool {
	st := o.stream(id)
	return st != nil && (o.throttled.has(st) || st.tail != nil)
}
