package consensus

import (
	"errors"
	"math"
	"slices"

	"go.etcd.io/raft/v3"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// tailBytesMin is the log that a group may keep in memory however many groups its node has.
const tailBytesMin = 64 << 10

// Cuttable returns the entry up to which the log should be cut now. It returns 0 if the log is
// short enough, or the rows are not written yet. Cutting it to half of its limit makes cuts rare.
func (l *Log) Cuttable() uint64 {
	limits := &l.env.Cfg.Limits
	limit := min(limits.LogBytes, max(l.env.PerGroup(limits.UnwrittenBytes), tailBytesMin))
	if l.Bytes <= limit {
		return 0
	}
	return l.cutFor(limit/2, l.written.GetIndex())
}

// Cut removes the entries up to an index from memory. About keep bytes of old entries remain in the
// store. It returns the operations, and the newest entry that they delete; 0 if none.
func (l *Log) Cut(index uint64, keep int) (ops []rows.Op, deleted uint64) {
	first, _ := l.tail.FirstIndex()
	before := l.Bytes
	err := l.tail.Compact(index)
	shared.Invariant(err == nil || errors.Is(err, raft.ErrCompacted), "cut the log at %d: %v", index, err)
	l.measure()
	from, gone := l.keep(keep, first, index, before-l.Bytes)
	return l.truncate(index, from, gone)
}

// Start returns the newest entry that was cut from memory.
func (l *Log) Start() uint64 {
	first, _ := l.tail.FirstIndex()
	return first - 1
}

// Trim deletes the oldest entries that were cut off, until at most keep bytes of them remain in the
// store. It returns the same as Cut, and no operations if it deletes nothing.
func (l *Log) Trim(keep int) (ops []rows.Op, deleted uint64) {
	gone := l.dropKept(keep)
	if gone == 0 {
		return nil, 0
	}
	return l.truncate(l.Start(), 1, gone)
}

// truncate returns the operations that start the log after index, and delete the entries in [from, gone] from
// the store.
func (l *Log) truncate(index, from, gone uint64) (ops []rows.Op, deleted uint64) {
	g := l.env.Group.First()
	goneTerm := uint64(0)
	if gone >= from {
		var err error
		goneTerm, err = l.Term(gone)
		if err != nil { // the entry is damaged, so the log can't start after it
			goneTerm = l.TermOf(index)
			l.Kept, gone = nil, index
		}
	}
	truncated := &messages.TruncatedRow{Index: index, Term: l.TermOf(index), Kept: l.Kept}
	ops = []rows.Op{rows.PutMessage(rows.MetaKey(g, rows.MetaTruncated), truncated)}
	if gone < from {
		return ops, 0
	}
	// The store has nothing below the floor, and ranges that overlap are expensive in Pebble.
	from = max(from, l.floor.index)
	l.floor = entryID{gone, goneTerm}
	return append(ops, rows.Op{Kind: rows.DeleteRange, Key: rows.LogKey(g, from), Value: rows.LogKey(g, gone+1)}), gone
}

// keptParts is the number of parts in which the cut-off log is kept: the oldest is removed
// as a whole.
const keptParts = 8

// keep adds the entries in [first, cut], whose size is bytes, to Kept, and then trims Kept to about limit
// bytes. It returns the range of entries to delete, which is empty if gone < from.
func (l *Log) keep(limit int, first, cut uint64, bytes int) (from, gone uint64) {
	if limit <= 0 && len(l.Kept) == 0 {
		return first, cut
	}
	n := len(l.Kept)
	if n > 0 && l.Kept[n-1].GetBytes()+uint64(bytes) <= uint64(limit/keptParts) {
		l.Kept[n-1] = &messages.KeptLog{To: cut, Bytes: l.Kept[n-1].GetBytes() + uint64(bytes)}
	} else {
		l.Kept = append(l.Kept, &messages.KeptLog{To: cut, Bytes: uint64(bytes)})
	}
	return 1, l.dropKept(limit)
}

// dropKept forgets the oldest kept parts until at most limit bytes remain. It returns the newest entry
// of those parts; 0 if there are none.
func (l *Log) dropKept(limit int) (gone uint64) {
	total := uint64(0)
	for _, k := range l.Kept {
		total += k.GetBytes()
	}
	for len(l.Kept) > 0 && total > uint64(limit) {
		gone = l.Kept[0].GetTo()
		total -= l.Kept[0].GetBytes()
		l.Kept = l.Kept[1:]
	}
	return gone
}

func (l *Log) measure() {
	l.Bytes = 0
	first, _ := l.tail.FirstIndex()
	last, _ := l.tail.LastIndex()
	if last < first {
		return
	}
	entries, err := l.tail.Entries(first, last+1, math.MaxInt64)
	shared.Invariant(err == nil, "read the tail of the log: %v", err)
	for _, e := range entries {
		l.Bytes += entrySize(e)
	}
}

// cutFor returns the newest entry whose removal leaves about keep bytes, but none
// after limit; 0 if there is nothing to cut.
func (l *Log) cutFor(keep int, limit uint64) uint64 {
	first, _ := l.tail.FirstIndex()
	last, _ := l.tail.LastIndex()
	limit = min(limit, last)
	if limit < first {
		return 0
	}
	entries, err := l.tail.Entries(first, limit+1, math.MaxInt64)
	shared.Invariant(err == nil, "read the tail of the log: %v", err)
	over, cut := l.Bytes-keep, uint64(0)
	for _, e := range entries {
		if over <= 0 {
			break
		}
		over -= entrySize(e)
		cut = e.GetIndex()
	}
	return cut
}

// BytesAfter returns at least the size of the entries after an index.
func (l *Log) BytesAfter(index uint64) int {
	bytes := l.Bytes
	for _, k := range l.Kept {
		if k.GetTo() > index {
			bytes += int(k.GetBytes())
		}
	}
	return bytes
}

// Has reports whether the store may have an entry, or an earlier one.
func (l *Log) Has(index uint64) bool {
	// After a restart, the floor is the oldest kept entry.
	return index > l.floor.index || (index == l.floor.index && len(l.Kept) > 0)
}

// Purge deletes the entries up to an index, whose rows must be written.
func (l *Log) Purge(index uint64) []rows.Op {
	if index > l.Start() {
		err := l.tail.Compact(index)
		shared.Invariant(err == nil, "cut the log at %d: %v", index, err)
		l.measure()
	}
	l.Kept = slices.DeleteFunc(l.Kept, func(k *messages.KeptLog) bool { return k.GetTo() <= index })
	ops, _ := l.truncate(l.Start(), 1, index)
	return ops
}
