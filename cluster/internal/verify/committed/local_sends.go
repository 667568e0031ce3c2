package committed

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/messages"
)

// A group's entry arrives as one part for each partition, so the receiver of a local send may arrive before its sender. The
// receiver's part then waits. Its rest gets a later moment, so that no moment shows a send as received but not sent.

// entryPart is a partition's part of an entry, whose turns before next are checked.
type entryPart struct {
	log     *partitionLog
	entry   *Entry
	message *messages.Entry
	next    int
	// overdue is set once all other parts must have arrived.
	overdue bool
}

// awaitsSender reports whether the next turn of a part handles a send that another part of its entry may still bring.
func (l *Log) awaitsSender(part *entryPart) bool {
	t := part.message.GetTurns()[part.next]
	d := cmp.Or(t.GetPrepared().GetTurn(), t).GetCause().GetDelivery()
	if d == nil || part.overdue {
		return false
	}
	source := l.partitions[d.GetSource()]
	_, sent := l.streams[streamID{d.GetSource(), part.entry.Partition}].find(d.GetSequence())
	if sent || source == nil {
		return false
	}
	hasArrived := source.first+uint64(len(source.entries)) != part.entry.Index
	return !hasArrived || slices.ContainsFunc(l.waiting, func(other *entryPart) bool {
		return other.log == source && other.entry.Index == part.entry.Index
	})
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
