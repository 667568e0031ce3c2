package outbox

import (
	"container/heap"

	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// After its pause, a keptFailure has up to checksMax checks, checkTicks apart. They outlast an actor's backoff.
	checksMax, checkTicks = 5, 40
	// These limit the checks of one tick, so that healthy subscribers go first. The second applies while other sends wait.
	checksPerTick, throttledChecksPerTick = 100, 16
	// keptBytesMin keeps a tiny Limits.SendBytes from hiding a few failures.
	keptBytesMin = 1 << 20
)

// keptFailure lets operators see one piece of failing work, however often a topic takes its message back. It also times the
// pause of a subscriber that backs off; topic/backoff.go explains why the topic has a timer too.
type keptFailure struct {
	record *failing.Record
	stream streamID
	pair   pair
	// header is the correlation ID of the send that was taken back.
	header   string
	backsOff bool
	// checkAt is the tick of the next check, and checks counts the earlier ones.
	checkAt uint64
	checks  int
	// index is its position in the keptQueue.
	index int
}

func (k *keptFailure) bytes() int {
	w := k.record.Work
	return failureBytes + len(w.GetKey()) + len(w.GetName()) + len(w.GetPayload())
}

// keepFailure moves the failures of a message that was taken back to Outbox.keptFailures.
func (a *Attempt) keepFailure() {
	o, s := a.outbox, a.send
	if s.failure == nil || a.reply.GetRejection().GetCode() != protocol.TakenBack {
		return
	}
	o.dropKeptFailure(s.pair())
	k := &keptFailure{record: s.failure, stream: a.stream.id, pair: s.pair(), header: a.correlationID, backsOff: s.backsOff}
	s.failure = nil
	if o.env.KeptFailures.Load() >= max(o.env.Within(o.env.Cfg.Limits.SendBytes/2), keptBytesMin) {
		o.failing.Forget(k.record) // the topic's timer ends the pause
		return
	}
	k.record.Behind = func() []*failing.Record { return nil }
	k.record.RetryNow = func() { o.keptQueue.move(k, min(k.checkAt, o.env.Tick)) }
	k.checkAt = o.env.Tick
	if k.backsOff {
		k.checkAt = max(s.pausedUntil, o.env.Tick)
	}
	heap.Push(&o.keptQueue, k)
	o.keptFailures[s.pair()] = k
	o.keptUsage.Add(&o.env.KeptFailures, k.bytes())
}

// resumeFailure gives those failures to the repetition of their message.
func (a *Attempt) resumeFailure() {
	o, s := a.outbox, a.send
	if !s.ofTopic() || s.failure != nil {
		return
	}
	k := o.keptFailures[s.pair()]
	if k != nil && protocol.ParseTopicHeader(k.header).Number == protocol.ParseTopicHeader(a.correlationID).Number {
		o.removeKeptFailure(s.pair())
		o.setFailure(a.stream, s, k.record)
		s.followsBackoff = k.backsOff
	}
}

// checkKeptFailures ends the pauses that are over. It unlists the messages that were not repeated, as after the erasure of their
// publisher.
func (o *Outbox) checkKeptFailures() {
	limit := checksPerTick
	if len(o.throttled) > 0 {
		limit = throttledChecksPerTick
	}
	for ; limit > 0 && len(o.keptQueue) > 0 && o.keptQueue[0].checkAt <= o.env.Tick; limit-- {
		k := o.keptQueue[0]
		// By now the topic would have repeated a message that it still has.
		if k.checks >= checksMax && !o.delays(k.stream) {
			o.dropKeptFailure(k.pair)
			continue
		}
		k.checks++
		o.keptQueue.move(k, o.env.Tick+checkTicks)
		if to := k.pair.to; k.backsOff {
			request := o.retriesOf(k.pair.from.Key)
			request.Retries = append(request.Retries, &messages.TopicReceipts_Receipt{Kind: to.Kind, Key: to.Key, CorrelationId: k.header})
		}
	}
}

// delays reports whether a stream may have a repetition that has not had its attempt.
func (o *Outbox) delays(id streamID) bool {
	st := o.streams[id]
	return st != nil && (st.throttled || st.tail != nil)
}

func (o *Outbox) retriesOf(topic string) *messages.TopicReceipts {
	if o.retries[topic] == nil {
		o.retries[topic] = &messages.TopicReceipts{}
	}
	return o.retries[topic]
}

// retryInherited ends the pauses that an earlier master has left in a topic, because this program may have the fix. Such a topic
// shows itself by its timer.
func (o *Outbox) retryInherited(topic string) {
	isNew := o.env.Tick-o.loadedAt < uint64(2*protocol.ProbeInterval/o.env.Cfg.Limits.Tick)
	if isNew && o.env.Writes(feature.SubscriberBackoff) {
		o.retriesOf(topic).RetryAll = true
	}
}

// hurryKeptFailures ends the pauses of a topic's subscribers.
func (o *Outbox) hurryKeptFailures(topic string) {
	for p, k := range o.keptFailures {
		if p.from.Key == topic {
			k.record.Hurry()
		}
	}
}

func (o *Outbox) dropKeptFailure(p pair) {
	if k := o.keptFailures[p]; k != nil {
		o.failing.Forget(k.record) // its hold, if it has one, stays
		o.removeKeptFailure(p)
	}
}

func (o *Outbox) removeKeptFailure(p pair) {
	k := o.keptFailures[p]
	k.record.RetryNow = nil
	heap.Remove(&o.keptQueue, k.index)
	o.keptUsage.Add(&o.env.KeptFailures, -k.bytes())
	delete(o.keptFailures, p)
}
