package replica

import (
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// record adds the effects of a turn to the open entry. The reply waits for its commit.
func (m *master) record(a *activation, t *turn, done *actors.Effects, reply *messages.Reply) {
	e := &messages.Turn{
		Kind: a.ID.Kind, Key: a.ID.Key, Method: t.Name(), BehaviorVersion: a.Behavior.Version(),
		Reply: done.Reply, Rejection: done.Rejection,
	}
	m.parts[a.pt.Offset].indexes.record(a, done)
	size := m.recordState(a, done, e)
	if !done.Deleted {
		size += m.recordBuckets(a, done, e)
	}
	if len(done.Timers) > 0 {
		e.Timers = done.Timers
		if t.Fired != nil && m.r.env.Planted("timer-twice") {
			e.Timers = slices.DeleteFunc(slices.Clone(e.GetTimers()), func(c *messages.TimerChange) bool { return c.GetName() == t.Fired.GetName() })
		}
		m.timers.plantDefects(t.Fired, e.GetTimers())
		m.timers.changed(a, e.GetTimers(), m.open)
	}
	e.Sends, e.Events, e.Works = done.Sends, done.Events, done.Works
	reply.Version = a.version
	if a.ID.Kind == actors.SubscriptionKind {
		m.r.subscriptionChanged(e)
	}
	if m.r.env.WritesLevel2() {
		e.DurationUs, e.Caller = uint32(min(t.took.Microseconds(), math.MaxUint32)), t.req.Call.GetCaller()
	}
	m.seal(t, e, reply, size)
}

func (m *master) recordState(a *activation, done *actors.Effects, e *messages.Turn) int {
	b := m.open
	switch {
	case done.Deleted:
		e.State = &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}
		a.version, a.state = 0, nil
		m.unwrittenBuckets(a.ID).Clear(&b.index)
	case writesState(a, done):
		a.version++
		e.Version = a.version
		e.State = rows.StateChange(a.state, done.State)
		a.state = done.State
		m.warnLargeState(a)
	default:
		return 0
	}
	m.rows.record(a, b)
	if d := e.GetState().GetDelta(); d != nil {
		return len(d.GetMiddle())
	}
	return len(done.State)
}

// writesState reports whether a turn writes its actor's row. An actor with buckets or timers
// has a row too, so that lists show it. So has one with tasks, if an older version must not run them.
func writesState(a *activation, done *actors.Effects) bool {
	return done.Changed || a.version == 0 && (len(done.Buckets)+len(done.Timers) > 0 || len(done.Works) > 0 && a.Behavior.Version() > 1)
}

// warnLargeState warns once of a large state.
func (m *master) warnLargeState(a *activation) {
	if len(a.state) < stateWarn || a.warned {
		return
	}
	a.warned = true
	m.r.env.Logger.Warn("large actor state; move growing data to buckets",
		"actor", a.ID.String(), "bytes", len(a.state))
}

func (m *master) recordBuckets(a *activation, done *actors.Effects, e *messages.Turn) int {
	if len(done.Buckets) == 0 {
		return 0
	}
	e.Buckets = done.Buckets
	m.unwrittenBuckets(a.ID).Add(e.GetBuckets(), &m.open.index)
	size := 0
	for _, w := range e.GetBuckets() {
		size += len(w.GetKey()) + len(w.GetValue()) + 32
	}
	return size
}

// unwrittenBuckets has the writes to an actor's buckets until the store has them.
func (m *master) unwrittenBuckets(id actors.ActorID) *rows.Overlay {
	if a := m.active.Get(id); a != nil {
		m.unwritten[id] = a.overlay
	} else if m.unwritten[id] == nil {
		m.unwritten[id] = &rows.Overlay{}
	}
	return m.unwritten[id]
}

// recordEnd ends a send, timer or task without a turn.
func (m *master) recordEnd(id actors.ActorID, t *turn, why *messages.Rejection) {
	e := &messages.Turn{Kind: id.Kind, Key: id.Key, Rejection: why}
	m.seal(t, e, &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: why}, 0)
	m.r.env.Wake()
}

