package committed

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// A group's entry arrives as one part for each partition, so the receiver of a local send may arrive before its sender. The
// receiver's part then waits. Its rest gets a later moment, so that no moment shows a send as received but not sent. The
// prepared turns and the decisions of a transaction's segment wait for each other in the same way.

// entryPart is a partition's part of an entry, whose turns before next are checked.
type entryPart struct {
	log     *partitionLog
	entry   *Entry
	message *messages.Entry
	next    int
	// overdue is set once all other parts must have arrived.
	overdue bool
}

// awaitsSender reports whether the next turn of a part depends on a turn that another part of its entry may still bring.
func (l *Log) awaitsSender(part *entryPart) bool {
	partition, missing := l.missingCause(part.entry, part.message.GetTurns()[part.next])
	source := l.partitions[partition]
	if !missing || part.overdue || source == nil {
		return false
	}
	hasArrived := source.first+uint64(len(source.entries)) != part.entry.Index
	return !hasArrived || slices.ContainsFunc(l.waiting, func(other *entryPart) bool {
		return other != part && other.log == source && other.entry.Index == part.entry.Index
	})
}

// missingCause returns the partition of a turn that must precede t, and has not arrived.
func (l *Log) missingCause(e *Entry, t *messages.Turn) (partition uint64, missing bool) {
	cause := cmp.Or(t.GetPrepared().GetTurn(), t).GetCause()
	if own := l.locks[actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}]; t.GetDecides() && own != nil && own.isFollowed(l) {
		return l.PartitionOf(own.waitsFor()), true
	}
	if locked := cause.GetAtomic().GetLocked(); len(locked) > 0 && t.GetPrepared() != nil {
		id := actorOf(locked[len(locked)-1])
		sender := l.locks[id]
		return l.PartitionOf(id), sender == nil || atomicIDOf(sender.row.GetRequest()) != atomicIDOf(t.GetPrepared().GetTurn().GetRequest())
	}
	d := cause.GetDelivery()
	if d == nil {
		return 0, false
	}
	_, sent := l.streams[streamID{d.GetSource(), e.Partition}].find(d.GetSequence())
	return d.GetSource(), !sent
}

// resumeWaiting continues the waiting parts as far as possible.
func (l *Log) resumeWaiting() {
	for {
		i := slices.IndexFunc(l.waiting, func(part *entryPart) bool { return !l.awaitsSender(part) })
		if i < 0 {
			return
		}
		part := l.waiting[i]
		l.waiting = slices.Delete(l.waiting, i, i+1)
		part.entry = new(*part.entry)
		l.atOneMoment(part.entry, func() { l.effects(part) })
	}
}

// finishWaiting precedes the next entry of a partition.
func (l *Log) finishWaiting(b *partitionLog) {
	for _, part := range l.waiting {
		part.overdue = part.overdue || part.log == b
	}
	l.resumeWaiting()
}
