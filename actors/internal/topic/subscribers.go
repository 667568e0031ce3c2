package topic

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// batchMax and batchBytes limit a batch, and so what a slow subscriber keeps in its stream.
	batchMax   = 32
	batchBytes = 64 << 10
	// batchTime is about how long a batch should take. The subscriber's other commands wait behind it, and its lag
	// changes only at its end.
	batchTime = time.Second
	// inFlightMax makes the batches of a large topic smaller, because the other sends of its partition wait behind them.
	inFlightMax = 128 << 10
	// singlesMax batches of one message follow a message that was taken back. Recalling such a batch wastes no run of a handler.
	singlesMax = 8
)

func (t *turn) subscribe(r *messages.Relation) {
	s, b := t.find(t.From(), uint64(r.GetId()))
	if s == nil {
		s, b = t.addSubscriber(t.From(), r.GetId())
		t.State.Fastest = t.State.GetNewest() // it starts without a lag
	}
	s.Method = r.GetMethod()
	if isReserved(s) {
		t.confirm(s)
	}
	t.endBackoff(s) // the new command may succeed
	b.changed = true
}

func (t *turn) addSubscriber(actor actors.ActorID, relation uint32) (*messages.TopicSubscriber, *block) {
	s := &messages.TopicSubscriber{Kind: actor.Kind, Key: actor.Key, Relation: relation, Handled: t.State.GetNewest()}
	b := t.blockWithRoom(actor)
	b.Subscribers = append(b.Subscribers, s)
	b.changed = true
	t.State.Subscribers++
	t.State.Current++
	return s, b
}

func (t *turn) unsubscribe(r *messages.Relation) {
	if s, b := t.find(t.From(), uint64(r.GetId())); s != nil {
		t.removeSubscriber(s, b)
	}
}

func (t *turn) removeSubscriber(s *messages.TopicSubscriber, b *block) {
	if s.BatchEnd != nil {
		t.State.Busy--
	}
	// As a current subscriber, it no longer keeps messages from being removed.
	t.move(s, t.State.GetNewest())
	t.State.Current--
	t.State.Subscribers--
	b.Subscribers = slices.DeleteFunc(b.GetSubscribers(), func(other *messages.TopicSubscriber) bool { return other == s })
	b.changed = true
}

// move advances a subscriber to a message.
func (t *turn) move(s *messages.TopicSubscriber, to uint64) {
	passes := func(number uint64) bool { return s.GetHandled() < number && number <= to }
	if passes(t.State.GetMark()) {
		t.State.BeforeMark--
	}
	if passes(t.State.GetNewest()) {
		t.State.Current++
	}
	s.Handled = to
}

// endBatch counts the messages of a subscriber's batch as handled.
func (t *turn) endBatch(s *messages.TopicSubscriber) {
	s.BatchLimit = limitAfter(s.GetBatchEnd()-s.GetHandled(), t.ageOfBatch(s))
	t.move(s, s.GetBatchEnd())
	t.State.Fastest = max(t.State.GetFastest(), s.GetHandled())
	t.State.Busy--
	s.BatchEnd, s.Sent, s.Probes = nil, 0, 0
}

func (t *turn) ageOfBatch(s *messages.TopicSubscriber) time.Duration {
	return t.Now().Sub(time.UnixMilli(s.GetSent()))
}

// limitAfter returns the batch_limit after a batch. It rounds up, so that batches grow despite a long round trip.
func limitAfter(handled uint64, took time.Duration) uint32 {
	limit := 1 + time.Duration(handled)*batchTime/max(took, time.Millisecond)
	if limit >= batchMax {
		return 0
	}
	return uint32(limit)
}

// waiting counts the subscribers that need a batch.
func (t *turn) waiting() uint64 {
	return t.State.GetSubscribers() - t.State.GetCurrent() - t.State.GetBusy()
}

func (t *turn) full() bool { return t.sends >= pageSends || t.bytes >= pageBytes }