// seal numbers the sends and tasks of a turn, adds its cause and its answer, and puts all
// of it into the open entry.
func (m *master) seal(t *turn, e *messages.Turn, reply *messages.Reply, size int) {
	b := m.open
	e.Offset = t.pt.Offset
	if cause := t.req.Call.GetCause(); cause != nil {
		size += m.sealCause(e, cause)
	}
	if len(e.GetSends()) > 0 {
		m.outbox.number(t.pt.Offset, e.GetSends())
		if m.r.env.Planted("send-ungated") {
			m.outbox.recall(&messages.Entry{Turns: []*messages.Turn{e}})
		}
	}
	m.tasks.number(t.pt.Offset, e.GetWorks())
	if t.req.Span != nil {
		size += m.traceEffects(t, e)
	}
	if t.session != nil {
		e.Request, e.Digest = t.req.Call.GetRequest(), t.digest
		if t.Delivery == nil { // a repeated send has the same bytes
			if content := t.content(); content != t.digest {
				e.Content = content
			}
		}
		s := t.session
		m.endRunning(t)
		stored := s.Add(e, m.clock.sessionTime(), 0, m.r.env.Cfg.Limits.StoredReplyBytes)
		stored.Batch = b.number
		b.answers = append(b.answers, stored)
	}
	m.addTurn(e)
	b.bytes += len(e.GetKey()) + len(e.GetReply()) + len(e.GetRejection().GetMessage()) + size + 96 + moreBytes(e)
	b.more, b.urgent = b.more || apply.HasMore(e), b.urgent || !t.slow
	if m.r.env.Planted("ungated-reply") {
		m.answer(t.req, reply)
	} else {
		b.replies = append(b.replies, gated{t.req, reply})
	}
	for _, again := range t.again {
		b.replies = append(b.replies, gated{again, cloneReply(reply)})
	}
	if b.bytes > m.r.env.Cfg.Limits.EntryBytes {
		m.r.env.Reached("an entry was full")
		m.queue = append(m.queue, b)
		m.open = m.nextBatch()
	}
}

// sealCause records the cause of the turn. The receiver of a send sends its reply, or after
// a rejection the compensation, in the same entry.
func (m *master) sealCause(e *messages.Turn, cause *messages.Cause) int {
	e.Cause = cause
	d := cause.GetDelivery()
	if d == nil {
		return 32
	}
	if c := d.GetIfRejected(); c != nil && e.GetRejection() != nil && !m.r.env.Planted("compensation-lost") {
		e.Sends = append(e.Sends, answerTo(d, c.GetMethod(), c.GetPayload()))
	}
	if method := d.GetReplyTo(); method != "" && e.GetRejection() == nil && !m.r.env.Planted("reply-lost") {
		// The reply moves into the send: it would be in the entry twice, and only the sender reads it.
		e.Sends, e.Reply = append(slices.Clip(e.GetSends()), answerTo(d, method, e.GetReply())), nil
	}
	e.Cause = &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{
		Source: d.GetSource(), Sequence: d.GetSequence(), FromKind: d.GetFromKind(), FromKey: d.GetFromKey(), GiveUp: d.GetGiveUp(),
	}}}
	return len(d.GetFromKey()) + len(d.GetGiveUp()) + 48
}

// answerTo is a send back to the sender of a delivery.
func answerTo(d *messages.Delivery, method string, payload []byte) *messages.Send {
	return &messages.Send{Kind: d.GetFromKind(), Key: d.GetFromKey(), Method: method, Payload: payload, CorrelationId: d.GetCorrelationId()}
}

// moreBytes estimates what the rarer effects of a turn add to its entry.
func moreBytes(e *messages.Turn) int {
	n := 0
	for _, s := range e.GetSends() {
		n += len(s.GetKey()) + len(s.GetPayload()) + len(s.GetIfRejected().GetPayload()) + 64
	}
	for _, t := range e.GetTimers() {
		n += len(t.GetName()) + len(t.GetTimer().GetPayload()) + len(t.GetTimer().GetCron()) + len(t.GetTimer().GetZone()) + 64
	}
	for _, v := range e.GetEvents() {
		n += len(v.GetType()) + len(v.GetPayload()) + 48
	}
	for _, w := range e.GetWorks() {
		n += proto.Size(w)
	}
	return n
}

// stateWarn is the size in bytes from which a state is logged as large.
const stateWarn = 64 << 10
