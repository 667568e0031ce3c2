package apply

import (
	"bytes"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Replicas have the same rows at the same entry. So a replica repairs damaged rows with the rows of a peer, in
// a write that ends at exactly the entry up to which the peer had written its rows. The result is neither
// older nor newer than the rows around it, whatever has changed since the damage.
//
// Until then, the replica writes its rows as usual. A change that depends on a damaged row becomes rows.Lose.

// Replacement is another replica's copy of damaged rows.
type Replacement struct {
	// Applied is that replica's applied row.
	Applied *messages.AppliedRow
	Ranges  []*messages.RowRange
}

// Replace plans a repair, or cancels it with nil. The replacement must be of the same partitions, and its
// index must be at least Base's. The caller cancels it before it writes a split.
func (s *State) Replace(r *Replacement) { s.progress.replacement = r }

// Replacement returns the planned repair; nil if there is none.
func (s *State) Replacement() *Replacement { return s.progress.replacement }

// ReplacementDue reports whether the next write of rows has the planned repair.
func (s *State) ReplacementDue() bool {
	r := s.progress.replacement
	return r != nil && r.Applied.GetIndex() <= s.Applied
}

// RangeOf returns the part of a partition that damage covers, without its rows. The damage must not reach
// beyond the partition.
func (pt *Partition) RangeOf(d rows.Damage) *messages.RowRange {
	prefix, _ := rows.SpaceSpan(pt.Space)
	r := &messages.RowRange{Partition: pt.Number, From: bytes.TrimPrefix(d.From, prefix)}
	if bytes.HasPrefix(d.To, prefix) {
		r.To = d.To[len(prefix):]
	}
	return r
}

// Bounds returns the keys of a range in one generation of the rows.
func Bounds(generation uint32, r *messages.RowRange) (from, to []byte) {
	space := rows.Space(generation, r.GetPartition())
	_, to = rows.SpaceSpan(space)
	if len(r.GetTo()) > 0 {
		to = rows.Key(space, r.GetTo())
	}
	return rows.Key(space, r.GetFrom()), to
}

// replace adds the ranges of a replacement, and returns the operations that follow all others of the write.
func (g *groupChanges) replace(r *Replacement) (ops []rows.Op) {
	for _, part := range r.Ranges {
		c := g.of(g.env.Group.Offset(part.GetPartition()))
		from, to := Bounds(g.base.GetGeneration(), part)
		d := rows.Damage{From: from, To: to}
		if !d.IsRow() || len(part.GetKeys()) == 0 {
			ops = append(ops, d.Deletion())
		}
		for i, key := range part.GetKeys() {
			ops = append(ops, rows.Op{Kind: rows.Put, Key: rows.Key(c.space, key), Value: part.GetValues()[i]})
		}
		if d.Overlaps(rows.SessionSpan(c.space)) {
			ops = append(ops, c.removeOrphanedReplies(d, part)...)
		}
		if d.Overlaps(rows.EventSpan(c.space)) {
			ops = append(ops, c.adoptExpiry(r.Applied))
		}
	}
	return ops
}

// adoptExpiry removes the events that either replica has removed. Damage delays their expiry, and the count
// of events must match the rows.
func (c *changes) adoptExpiry(group *messages.AppliedRow) rows.Op {
	other, err := rows.PartOf(group, int(c.pt.Offset))
	shared.Invariant(err == nil, "group %d: %v", c.env.Group, err)
	if EventsCut(other).After(EventsCut(c.next)) {
		c.next.Events = other.GetEvents()
		c.next.EventsCutIndex = other.GetEventsCutIndex()
		c.next.EventsCutNumber = other.GetEventsCutNumber()
	}
	from, _ := rows.EventSpan(c.space)
	first := EventsCut(c.next).next()
	return rows.Op{Kind: rows.DeleteRange, Key: from, Value: rows.EventKey(c.space, first.Index, first.Number)}
}

// withoutLost removes the rows.Lose operations on rows that the replacing operations overwrite.
func withoutLost(ops, replacing []rows.Op) []rows.Op {
	replaced := map[string]bool{}
	for _, op := range replacing {
		if op.Kind != rows.DeleteRange {
			replaced[string(op.Key)] = true
		}
	}
	return slices.DeleteFunc(ops, func(op rows.Op) bool { return op.Kind == rows.Lose && replaced[string(op.Key)] })
}

// scanReadable scans the stored rows that are not damaged. A damaged row gets its changes when it is replaced.
func (c *changes) scanReadable(from, to []byte, visit func(key, value []byte) error) error {
	return rows.ScanAround(c.env.Cfg.Store.Scan, from, to, false, visit, rows.Skip)
}
