package outbox

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// keptFailureTicks is how long a keptFailure waits for the repetition of its message. It outlasts an actor's backoff.
	keptFailureTicks = 200
	// keptCheckTicks is the interval at which kept failures are checked, and askAgainTicks that at which a retry is repeated.
	keptCheckTicks, askAgainTicks = 2, 40
	// keptBytesMin keeps a tiny Limits.SendBytes from hiding a few failures.
	keptBytesMin = 1 << 20
)

// keptFailure lets operators see one piece of failing work, however often a topic takes its message back. It also times the
// pause of a subscriber that backs off.
type keptFailure struct {
	record *failing.Record
	stream streamID
	// header is the correlation ID of the send that was taken back.
	header   string
	backsOff bool
	// The topic is asked for the repetition at the tick retryAt. The record is dropped at the tick until.
	retryAt, until uint64
}

func (k *keptFailure) bytes() int {
	w := k.record.Work
	return failureBytes + len(w.GetKey()) + len(w.GetName()) + len(w.GetPayload())
}

func (k *keptFailure) pauseUntil(tick uint64) { k.retryAt, k.until = tick, tick+keptFailureTicks }

// keepFailure moves the failures of a message that was taken back to Outbox.keptFailures.
func (a *Attempt) keepFailure() {
	o, s := a.outbox, a.send
	if s.failure == nil || a.reply.GetRejection().GetCode() != protocol.TakenBack {
		return
	}
	o.dropKeptFailure(s.pair())
	k := &keptFailure{record: s.failure, stream: a.stream.id, header: a.correlationID, backsOff: s.backsOff}
	s.failure = nil
	if o.env.KeptFailures.Load() >= max(o.env.Within(o.env.Cfg.Limits.SendBytes/2), keptBytesMin) {
		o.failing.Forget(k.record) // the topic's timer ends the pause
		return
	}
	k.record.Behind = func() []*failing.Record { return nil }
	k.record.RetryNow = func() { k.pauseUntil(min(k.retryAt, o.env.Tick)) }
	k.pauseUntil(o.env.Tick)
	if k.backsOff {
		k.pauseUntil(max(s.pausedUntil, o.env.Tick))
	}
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
	if !o.env.Every(keptCheckTicks) {
		return
	}
	var due []pair
	for p, k := range o.keptFailures {
		if k.until <= o.env.Tick && !o.delays(k.stream) {
			o.dropKeptFailure(p)
		} else if k.backsOff && k.retryAt <= o.env.Tick {
			due = append(due, p)
		}
	}
	slices.SortFunc(due, func(a, b pair) int {
		return cmp.Or(cmp.Compare(o.keptFailures[a].retryAt, o.keptFailures[b].retryAt),
			rows.CompareActors(a.from, b.from), rows.CompareActors(a.to, b.to))
	})
	limit := retriesMax
	if len(o.throttled) > 0 {
		limit = throttledRetriesMax
	}
	for i, p := range due {
		k := o.keptFailures[p]
		if i >= limit {
			k.until += keptCheckTicks // the topic has not been asked
			continue
		}
		k.retryAt = o.env.Tick + askAgainTicks
		request := o.retriesOf(p.from.Key)
		request.Retries = append(request.Retries, &messages.TopicReceipts_Receipt{Kind: p.to.Kind, Key: p.to.Key, CorrelationId: k.header})
	}
}

// These limit the retries of one check, so that healthy subscribers go first. The second applies while other sends wait.
const retriesMax, throttledRetriesMax = 200, 32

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
	o.keptUsage.Add(&o.env.KeptFailures, -o.keptFailures[p].bytes())
	delete(o.keptFailures, p)
}