// sweep sends batches to the waiting subscribers of the next page.
func (t *turn) sweep() {
	if t.waiting() == 0 {
		return
	}
	done := func() bool { return t.waiting() == 0 || t.full() }
	t.State.Cursor = t.changePage(t.State.GetCursor(), done, t.sendBatch)
	if t.waiting() == 0 {
		t.State.Cursor = nil
	}
}

// sendBatch sends the next messages to a subscriber, and reports whether it was waiting.
func (t *turn) sendBatch(s *messages.TopicSubscriber) bool {
	if s.BatchEnd != nil || s.GetHandled() == t.State.GetNewest() {
		return false
	}
	t.State.Busy++
	if isReserved(s) {
		s.BatchEnd = new(s.GetHandled())
		return true
	}
	numbers, end := t.nextBatch(s)
	s.Batch++
	s.BatchEnd, s.Interrupted = &end, false
	s.Singles = max(s.GetSingles(), 1) - 1
	s.Sent = t.Now().UnixMilli()
	lib := actors.ForLibrary(t)
	skipped := len(numbers) > 0 && t.sends > 0 && s.GetBatch()%8 == 0 && lib.Planted("subscriber-skipped")
	if len(numbers) == 0 || skipped { // no answer would end a batch whose messages were all erased
		t.endBatch(s)
		return true
	}
	h := protocol.TopicHeader{Relation: uint64(s.GetRelation()), Batch: s.GetBatch(), Left: uint64(len(numbers))}
	h.DiscardUntil = s.GetDiscardUntil()
	for _, number := range numbers {
		h.Previous, h.Number = h.Number, number
		h.Left--
		if lib.Allows(feature.Reconciliation) {
			setTimes(&h, t.message(number))
		}
		payload := t.message(number).GetPayload()
		lib.Send(&messages.Send{
			Kind: s.GetKind(), Key: s.GetKey(), Method: s.GetMethod(), Payload: payload, CorrelationId: h.Encode(),
			IfRejected: &messages.Compensation{Method: rejected.Name()}, Trace: t.message(number).GetTrace(),
		})
		t.sends++
		t.bytes += len(payload)
	}
	return true
}

// setTimes adds the times by which a subscriber recognizes a message after the topic went back.
func setTimes(h *protocol.TopicHeader, m *messages.TopicMessage) {
	published := cmp.Or(m.GetPublished(), m.GetTime())
	h.Time = uint64(m.GetTime())
	h.Delay = uint64(max(m.GetTime()-published, 0))
}

// nextBatch returns the messages of a subscriber's next batch, and where it ends. It lacks those that were erased.
func (t *turn) nextBatch(s *messages.TopicSubscriber) (numbers []uint64, end uint64) {
	size := min(max(inFlightMax/t.State.GetSubscribers(), 1), uint64(cmp.Or(s.GetBatchLimit(), batchMax)))
	if s.GetInterrupted() || s.GetSingles() > 0 {
		size = 1
	}
	last := min(s.GetHandled()+size, t.State.GetNewest())
	end = s.GetHandled()
	for bytes := 0; end < last && bytes < batchBytes; {
		end++
		if m := t.message(end); m != nil {
			numbers = append(numbers, end)
			bytes += len(m.GetPayload())
		}
	}
	return numbers, end
}

// message returns a stored message; nil if it was erased.
func (t *turn) message(number uint64) *messages.TopicMessage {
	m, known := t.read[number]
	if !known {
		if t.read == nil {
			t.read = map[uint64]*messages.TopicMessage{}
		}
		m, _ = stored.Get(t, actors.OrderedKey(number))
		t.read[number] = m
	}
	return m
}

// takeAnswer takes the acknowledgment of a batch, or the rejection of one of its messages.
func (t *turn) takeAnswer(*emptypb.Empty) { t.answered(t.From(), t.CorrelationID()) }

func (t *turn) takeReceipts(receipts *messages.TopicReceipts) {
	for _, s := range receipts.GetReceipts() {
		t.answered(actors.ActorID{Kind: s.GetKind(), Key: s.GetKey()}, s.GetCorrelationId())
	}
	t.takeRetries(receipts)
}

