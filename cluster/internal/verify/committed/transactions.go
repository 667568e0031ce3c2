package committed

import (
	"bytes"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A search for cycles among the actors' orders of transactions would need all turns of a run. The checks name a serial
// order instead: a transaction takes effect when its last actor's turn commits, and any other turn when it commits itself.
// They verify that
//
//   - an atomic send runs only while its sender is locked, and the sender's decision follows its answer, so each actor
//     of a transaction is locked at that moment, and
//   - a locked actor runs nothing else.
//
// Each actor's order then agrees with the order of those moments, so there is no cycle. The replay shows that the
// handlers have the logged effects in that order.
//
// Prepared turns and aborted attempts change nothing, so the lists of turns omit them.

// The guarantees of transactions.
const (
	allOrNothing       = "a transaction is all or nothing"
	serializable       = "transactions are serializable"
	hasPreparedEffects = "a decided turn has the prepared effects"
	sendFollowsPrepare = "an atomic send runs once, while its sender is prepared"
	namesDependency    = "a turn names the entry that it depends on"
)

// States of transactions.
const (
	ProbeCommitted    = "a transaction was committed"
	ProbeRejected     = "a transaction was rejected"
	ProbeDecidedLater = "a prepared turn was decided under a later master"
	ProbeRestoredLock = "a prepared turn of a backup was decided"
)

// lock is a prepared turn, from its commit to that of its decision.
type lock struct {
	by  *Turn
	row *messages.PreparedTurn
	// sender is the lock of the previous actor; nil at the first actor.
	sender *lock
	// answer is the next actor's decided turn.
	answer *Turn
	// commit is the entry with the last actor's turn, once the transaction is committed.
	commit *Entry
	// receivers are the decided turns of the actor's own atomic sends.
	receivers []*Turn
}

// atomicID identifies an atomic send.
type atomicID struct {
	client   string
	sequence uint64
}

func atomicIDOf(id *messages.RequestID) atomicID {
	return atomicID{string(id.GetClient()), id.GetSequence()}
}

func actorOf(name *messages.ActorName) actors.ActorID {
	return actors.ActorID{Kind: name.GetKind(), Key: name.GetKey()}
}

// transaction checks a turn's part in a transaction, and that it respects its actor's lock. It reports whether the
// turn belongs in the lists of turns.
func (l *Log) transaction(r *Turn) (listed bool) {
	t := r.Message
	r.lock = l.locks[r.Actor]
	switch {
	case t.GetDecides():
		l.decided(r)
	case r.lock != nil && (t.GetPrepared() != nil || t.GetMethod() != "" || changesActor(t)):
		l.violate(serializable, r, "runs while %s locks the actor", r.lock.by.Place())
	}
	if row := t.GetPrepared(); row != nil {
		l.prepared(r, row)
		return false
	}
	if t.GetCause().GetAtomic() != nil && (t.GetLocal() == nil || t.GetRequest() != nil) {
		l.answered(r)
	}
	if t.GetLocal() != nil {
		l.localPart(r)
	}
	if t.GetRejection().GetAbort() == messages.Abort_ABORT_UNSPECIFIED {
		return true
	}
	l.request(r)
	if changesActor(t) || len(t.GetSends()) > 0 {
		l.violate(allOrNothing, r, "aborts its transaction, and has effects")
	}
	return false
}

// violate reports a violation by a turn.
func (l *Log) violate(guarantee string, r *Turn, format string, args ...any) {
	l.World.Blame(r.At, r.Actor)
	l.World.Violate(guarantee, "%s %s", r.Place(), fmt.Sprintf(format, args...))
}

// changesActor reports whether a turn has effects other than sends, with which the engine also reports rejections.
func changesActor(t *messages.Turn) bool {
	return t.GetState() != nil || len(t.GetBuckets())+len(t.GetTimers())+len(t.GetWorks())+len(t.GetEvents())+len(t.GetCanceledTasks()) > 0
}

// withoutRejectionEffects returns a turn without what a rejected command changes too: the expiry, and the timer that fired.
func withoutRejectionEffects(t *messages.Turn) *messages.Turn {
	t = proto.CloneOf(t)
	t.Timers = slices.DeleteFunc(t.Timers, func(c *messages.TimerChange) bool {
		return protocol.IsExpiry(c) || c.GetName() == t.GetCause().GetFired().GetName()
	})
	return t
}

// prepared records a new or restored lock.
func (l *Log) prepared(r *Turn, row *messages.PreparedTurn) {
	r.Method = row.GetTurn().GetMethod()
	r.lock = nil
	own := &lock{by: r, row: row}
	l.locks[r.Actor] = own
	l.markUnsearchable(r.Actor.Kind)
	if r.restored || row.GetTurn().GetCause().GetAtomic() == nil {
		return
	}
	own.sender = l.senderOf(r, row.GetTurn())
	if own.sender == nil {
		return
	}
	l.checkAfter(r, own.sender.by)
	if !includes(row.GetSends(), own.sender.row.GetSends()[1:]) {
		l.violate(allOrNothing, r, "drops atomic sends of %s", own.sender.by.Place())
	}
}

// isFollowed reports whether the next actor has prepared the lock's send, and has no decision yet.
func (k *lock) isFollowed(l *Log) bool {
	next := l.locks[k.waitsFor()]
	return next != nil && k.row.GetRequest() != nil && atomicIDOf(next.row.GetTurn().GetRequest()) == atomicIDOf(k.row.GetRequest())
}

// includes reports whether sends has each of rest. The master may have changed their order, and marked more of them as overtaking.
func includes(sends, rest []*messages.Send) bool {
	return !slices.ContainsFunc(rest, func(want *messages.Send) bool {
		return !slices.ContainsFunc(sends, func(s *messages.Send) bool {
			return s.GetKey() == want.GetKey() && (s.GetOvertakes() || !want.GetOvertakes()) && equalSends(s, want)
		})
	})
}

func senderName(s *messages.Send) actors.ActorID {
	return actors.ActorID{Kind: s.GetFromKind(), Key: s.GetFromKey()}
}

func equalSends(a, b *messages.Send) bool { return proto.Equal(unmarked(a), unmarked(b)) }

// senderOf returns the lock that waits for the atomic send which t handles. It is a violation if there is none.
func (l *Log) senderOf(r *Turn, t *messages.Turn) *lock {
	var sender *lock
	if locked := t.GetCause().GetAtomic().GetLocked(); len(locked) > 0 {
		sender = l.locks[actorOf(locked[len(locked)-1])]
	}
	if sender == nil || sender.answer != nil || atomicIDOf(sender.row.GetRequest()) != atomicIDOf(protocol.RequestOf(t)) {
		l.violate(sendFollowsPrepare, r, "handles an atomic send for which no committed prepared turn waits")
		return nil
	}
	if s := sender.row.GetSends()[0]; r.Actor != sender.waitsFor() || (r.Method != "" && r.Method != s.GetMethod()) {
		l.violate("sends arrive at their receiver", r, "takes %s of %s", s.GetMethod(), sender.waitsFor())
	}
	return sender
}

func (k *lock) waitsFor() actors.ActorID {
	next := k.row.GetSends()[0]
	return actors.ActorID{Kind: next.GetKind(), Key: next.GetKey()}
}

// checkAfter checks Turn.after, on which recovery to a point in time relies.
func (l *Log) checkAfter(r, cause *Turn) {
	after := r.Message.GetAfter()
	sameEntry := after == nil && r.Index == cause.Index && r.Term == cause.Term && r.time == cause.time
	if !cause.restored && !sameEntry && (after.GetPartition() != cause.Partition || after.GetIndex() < cause.Index) {
		l.violate(namesDependency, r, "follows %s, but names {%v}", cause.Place(), after)
	}
}

// answered checks the decided turn of an atomic send, and passes it to the sender as the answer.
func (l *Log) answered(r *Turn) {
	t := r.Message
	l.markUnsearchable(r.Actor.Kind)
	if t.GetDecides() && r.lock != nil && r.lock.row.GetCommitted() {
		return // the sender does not wait
	}
	sender := l.senderOf(r, t)
	if sender == nil {
		return
	}
	send := sender.row.GetSends()[0]
	sender.answer, r.request = r, send
	r.payload = send.GetPayload()
	r.known, r.Origin = true, sender.by
	if from := l.locks[senderName(send)]; from != nil {
		r.Origin = from.by
		from.receivers = append(from.receivers, r)
	}
	if t.GetDecides() {
		return
	}
	l.checkAfter(r, sender.by)
	l.checkMayReject(r, send)
	if t.GetRejection() != nil {
		return
	}
	if rest := sender.row.GetSends()[1:]; !includes(r.atomicSends(), rest) {
		l.violate(allOrNothing, r, "commits its transaction without %s of %s/%s", rest[0].GetMethod(), rest[0].GetKind(), rest[0].GetKey())
	}
	for k := sender; k != nil; k = k.sender {
		k.commit = r.Entry
	}
	l.World.Reached(ProbeCommitted)
}

// atomicSend is delivery for the turn of an atomic send.
func (l *Log) atomicSend(r *Turn) {
	if r.request != nil {
		s := &sendRecord{by: r.Origin, send: r.request}
		l.compensation(r, s)
		l.reply(r, s)
		l.internal(r)
	}
}

// decided checks that a turn ends its actor's lock as the next actor has decided.
func (l *Log) decided(r *Turn) {
	own, t := r.lock, r.Message
	if own == nil {
		l.violate(allOrNothing, r, "decides, but the actor has no prepared turn")
		return
	}
	delete(l.locks, r.Actor)
	for _, receiver := range own.receivers {
		receiver.Origin = r
	}
	if own.by.release != r.release { // the handler ran under an earlier master
		entry := *r.Entry
		entry.release = own.by.release
		r.Entry = &entry
		r.receivers = l.BehaviorsOf(entry.release)
	}
	l.checkDecision(r, own)
	l.checkForwarded(r, own.answer)
	prepared := own.row.GetTurn()
	why := t.GetRejection()
	aborted := why.GetAbort() != messages.Abort_ABORT_UNSPECIFIED
	switch {
	case aborted:
	case t.GetMethod() != prepared.GetMethod() || !proto.Equal(protocol.RequestOf(t), prepared.GetRequest()):
		l.violate(hasPreparedEffects, r, "answers another request than %s", own.by.Place())
	case why != nil && changesActor(withoutRejectionEffects(t)):
		l.violate(allOrNothing, r, "is rejected, and has effects")
	case why != nil && prepared.GetCause().GetAtomic() == nil:
		l.World.Reached(ProbeRejected)
	}
	if own.by.restored {
		l.World.Reached(ProbeRestoredLock)
	} else if l.World.MasterSince(r.Partition, own.by.At) {
		l.World.Reached(ProbeDecidedLater)
	}
}

// checkDecision compares a decision with the next actor's answer. Without an answer, a turn may only be aborted.
func (l *Log) checkDecision(r *Turn, own *lock) {
	id := atomicIDOf(own.row.GetRequest())
	got := r.Message.GetRejection()
	want, answered := l.restoredAnswers[id]
	switch {
	case own.row.GetCommitted():
		want = nil
	case own.answer != nil:
		want = own.answer.Message.GetRejection()
		l.checkAfter(r, own.answer)
		if own.answer.Message.GetUnanswered() != nil && (own.answer.Index != r.Index || own.answer.Term != r.Term) {
			l.violate(allOrNothing, own.answer, "stores no answer, but its sender is decided in another entry: %s", r.Place())
		}
	case answered:
	case got.GetAbort() == messages.Abort_ABORT_UNSPECIFIED || own.isFollowed(l):
		l.violate(allOrNothing, r, "is %s before %s has answered", decisionText(got), own.waitsFor())
		return
	default:
		return
	}
	if (got == nil) != (want == nil) || got.GetCode() != want.GetCode() || got.GetAbort() != want.GetAbort() {
		l.violate(allOrNothing, r, "is %s, but the turn of %s is %s", decisionText(got), own.waitsFor(), decisionText(want))
	}
}

func decisionText(why *messages.Rejection) string {
	if why == nil {
		return "committed"
	}
	return fmt.Sprintf("discarded (%s: %s)", why.GetCode(), why.GetMessage())
}

// preparedRow returns the prepared turn that a turn decides, or nil.
func (r *Turn) preparedRow() *messages.PreparedTurn {
	if r.lock == nil || !r.Message.GetDecides() {
		return nil
	}
	return r.lock.row
}

// atomicSends returns the atomic sends that remained after the turn's handler.
func (r *Turn) atomicSends() []*messages.Send {
	if part := r.Message.GetLocal(); part != nil {
		return part.GetSends()
	}
	return r.preparedRow().GetSends()
}

// ranBeforeBackup reports whether a turn decides a prepared turn of a backup.
func (r *Turn) ranBeforeBackup() bool { return r.preparedRow() != nil && r.lock.by.restored }

// discarded reports whether a later actor has rejected the turn's transaction.
func (r *Turn) discarded() bool { return len(r.atomicSends()) > 0 && r.Message.GetRejection() != nil }

// checkPreparedEffects compares the turn of a committed transaction with its prepared turn.
func (l *Log) checkPreparedEffects(before *consistency.ActorState, r *Turn) {
	row := r.preparedRow()
	if row == nil || r.discarded() {
		return
	}
	prepared := proto.CloneOf(row.GetTurn())
	decided := r.handled()
	if r.hidesReply() {
		prepared.Reply = nil
	}
	if prepared.GetState().GetDeleted() != decided.GetState().GetDeleted() ||
		(prepared.GetErasure() == nil) != (decided.GetErasure() == nil) {
		l.violate(hasPreparedEffects, r, "and %s differ in the deletion of the actor", r.lock.by.Place())
	}
	ofSend := prepared.GetCause().GetDelivery() != nil || prepared.GetCause().GetAtomic() != nil
	// The engine adds sends and cancellations to an erasure, and the reply to a send that only a backup knows.
	if prepared.GetErasure() != nil || (r.request == nil && ofSend) {
		return
	}
	for _, task := range row.GetCanceledTasks() {
		canceled := []actors.CanceledTask{{Name: task.GetName(), Label: task.GetLabel()}}
		prepared.CanceledTasks = append(prepared.CanceledTasks, r.labels.canceledIDs(canceled)...)
	}
	effects := func(t *messages.Turn) result {
		after := &consistency.ActorState{State: before.State}
		after.Apply(&messages.Turn{State: t.GetState()})
		return result{effects: outward(t, append([]byte{}, after.State...), nil)}
	}
	want := effects(prepared)
	if got := effects(decided); !bytes.Equal(want.effects, got.effects) {
		l.violate(hasPreparedEffects, r, "has other effects than its prepared turn. Prepared -> decided:%s",
			l.differences(r, before.State, want, got))
	}
}

// openLocks describes an unfinished transaction; "" if there is none.
func (l *Log) openLocks() string {
	if r := l.incompleteTurn(); r != nil {
		return r.Place() + " lacks other turns of its local transaction"
	}
	if len(l.locks) == 0 {
		return ""
	}
	return l.locks[sortedActors(l.locks)[0]].String()
}

// String describes an open lock.
func (k *lock) String() string {
	return fmt.Sprintf("%s is locked by %s, which waits for %s", k.by.Actor, k.by.Place(), k.waitsFor())
}
