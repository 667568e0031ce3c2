package master

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/outbox"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/tasks"
	"github.com/ringmaster/ringmaster/actors/replica/internal/timers"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// recorder adds the effects of turns to the open entry.
type recorder struct {
	env      *shared.Env
	ledger   *ledger
	clock    *apply.Clock
	pipeline *pipeline
	sessions *sessions
	active   *activations
	sets     *timers.Sets
	outbox   *outbox.Outbox
	tasks    *tasks.Table
	verdicts *verdicts
	// indexes is indexed by the partition's offset.
	indexes []indexes
	// warnAt is the tick from which a large state is logged again.
	warnAt uint64
}

// These estimate, in bytes, what the parts of an entry take besides their keys and payloads.
// An entry is closed by its estimated size; see entry_size.go for the bound.
const (
	turnOverhead        = 96
	bucketOverhead      = 32
	causeOverhead       = 32
	deliveryOverhead    = 48
	sendOverhead        = 64
	timerOverhead       = 64
	taskOverhead        = 72
	eventOverhead       = 48
	indexChangeOverhead = 16
)

// record adds the effects of a turn to the open entry. The reply waits for its commit.
func (rc *recorder) record(a *activation, t *turn, done *actors.Effects, reply *messages.Reply) {
	rc.pipeline.makeWay(a.ID)
	rc.pipeline.makeRoom(t)
	rc.ledger.holdResult(t.req, t.size.prepared)
	a.readLocks = nil // only an expiry gets here in spite of them
	if t.Atomic.GetForward() {
		rc.startForwarded(t, reply)
	}
	e := &messages.Turn{
		Kind: a.ID.Kind, Key: a.ID.Key, Method: t.Name(), BehaviorVersion: cmp.Or(done.Version, a.Behavior.Version()),
		Reply: done.Reply, Rejection: done.Rejection, Asked: t.asked(), Sample: done.Sample,
	}
	if len(rc.verdicts.actors) > 0 {
		rc.verdicts.recorded(a, t, done)
	}
	rc.indexes[a.pt.Offset].record(a, done)
	before := a.state
	size := rc.recordState(a, done, e) + len(e.GetAsked()) + len(e.GetSample())
	if !done.Deleted {
		size += rc.recordBuckets(a, done, e)
	}
	if len(done.Timers) > 0 {
		e.Timers = done.Timers
		rc.plantedWrongTimers(t.Fired, e)
		a.setTimers(rc.sets.Change(a.pt, a.ID, a.timers, e.GetTimers(), &rc.pipeline.open.index))
	}
	e.Sends, e.Events, e.Works = done.Sends, done.Events, done.Works
	rc.noteTopics(a, done.Sends)
	if done.Erased {
		rc.recordErasure(a, e)
	}
	reply.Version, a.changed = a.version, rc.pipeline.open
	if done.Deleted || len(done.Timers) > 0 {
		a.timersChanged = a.changed
	}
	if a.ID.Kind == actors.SubscriptionKind {
		recordSubscription(rc.env, e, before, a.state)
	}
	if feature.TurnDetails.InUse(rc.env.Table()) {
		e.DurationUs = t.tookMicroseconds()
		e.Caller = t.req.Call.GetCaller()
	}
	if len(done.Broadcasts) > 0 && rc.env.Cfg.Broadcast != nil {
		rc.pipeline.open.broadcasts = append(rc.pipeline.open.broadcasts, done.Broadcasts...)
		size += broadcastBytes(done.Broadcasts)
	}
	rc.pipeline.open.report(t.reports...)
	if s := done.Spans; s != nil {
		rc.pipeline.open.spans = append(rc.pipeline.open.spans, s.Finished...)
		t.untracedTimers = s.UntracedTimers
	}
	if isTopicTurn(e, protocol.TopicErase) {
		erasure := rc.erasureOfTopics(a.pt, nil, nil)
		erasure.Offset = a.pt.Offset
		rc.pipeline.addTurn(erasure)
	}
	rc.appendTurn(t, e, reply, size, done)
}

func (rc *recorder) recordState(a *activation, done *actors.Effects, e *messages.Turn) int {
	b := rc.pipeline.open
	switch {
	case done.Deleted:
		e.State = &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}
		a.version, a.state = 0, nil
		rc.active.unwrittenBuckets(a.ID).Clear(&b.index)
		a.buckets.forget()
	case writesState(a, done):
		a.version++
		e.Version = a.version
		e.State = rows.StateChange(rc.deltaBase(a), done.State)
		a.state = done.State
		rc.warnLargeState(a)
	default:
		return 0
	}
	rc.active.unwritten.record(a, b, e.GetBehaviorVersion())
	if d := e.GetState().GetDelta(); d != nil {
		return len(d.GetMiddle())
	}
	return len(done.State)
}

