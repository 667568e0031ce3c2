package topic

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// If the topic repeated each failing message as soon as it was taken back, thousands of them would circle through their streams
// without a pause. So such a subscriber backs off: it stays busy, but has no send. The outbox has the record of its failures, and
// says when to retry. That record is only in memory, so the topic's timer also ends the pauses that have lasted too long.
// That timer can't replace the record: it reads all subscribers, so it fires only every ten seconds, and operators can't end its pause.

// startBackoff takes the rejection that has interrupted a batch.
func (t *turn) startBackoff(s *messages.TopicSubscriber, why *messages.Rejection) {
	if why.GetCode() == protocol.TakenBack && why.GetMessage() == protocol.TakenBackForPause {
		s.BacksOff = true
		s.Sent = t.Now().UnixMilli()
	}
}

// endBackoff makes a subscriber wait for its next batch, and reports whether it was backing off.
func (t *turn) endBackoff(s *messages.TopicSubscriber) bool {
	if !s.GetBacksOff() {
		return false
	}
	s.BacksOff = false
	t.endBatch(s)
	if !t.full() {
		t.sendBatch(s)
	}
	return true
}

// backoffIsOverdue reports whether a pause is longer than the outbox would make it: the time for which the message had failed.
func (t *turn) backoffIsOverdue(s *messages.TopicSubscriber) bool {
	m := t.message(s.GetBatchEnd() + 1)
	if m == nil {
		return true // it was erased
	}
	age := time.UnixMilli(s.GetSent()).Sub(time.Unix(0, m.GetTime()))
	return t.ageOfBatch(s) > min(age, protocol.SubscriberPauseMax)
}

// takeRetries ends the pauses that the outbox names. It may repeat them, or name one that has not begun.
func (t *turn) takeRetries(receipts *messages.TopicReceipts) {
	for _, r := range receipts.GetRetries() {
		h := protocol.ParseTopicHeader(r.GetCorrelationId())
		s, b := t.find(actors.ActorID{Kind: r.GetKind(), Key: r.GetKey()}, h.Relation)
		if s.GetBatch() == h.Batch && t.endBackoff(s) {
			b.changed = true
		}
	}
	if receipts.GetRetryAll() && t.State.GetBusy() > 0 {
		t.sendToSelf(probe.Name(), &messages.TopicPage{RetryAll: true})
	}
}
