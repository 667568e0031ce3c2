package apply

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// opList collects operations in the order of the log, and reduces them to at most one for each
// key. It is a list that is sorted once, because a map would cost a cache miss for each operation.
type opList struct{ points, ranges []listedOp }

type listedOp struct {
	rows.Op
	// creates is set for a put of a key that did not exist.
	creates bool
	// listed is set for a range whose stored rows have deletions of their own. It only cancels
	// earlier operations, and is not written.
	listed bool
	// order is its position among all operations.
	order int32
}

func (l *opList) next() int32 { return int32(len(l.points) + len(l.ranges)) }

// add adds a put or a deletion.
func (l *opList) add(o rows.Op) { l.points = append(l.points, listedOp{Op: o, order: l.next()}) }

// create adds a put of a key that does not exist. If the row is deleted again before it is written,
// the store gets neither operation.
func (l *opList) create(o rows.Op) {
	l.points = append(l.points, listedOp{Op: o, creates: true, order: l.next()})
}

// remove adds the deletion of a key.
func (l *opList) remove(key []byte) { l.add(rows.Op{Kind: rows.Delete, Key: key}) }

// removeRange adds the deletion of everything from one key up to another.
func (l *opList) removeRange(from, to []byte) {
	l.ranges = append(l.ranges, listedOp{Op: rows.Op{Kind: rows.DeleteRange, Key: from, Value: to}, order: l.next()})
}

// removeListed has the effect of removeRange, without a range deletion. stored lists all keys of the range
// that are in the store.
func (l *opList) removeListed(from, to []byte, stored [][]byte) {
	l.removeRange(from, to)
	l.ranges[len(l.ranges)-1].listed = true
	for _, key := range stored {
		l.remove(key)
	}
}

// appendRanges appends each range once. They must be written before the result of appendPoints.
func (l *opList) appendRanges(ops []rows.Op) []rows.Op {
	slices.SortFunc(l.ranges, func(a, b listedOp) int {
		return cmp.Or(bytes.Compare(a.Key, b.Key), bytes.Compare(a.Value, b.Value), cmp.Compare(b.order, a.order))
	})
	// Of equal ranges, the newest sorts first and stays. A listed range does not replace a range that is written.
	l.ranges = slices.CompactFunc(l.ranges, func(a, b listedOp) bool {
		return bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value) && a.listed == b.listed
	})
	for i := range l.ranges {
		if !l.ranges[i].listed {
			ops = append(ops, l.ranges[i].Op)
		}
	}
	return ops
}

// appendPoints appends the last operation on each key, in the order of the keys. Call it after appendRanges.
func (l *opList) appendPoints(ops []rows.Op) []rows.Op {
	sorted := make([]*listedOp, len(l.points))
	for i := range l.points {
		sorted[i] = &l.points[i]
	}
	slices.SortFunc(sorted, func(a, b *listedOp) int {
		if c := bytes.Compare(a.Key, b.Key); c != 0 {
			return c
		}
		return cmp.Compare(a.order, b.order)
	})
	var covering []listedOp
	for ahead := l.ranges; len(sorted) > 0; {
		first, last := sorted[0], sorted[0]
		for sorted = sorted[1:]; len(sorted) > 0 && bytes.Equal(sorted[0].Key, first.Key); sorted = sorted[1:] {
			last = sorted[0]
		}
		for ; len(ahead) > 0 && bytes.Compare(ahead[0].Key, first.Key) <= 0; ahead = ahead[1:] {
			covering = append(covering, ahead[0])
		}
		covering = slices.DeleteFunc(covering, func(r listedOp) bool { return bytes.Compare(r.Value, first.Key) <= 0 })
		removed := slices.ContainsFunc(covering, func(r listedOp) bool { return r.order > last.order })
		// A row that these operations both create and delete was never in the store, so it needs no deletion.
		if !removed && (last.Kind == rows.Put || !first.creates) {
			ops = append(ops, last.Op)
		}
	}
	return ops
}