// writesState reports whether a turn writes its actor's row. An actor with buckets or timers has a row too, so
// that lists show it. So does an actor with tasks, if an older version of its behavior must not run them.
func writesState(a *activation, done *actors.Effects) bool {
	return done.Changed ||
		(a.version == 0 && (len(done.Buckets)+len(done.Timers) > 0 || (len(done.Works) > 0 && a.Behavior.Version() > 1)))
}

// warnTicks is the least time between two warnings of a group about large states: ten seconds by default.
const warnTicks = 200

// warnLargeState logs a large state, at most once per activation.
func (rc *recorder) warnLargeState(a *activation) {
	if len(a.state) < actors.StateBytesWarn || a.warned || rc.env.Tick < rc.warnAt {
		return
	}
	a.warned, rc.warnAt = true, rc.env.Tick+warnTicks
	actor := a.ID.String()
	size := len(a.state)
	rc.pipeline.open.report(func() {
		rc.env.Logger.Warn("large actor state; move growing data to buckets", "actor", actor, "bytes", size)
	})
}

func (rc *recorder) recordBuckets(a *activation, done *actors.Effects, e *messages.Turn) int {
	if len(done.Buckets) == 0 {
		return 0
	}
	e.Buckets = done.Buckets
	rc.active.unwrittenBuckets(a.ID).Add(e.GetBuckets(), &rc.pipeline.open.index)
	if !plantedScanOutlastsWrite(rc.env) {
		a.buckets.forget()
	}
	size := 0
	for _, w := range e.GetBuckets() {
		size += len(w.GetBucket()) + len(w.GetKey()) + len(w.GetValue()) + bucketOverhead
	}
	a.effectBytes += size
	return size
}

// recordEnd ends a send or timer, or records the step of a task, without a handler. why may be nil.
func (rc *recorder) recordEnd(id actors.ActorID, t *turn, why *messages.Rejection) {
	e := &messages.Turn{Kind: id.Kind, Key: id.Key, Rejection: why}
	rc.appendTurn(t, e, &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: why}, 0, &actors.Effects{})
	rc.env.Wake()
}

// appendTurn numbers the sends and tasks of a turn, adds its cause and its answer, and puts all
// of it into the open entry.
func (rc *recorder) appendTurn(t *turn, e *messages.Turn, reply *messages.Reply, size int, done *actors.Effects) {
	b := rc.pipeline.open
	e.Offset = t.pt.Offset
	if cause := t.req.Call.GetCause(); cause != nil {
		size += rc.recordCause(e, cause)
	}
	if reply.Origin != 0 || reply.ReplyDropped || t.replyLost {
		size += recordForwarded(rc.env, t, e, reply)
	}
	e.Unanswered = t.unanswered
	if t.local != nil {
		e.Local = t.local
		size += localBytes(t.local)
	} else if d := t.decision; d != nil {
		e.Decides, e.After = true, d.after
	}
	// A decision only passes on the rejection of a later actor, whose own turn has written the notes.
	if t.decision == nil && t.Atomic != nil && mayHaveData(e.GetRejection()) {
		rc.noteRejection(t)
	}
	t.visit.leave()
	if t.Atomic != nil {
		reply.Crowded = t.crowded
	}
	if t.Delivery != nil {
		rc.verdicts.sendEnded(t)
	}
	if len(e.GetSends()) > 0 {
		rc.outbox.Number(t.pt.Offset, e.GetSends())
		if !rc.plantedSendBeforeCommit(e) {
			rc.outbox.Recorded(e)
		}
	}
	if t.req.Span != nil && !protocol.PropertiesOf(e.GetKind()).Relays {
		size += rc.traceEffects(t, e)
	}
	if len(e.GetWorks())+len(done.Canceled)+len(done.Stopped) > 0 || e.GetCause().GetWork() != nil {
		rc.tasks.Record(t.pt, e, done.Canceled, done.Stopped)
	}
	if e.Erasure != nil {
		rc.tasks.CancelAll(t.pt, e)
	}
	if t.session != nil {
		e.Request = t.req.Call.GetRequest()
		e.Digest = t.digest
		e.Content = t.storedContent()
		s := t.session
		t.leaveSession()
		if rc.sessions.storesApart(s, e) {
			size += markLargeReply(e, done)
		}
		rc.sessions.addUncommitted(s, e, b)
		e.SoleAnswer = !e.ReplyApart && rc.sessions.hasOnly(s, e.GetRequest())
	}
	rc.pipeline.addTurn(e)
	b.bytes += len(e.GetKey()) + len(e.GetReply()) + len(e.GetRejection().GetMessage()) + size + turnOverhead + otherEffectsBytes(e)
	b.otherEffects = b.otherEffects || apply.HasOtherEffects(e)
	b.urgent = b.urgent || !t.slow
	if !rc.plantedReplyBeforeCommit(t, reply) {
		b.replies = append(b.replies, heldReply{t.req, reply})
	}
	for _, again := range t.again {
		b.replies = append(b.replies, heldReply{again, cloneReply(reply)})
	}
	rc.closeIfFull()
}