func (t *turn) answered(subscriber actors.ActorID, header string) {
	h := protocol.ParseTopicHeader(header)
	s, b := t.find(subscriber, h.Relation)
	if isReserved(s) { // it has answered a probe, so a master of an earlier release has taken its request to subscribe
		t.confirm(s)
		b.changed = true
		return
	}
	if s == nil || s.BatchEnd == nil || s.GetBatch() != h.Batch {
		return // the subscription has ended, or a probe has caused a second answer
	}
	// The first rejection ends the batch, because the subscriber ignores the later messages.
	if why := t.Failure(); why != nil && !s.GetInterrupted() {
		end := h.Number
		if why.GetCode() == protocol.TakenBack {
			end-- // unlike a rejected message, this one has not been handled
			s.Singles = singlesMax
		}
		if why.GetMessage() == protocol.DiscardedWithLag {
			s.DiscardUntil = t.State.GetNewest()
		}
		end = min(max(end, s.GetHandled()), s.GetBatchEnd()) // after a loss of data, the batch may be another one
		s.BatchEnd, s.Interrupted = &end, true
		t.startBackoff(s, why)
	}
	// Even an interrupted batch waits for the answer to its last send, so that the stream never has two.
	if h.Left == 0 && !s.GetBacksOff() {
		t.endBatch(s)
		if !t.full() {
			t.sendBatch(s)
		}
	}
	b.changed = true
}

// probe asks a page of subscribers about their old batches, with pauses that double. A recovery from the loss of a majority
// can lose an acknowledgment, and its subscriber would never get another message.
func (t *turn) probe(page *messages.TopicPage) {
	forReserved := page.GetForReserved()
	if len(page.GetFrom()) == 0 {
		forReserved = t.State.GetHasReserved()
		t.State.HasReserved = false // until a page finds one
	}
	done := func() bool { return t.State.GetBusy() == 0 && !forReserved }
	visit := func(s *messages.TopicSubscriber) bool {
		t.State.HasReserved = t.State.GetHasReserved() || isReserved(s)
		if !s.GetBacksOff() {
			return t.probeIfDue(s)
		}
		return (page.GetRetryAll() || t.backoffIsOverdue(s)) && t.endBackoff(s)
	}
	if next := t.changePage(page.GetFrom(), done, visit); next != nil && !done() {
		t.sendToSelf(probe.Name(), &messages.TopicPage{From: next, RetryAll: page.GetRetryAll(), ForReserved: forReserved})
		return
	}
	t.State.TimerSet = false
}

// probeIfDue asks a subscriber about its batch or its reservation, and reports whether that was due.
func (t *turn) probeIfDue(s *messages.TopicSubscriber) bool {
	if (s.BatchEnd == nil && !isReserved(s)) || t.ageOfBatch(s)>>s.GetProbes() < probeAfter {
		return false
	}
	s.Probes++
	t.sendProbe(s)
	return true
}

// reconcile asks a page of subscribers whether they still subscribe, and whether their batches have ended.
func (t *turn) reconcile(page *messages.TopicPage) {
	next := t.changePage(page.GetFrom(), func() bool { return false }, func(s *messages.TopicSubscriber) bool {
		if isReserved(s) { // its turn may be about to commit, so the timer asks it later
			t.State.HasReserved = true
		} else {
			t.sendProbe(s)
		}
		return false
	})
	if next != nil {
		t.sendToSelf(protocol.TopicReconcile, &messages.TopicPage{From: next})
	}
}

func (t *turn) sendProbe(s *messages.TopicSubscriber) {
	h := protocol.TopicHeader{Relation: uint64(s.GetRelation()), Batch: s.GetBatch()}
	actors.ForLibrary(t).Send(&messages.Send{
		Kind: s.GetKind(), Key: s.GetKey(), Method: protocol.ProbeMethod, CorrelationId: h.Encode(),
	})
}
