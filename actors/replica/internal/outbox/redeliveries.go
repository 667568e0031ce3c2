package outbox

import (
	"container/heap"

	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// After its pause, a redelivery has up to checksMax checks, checkTicks apart. They outlast an actor's backoff.
	checksMax, checkTicks = 5, 40
	// These limit the checks of one tick, so that healthy subscribers go first. The second applies while other sends wait.
	checksPerTick, throttledChecksPerTick = 100, 16
	// redeliveryBytesMin keeps a tiny Limits.SendBytes from hiding a few failures.
	redeliveryBytesMin = 1 << 20
)

// redelivery is a failing message that its topic has taken back, and will send again. It lets operators see one piece of failing
// work, however often that happens. It also times the pause of a subscriber that backs off; topic/backoff.go explains why the
// topic has a timer too.
type redelivery struct {
	record *failing.Record
	stream streamID
	pair   pair
	// header is the correlation ID of the send that was taken back.
	header   string
	backsOff bool
	// checkAt is the tick of the next check, and checks counts the earlier ones.
	checkAt uint64
	checks  int
	// index is its position in the redeliveryQueue.
	index int
}

func (r *redelivery) bytes() int {
	w := r.record.Work
	return failureBytes + len(w.GetKey()) + len(w.GetName()) + len(w.GetPayload())
}

// nothingBehind is the queue of a redelivery. Only its topic has the later messages, and it discards them if the operator asks.
type nothingBehind struct{}

// Count implements failing.Queue.
func (nothingBehind) Count() int { return 0 }

// Discard implements failing.Queue.
func (nothingBehind) Discard() []*failing.Record { return nil }

// awaitRedelivery takes over the failures of a message, if the attempt has taken it back.
func (ts *Topics) awaitRedelivery(a *Attempt) {
	s := a.send
	if s.failure == nil || a.reply.GetRejection().GetCode() != protocol.TakenBack {
		return
	}
	ts.dropRedelivery(s.pair())
	r := &redelivery{record: s.failure, stream: a.stream.id, pair: s.pair(), header: a.correlationID, backsOff: s.backsOff}
	s.failure = nil
	if ts.env.Redeliveries.Load() >= max(ts.env.Within(ts.env.Cfg.Limits.SendBytes/2), redeliveryBytesMin) {
		ts.failing.Forget(r.record) // the topic's timer ends the pause
		return
	}
	r.record.Behind = nothingBehind{}
	r.record.RetryNow = func() { ts.checks.move(r, min(r.checkAt, ts.env.Tick)) }
	r.checkAt = ts.env.Tick
	if r.backsOff {
		r.checkAt = max(s.pausedUntil, ts.env.Tick)
	}
	heap.Push(&ts.checks, r)
	ts.redeliveries[s.pair()] = r
	ts.usage.Add(&ts.env.Redeliveries, r.bytes())
}

// takeRedelivery removes and returns the redelivery that an attempt carries out, or nil.
func (ts *Topics) takeRedelivery(a *Attempt) *redelivery {
	r := ts.redeliveries[a.send.pair()]
	if r == nil || protocol.ParseTopicHeader(r.header).Number != protocol.ParseTopicHeader(a.correlationID).Number {
		return nil
	}
	ts.removeRedelivery(r.pair)
	return r
}

// checkRedeliveries ends the pauses that are over. It unlists the messages that were not repeated, as after the erasure of their
// publisher. throttled says whether other sends wait, and delays is Outbox.delays.
func (ts *Topics) checkRedeliveries(throttled bool, delays func(streamID) bool) {
	limit := checksPerTick
	if throttled {
		limit = throttledChecksPerTick
	}
	for ; limit > 0 && len(ts.checks) > 0 && ts.checks[0].checkAt <= ts.env.Tick; limit-- {
		r := ts.checks[0]
		// By now the topic would have repeated a message that it still has.
		if r.checks >= checksMax && !delays(r.stream) {
			ts.dropRedelivery(r.pair)
			continue
		}
		r.checks++
		ts.checks.move(r, ts.env.Tick+checkTicks)
		if to := r.pair.to; r.backsOff {
			request := ts.retriesOf(r.pair.from.Key)
			request.Retries = append(request.Retries, &messages.TopicReceipts_Receipt{Kind: to.Kind, Key: to.Key, CorrelationId: r.header})
		}
	}
}

func (ts *Topics) retriesOf(topic string) *messages.TopicReceipts {
	if ts.retries[topic] == nil {
		ts.retries[topic] = &messages.TopicReceipts{}
	}
	return ts.retries[topic]
}

// retryInherited ends the pauses that an earlier master has left in a topic, because this program may have the fix. Such a topic
// shows itself by its timer.
func (ts *Topics) retryInherited(topic string) {
	isNew := ts.env.Tick-ts.loadedAt < uint64(2*protocol.ProbeInterval/ts.env.Cfg.Limits.Tick)
	if isNew && ts.env.Writes(feature.SubscriberBackoff) {
		ts.retriesOf(topic).RetryAll = true
	}
}

// endPauses ends the pauses of a topic's subscribers.
func (ts *Topics) endPauses(topic string) {
	for p, r := range ts.redeliveries {
		if p.from.Key == topic {
			r.record.EndPause()
		}
	}
}

func (ts *Topics) dropRedelivery(p pair) {
	if r := ts.redeliveries[p]; r != nil {
		ts.failing.Forget(r.record) // its hold, if it has one, stays
		ts.removeRedelivery(p)
	}
}

func (ts *Topics) removeRedelivery(p pair) {
	r := ts.redeliveries[p]
	r.record.RetryNow = nil
	heap.Remove(&ts.checks, r.index)
	ts.usage.Add(&ts.env.Redeliveries, -r.bytes())
	delete(ts.redeliveries, p)
}