// markLargeReply makes a turn store its reply in a row of its own, and returns how many bytes that adds to the turn's state.
// If the reply equals the new state, the turn has those bytes only once, and both rows point to them.
func markLargeReply(e *messages.Turn, done *actors.Effects) int {
	e.ReplyApart = true
	if !done.Changed || !bytes.Equal(e.GetReply(), done.State) {
		return 0
	}
	logged := len(e.GetState().GetWhole()) + len(e.GetState().GetDelta().GetMiddle())
	e.State = &messages.StateChange{Change: &messages.StateChange_Whole{Whole: done.State}}
	e.Reply, e.ReplyIsState = nil, true
	return len(done.State) - logged
}

// appendUnanswered adds a turn without effects and without an answer to the open entry.
func (rc *recorder) appendUnanswered(t *turn, e *messages.Turn, size int) {
	b := rc.pipeline.open
	e.Offset = t.pt.Offset
	rc.pipeline.addTurn(e)
	b.bytes = b.bytes + len(e.GetKey()) + size + turnOverhead
	b.urgent = true
	rc.closeIfFull()
}

func (rc *recorder) closeIfFull() {
	// The turns of a segment are atomic only because they share one entry.
	if rc.pipeline.open.bytes > rc.env.Cfg.Limits.EntryBytes && !rc.pipeline.keepsOpen {
		rc.env.Reached("an entry was full")
		rc.pipeline.closeOpen()
	}
}

// recordCause records the cause of the turn. The receiver of a send sends its reply, or after
// a rejection the compensation, in the same entry.
func (rc *recorder) recordCause(e *messages.Turn, cause *messages.Cause) int {
	e.Cause = cause
	if done := cause.GetWork(); done != nil && done.GetError() == nil {
		return causeOverhead // it has only two numbers
	}
	if a := cause.GetAtomic(); a != nil {
		return recordAtomicCause(e, a)
	}
	d := cause.GetDelivery()
	if d == nil {
		return causeOverhead + proto.Size(cause)
	}
	if c := d.GetIfRejected(); c != nil && e.GetRejection() != nil && !plantedCompensationLost(rc.env) {
		back := answerTo(d, c.GetMethod(), c.GetPayload())
		if rc.env.Writes(feature.RejectionsInSends) && !plantedRejectionLost(rc.env) {
			back.Rejection = e.GetRejection()
		}
		e.Sends = append(e.Sends, back)
	}
	if method := d.GetReplyTo(); method != "" && e.GetRejection() == nil && !plantedReplyLost(rc.env) {
		// The reply moves into the send: it would be in the entry twice, and only the sender reads it.
		e.Sends = append(slices.Clip(e.GetSends()), answerTo(d, method, e.GetReply()))
		e.Reply = nil
	}
	logged := &loggedDelivery{delivery: messages.Delivery{
		Source: d.GetSource(), Sequence: d.GetSequence(), FromKind: d.GetFromKind(), FromKey: d.GetFromKey(),
		GiveUp: d.GetGiveUp(), ReplyTo: d.GetReplyTo(),
	}}
	e.Cause, logged.cause.Cause, logged.choice.Delivery = &logged.cause, &logged.choice, &logged.delivery
	return len(d.GetFromKey()) + len(d.GetGiveUp()) + len(d.GetReplyTo()) + deliveryOverhead
}

// loggedDelivery lets the cause of a turn that handles a send take one allocation.
type loggedDelivery struct {
	cause    messages.Cause
	choice   messages.Cause_Delivery
	delivery messages.Delivery
}

