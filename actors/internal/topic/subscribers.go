package topic

import (
	"encoding/binary"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// batchMax and batchBytes limit a batch, and so what a slow subscriber keeps in its stream.
	batchMax   = 32
	batchBytes = 64 << 10
	// inFlightMax makes the batches of a large topic smaller, because the other sends of its partition wait behind them.
	inFlightMax = 128 << 10
)

// subscriberKey returns the key of a subscription. It has the ID, because a new subscription can overtake the end of the
// previous one. An actor's key may be too long for it. Keys are in the order of the ring, so a page of subscribers
// shares a few streams and blocks of rows.
func subscriberKey(actor actors.ActorID, relation uint64) string {
	key := binary.BigEndian.AppendUint16(make([]byte, 0, 14), uint16(protocol.KeyPosition(actor.Key)>>48))
	key = binary.BigEndian.AppendUint64(key, protocol.ActorHash(actor.Kind, actor.Key))
	return string(binary.BigEndian.AppendUint32(key, uint32(relation)))
}

func (t *turn) subscribe(r *messages.Relation) {
	key := subscriberKey(t.From(), uint64(r.GetId()))
	s, found := subscribers.Get(t, key)
	if !found {
		s = &messages.TopicSubscriber{Kind: t.From().Kind, Key: t.From().Key, Relation: r.GetId(), Handled: t.State.GetNewest()}
		t.State.Subscribers++
		t.State.Current++
		t.State.Fastest = t.State.GetNewest()
	}
	s.Method = r.GetMethod()
	subscribers.Put(t, key, s)
}

func (t *turn) unsubscribe(r *messages.Relation) {
	key := subscriberKey(t.From(), uint64(r.GetId()))
	s, found := subscribers.Get(t, key)
	if !found {
		return
	}
	if s.BatchEnd != nil {
		t.State.Busy--
	}
	t.move(s, t.State.GetNewest())
	t.State.Current--
	t.State.Subscribers--
	subscribers.Delete(t, key)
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
	t.move(s, s.GetBatchEnd())
	t.State.Fastest = max(t.State.GetFastest(), s.GetHandled())
	t.State.Busy--
	s.BatchEnd, s.Sent, s.Probes = nil, 0, 0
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
	from := string(t.State.GetCursor())
	t.State.Cursor = nil
	rows := 0
	for key, s := range subscribers.Range(t, from, "") {
		if t.waiting() == 0 {
			return
		}
		if rows == pageRows || t.full() {
			t.State.Cursor = []byte(key)
			return
		}
		rows++
		if t.sendBatch(s) {
			subscribers.Put(t, key, s)
		}
	}
}

// sendBatch sends the next messages to a subscriber, and reports whether it was waiting.
func (t *turn) sendBatch(s *messages.TopicSubscriber) bool {
	if s.BatchEnd != nil || s.GetHandled() == t.State.GetNewest() {
		return false
	}
	numbers, end := t.nextBatch(s)
	t.State.Busy++
	s.Batch++
	s.BatchEnd, s.Interrupted = &end, false
	s.Sent = t.Now().Unix()
	lib := actors.ForLibrary(t)
	if len(numbers) == 0 || (t.sends > 0 && s.GetBatch()%8 == 0 && lib.Planted("subscriber-skipped")) {
		t.endBatch(s)
		return true
	}
	h := protocol.TopicHeader{Relation: uint64(s.GetRelation()), Batch: s.GetBatch(), Left: uint64(len(numbers))}
	h.DiscardUntil = s.GetDiscardUntil()
	for _, number := range numbers {
		h.Previous, h.Number = h.Number, number
		h.Left--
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

// nextBatch returns the messages of a subscriber's next batch, and where it ends. It lacks those that were erased.
func (t *turn) nextBatch(s *messages.TopicSubscriber) (numbers []uint64, end uint64) {
	size := min(max(inFlightMax/t.State.GetSubscribers(), 1), batchMax)
	if s.GetInterrupted() {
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
	for _, s := range receipts.GetSends() {
		t.answered(actors.ActorID{Kind: s.GetKind(), Key: s.GetKey()}, s.GetCorrelationId())
	}
}

func (t *turn) answered(subscriber actors.ActorID, header string) {
	h := protocol.ParseTopicHeader(header)
	key := subscriberKey(subscriber, h.Relation)
	s, found := subscribers.Get(t, key)
	if !found || s.BatchEnd == nil || s.GetBatch() != h.Batch {
		return
	}
	if why := t.Failure(); why != nil && !s.GetInterrupted() {
		end := h.Number
		if why.GetCode() == protocol.TakenBack {
			end--
		}
		if why.GetMessage() == protocol.DiscardedWithLag {
			s.DiscardUntil = t.State.GetNewest()
		}
		end = min(max(end, s.GetHandled()), s.GetBatchEnd()) // after a loss of data, the batch may be another one
		s.BatchEnd, s.Interrupted = &end, true
	}
	if h.Left == 0 {
		t.endBatch(s)
		if !t.full() {
			t.sendBatch(s)
		}
	}
	subscribers.Put(t, key, s)
}

// probe asks a page of subscribers about their old batches, with pauses that double. A recovery from the loss of a majority
// can lose an acknowledgment, and its subscriber would never get another message.
func (t *turn) probe(page *messages.TopicPage) {
	if t.State.GetBusy() == 0 {
		t.State.TimerSet = false
		return
	}
	rows := 0
	for key, s := range subscribers.Range(t, string(page.GetFrom()), "") {
		if rows == pageRows {
			t.sendToSelf(probe.Name(), &messages.TopicPage{From: []byte(key)})
			return
		}
		rows++
		if s.BatchEnd == nil || t.Now().Sub(time.Unix(s.GetSent(), 0))>>s.GetProbes() < probeAfter {
			continue
		}
		s.Probes++
		subscribers.Put(t, key, s)
		h := protocol.TopicHeader{Relation: uint64(s.GetRelation()), Batch: s.GetBatch()}
		actors.ForLibrary(t).Send(&messages.Send{
			Kind: s.GetKind(), Key: s.GetKey(), Method: protocol.ProbeMethod, CorrelationId: h.Encode(),
		})
	}
	t.State.TimerSet = false
}