// recordAtomicCause is recordCause for an atomic send.
func recordAtomicCause(e *messages.Turn, a *messages.AtomicSend) int {
	if method := a.GetReplyTo(); method != "" && e.GetRejection() == nil {
		e.Sends = append(slices.Clip(e.GetSends()), &messages.Send{
			Kind: a.GetFromKind(), Key: a.GetFromKey(), Method: method, Payload: e.GetReply(), CorrelationId: a.GetCorrelationId(),
		})
		e.Reply = nil
	}
	logged := &messages.AtomicSend{
		FromKind: a.GetFromKind(), FromKey: a.GetFromKey(), Locked: a.GetLocked(), ReplyTo: a.GetReplyTo(), Forward: a.GetForward(),
	}
	e.Cause = &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: logged}}
	e.After = a.GetAfter()
	return atomicCauseBytes(a)
}

// atomicCauseBytes estimates what a cause adds to its entry. a may be nil.
func atomicCauseBytes(a *messages.AtomicSend) int {
	if a == nil {
		return 0
	}
	size := len(a.GetFromKey()) + len(a.GetReplyTo()) + deliveryOverhead
	for _, name := range a.GetLocked() {
		size += len(name.GetKind()) + len(name.GetKey()) + causeOverhead
	}
	return size
}

// answerTo is a send back to the sender of a delivery.
func answerTo(d *messages.Delivery, method string, payload []byte) *messages.Send {
	return &messages.Send{
		Kind: d.GetFromKind(), Key: d.GetFromKey(), Method: method, Payload: payload,
		CorrelationId: d.GetCorrelationId(),
	}
}

// otherEffectsBytes estimates what the rarer effects of a turn add to its entry.
func otherEffectsBytes(e *messages.Turn) int {
	n := 0
	for _, s := range e.GetSends() {
		n += len(s.GetKey()) + len(s.GetPayload()) + len(s.GetIfRejected().GetPayload()) + len(s.GetRejection().GetMessage()) + sendOverhead
		if trace := s.GetTrace(); trace != nil {
			n += proto.Size(trace)
		}
	}
	for _, t := range e.GetTimers() {
		timer := t.GetTimer()
		n += len(t.GetName()) + len(timer.GetPayload()) + len(timer.GetCron()) + len(timer.GetZone()) + timerOverhead
	}
	for _, v := range e.GetEvents() {
		n += len(v.GetType()) + len(v.GetPayload()) + eventOverhead
	}
	for _, task := range e.GetWorks() {
		n += taskBytes(task)
	}
	return n + binary.MaxVarintLen64*(len(e.GetCanceledTasks())+len(e.GetStoppedTasks()))
}

// broadcastBytes counts toward an entry's size although the entry lacks broadcasts, so that the limit of entries bounds them.
func broadcastBytes(list []*messages.Broadcast) (n int) {
	for _, b := range list {
		n += protocol.BroadcastBytes(b)
	}
	return n
}

// taskBytes estimates what a new task adds to its entry.
func taskBytes(task *messages.Work) int {
	n := tasks.RowBytes(task) + len(task.GetName()) + len(task.GetDone()) + len(task.GetIfFailed().GetMethod()) +
		len(task.GetLabel()) + len(task.GetOnProgress()) + len(task.GetUid()) + len(task.GetState().GetNode()) + taskOverhead
	if trace := task.GetTrace(); trace != nil {
		n += proto.Size(trace)
	}
	return n
}

// traceEffects puts a turn's trace context into its timers, and into its sends and tasks that have no context
// yet. It returns how many bytes the timers add; otherEffectsBytes counts the rest.
func (rc *recorder) traceEffects(t *turn, e *messages.Turn) int {
	if len(e.GetSends())+len(e.GetTimers())+len(e.GetWorks()) == 0 || !feature.TurnDetails.InUse(rc.env.Table()) {
		return 0
	}
	trace := t.req.Span.Context()
	trace.Hops++
	if trace.GetHops() > library.HopsMax {
		return 0 // actors that keep sending to each other would otherwise make an endless trace
	}
	n := 0
	for _, s := range e.GetSends() {
		s.Trace = cmp.Or(s.GetTrace(), trace)
	}
	for _, task := range e.GetWorks() {
		task.Trace = cmp.Or(task.GetTrace(), trace)
	}
	for _, c := range e.GetTimers() {
		// Only the first firing of a periodic timer belongs to the trace.
		if c.GetTimer() != nil && c.GetName() != t.Fired.GetName() && !t.untracedTimers {
			c.Trace = trace
			n++
		}
	}
	return n * proto.Size(trace)
}
