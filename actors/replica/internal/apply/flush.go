package apply

import (
	"cmp"
	"iter"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// flushProgress tracks the unwritten entries on their way into the store. It divides State.entries:
//
//	entries[:writing]         in the pending write; their indexes are at most Base.Index
//	entries[:folded]          folded into coming
//	entries[writing+folded:]  not folded yet
//
//	writing == 0 || folded == 0, because Fold waits for a pending write
//	bytes == sum of EntrySize(e.data) over entries
type flushProgress struct {
	// writing counts the entries in the pending write.
	writing int
	// coming holds the row changes of the folded entries; nil if there are none.
	coming *groupChanges
	folded int
	// bytes is the size of all entries, and unfolded the size of the entries that are not folded.
	bytes, unfolded int
	// patched is groupTotals.patched of the pending write, or the size of a write ahead.
	patched int
	// until is the entry at which coming ends, because it is full or its session pass has begun; 0 while it is open.
	until uint64
	// behind is set from a Fold that ran out of memory until one that does not.
	behind bool
	// ahead is set while a part of the session pass is written.
	ahead bool
	// seen is the applied index at the last periodic check of FlushDue. wroteAt is the tick of the newest write.
	seen, wroteAt uint64
	// urgent is an entry whose effects the store needs soon; see WriteSoon.
	urgent uint64
	// replacement is the planned repair of damaged rows; replacing is set while its write is pending.
	replacement *Replacement
	replacing   bool
}

const (
	// foldedAtOnce entries, or foldedBytes of them, are folded together. One by one, each would find
	// the processor's caches full of other data.
	foldedAtOnce = 100
	foldedBytes  = 128 << 10
	// flushedActors changed actors cause a write of rows: encoding more would block the loop.
	flushedActors = 8192
	// createdActors are enough to share the cost of a write that does not depend on its size.
	createdActors = 128
	// largeAppliedRow is the size from which the applied row is worth waiting for more changes.
	largeAppliedRow = 1 << 20
)

// Writing reports whether a write of rows is pending.
func (s *State) Writing() bool {
	return s.progress.writing > 0 || s.progress.replacing || s.progress.ahead
}

// Behind reports whether the entries change more states than fit into memory, so that they need several writes of rows.
func (s *State) Behind() bool {
	s.Fold()
	return s.progress.behind
}

// Backlogged reports whether the entries that wait behind a series of writes fill the group's memory.
func (s *State) Backlogged() bool {
	p := &s.progress
	return (p.behind || p.until != 0) && p.unfolded > s.env.PerGroup(s.env.Cfg.Limits.UnwrittenBytes)
}

// WriteSoon makes the rows up to the applied entry due at the next tick. A new member gets no snapshot until
// the rows have its configuration, and a partition whose partial restore was deleted does not serve until the
// rows show the deletion.
func (s *State) WriteSoon() { s.progress.urgent = s.Applied }

// NextIndex is the entry up to which the next write of rows reaches. New groups start from the
// state at their split, and a replacement fits only its own entry.
func (s *State) NextIndex() uint64 {
	index := cmp.Or(s.progress.until, s.Applied)
	if len(s.splits) > 0 {
		return min(index, s.splits[0].Index)
	}
	if s.ReplacementDue() {
		return min(index, s.progress.replacement.Applied.GetIndex())
	}
	return index
}

// KeepUp folds the entries that have accumulated. It reports whether their rows should be written
// now.
func (s *State) KeepUp() (flush bool) {
	p := &s.progress
	if len(s.entries)-p.folded >= foldedAtOnce || p.unfolded >= foldedBytes || p.behind {
		s.Fold()
	}
	s.weigh()
	if s.usage.Excessive(s.env.Node, s.env.Unwritten.Load(), s.env.Cfg.Limits.UnwrittenBytes) {
		s.env.Reached("rows were written early to free memory")
		return true
	}
	return p.until != 0 || len(s.splits) > 0 || s.ReplacementDue() || (p.coming != nil && p.coming.actors >= flushedActors)
}

// weigh updates the group's part of the node's unwritten bytes.
func (s *State) weigh() {
	p := &s.progress
	bytes := p.bytes + p.patched
	if p.coming != nil {
		bytes += p.coming.patched
	}
	s.usage.Set(&s.env.Unwritten, bytes)
}

// full reports whether the coming rows may take no further entry. Small entries can change large states and sessions.
//
// The node's limit is that of active actors, which is enough for the states that three masters keep changing. With
// less, a slave would write a state for each change, and never catch up.
func (s *State) full(c *groupChanges) bool {
	limits := &s.env.Cfg.Limits
	if c.patched <= s.env.PerGroup(limits.UnwrittenBytes) {
		return false
	}
	s.weigh()
	return s.env.Unwritten.Load() > s.env.Within(limits.ActivationBytes)
}

// Close stops counting the unwritten entries toward the node's limit.
func (s *State) Close() { s.usage.Set(&s.env.Unwritten, 0) }

// Fold adds the waiting entries to the coming rows, until those are full. It waits while a write is pending: the store
// may not show that write yet, and the new rows would be computed from outdated rows.
func (s *State) Fold() {
	p := &s.progress
	if s.Writing() || p.until != 0 || p.folded == len(s.entries) {
		return
	}
	c := s.coming()
	p.behind = false
	for ; p.folded < len(s.entries) && s.entries[p.folded].Index <= s.NextIndex(); p.folded++ {
		if s.full(c) {
			s.env.Reached("entries needed several writes of rows")
			p.until, p.behind = s.entries[p.folded-1].Index, true
			return
		}
		entry := s.entries[p.folded]
		p.unfolded -= EntrySize(entry.data)
		s.entries[p.folded].decoded = nil // rarely needed again, and larger than the entry
		if entry.decoded != nil && rows.HasLargeTurn(entry.data) {
			entry.decoded = nil // the master's own values are not slices of the data
		}
		if e := entry.effectsBy(s.buffers.decoder.Decode); e != nil {
			c.entry = loggedEntry{group: s.env.Group.First(), index: entry.Index, term: entry.term, data: entry.data}
			c.add(e, entry.Index)
		}
	}
}

func (s *State) coming() *groupChanges {
	if s.progress.coming == nil {
		s.progress.coming = newGroupChanges(s.env, s.Base, s.partitions)
	}
	return s.progress.coming
}

// UnwrittenKinds returns the kinds that match, and whose states an unwritten entry has changed.
func (s *State) UnwrittenKinds(match func(kind string) bool) []string {
	// The applied rows name the kinds of all folded entries, so these are rarely decoded again. Many
	// small groups would otherwise decode most of their entries here, with an allocation for each field.
	s.Fold()
	entries, named := s.entries, false
	for _, k := range s.Base.GetKinds() {
		named = named || match(k.GetKind())
	}
	if c := s.progress.coming; c != nil {
		for kind := range c.kinds {
			named = named || match(kind)
		}
	}
	if !named {
		entries = entries[s.progress.writing+s.progress.folded:]
	}
	var kinds []string
	for i := range entries {
		for _, t := range entries[i].Effects().GetTurns() {
			if t.GetVersion() > 0 && match(t.GetKind()) && !slices.Contains(kinds, t.GetKind()) {
				kinds = append(kinds, t.GetKind())
			}
		}
	}
	return kinds
}

// FlushDue reports whether the rows should be written in this tick. logBytes is the size of the log in memory,
// which can't be cut before the rows are written.
func (s *State) FlushDue(logBytes int) bool {
	p, limits := &s.progress, &s.env.Cfg.Limits
	due := p.bytes > limits.FlushBytes || p.urgent > s.Base.GetIndex()
	if s.env.Every(limits.FlushTicks) {
		// Waiting pays only while further entries change the same rows. It costs readers an index of the
		// entries, and keeps the log long.
		quiet, read := s.Applied == p.seen, s.recent.turns != nil
		late := s.env.Tick-p.wroteAt >= limits.BusyFlushTicks || logBytes > limits.LogBytesMax
		due = due || late || ((quiet || read || p.coming.mostlyNew()) && !s.appliedRowDominates())
		p.seen = s.Applied
	}
	return due
}

// appliedRowDominates reports whether a write would mostly repeat the numbers of streams, which the applied row has all of.
func (s *State) appliedRowDominates() bool {
	streams := 0
	for _, pt := range s.partitions {
		streams += len(pt.lastSends)
	}
	return streams*lastSendBytes > max(largeAppliedRow, s.progress.bytes)
}

// mostlyNew reports whether the changes are those of many new actors, such as runs of workflows. A later write would
// merge little more, and their changes would fill the heap until then. g may be nil.
func (g *groupChanges) mostlyNew() bool {
	return g != nil && g.created >= createdActors && 2*g.created > g.actors
}

// Prepare settles NextIndex for the next write of rows. If that write would read or change too many stored sessions, Prepare
// returns the operations on some of them instead, which may be empty but not nil. The caller then writes only those, and calls
// Written with the index of Base. No other write of rows may be pending.
func (s *State) Prepare() (ahead []rows.Op) {
	c := s.foldNext()
	p := &s.progress
	ahead = c.passSessions(c.sweeps(), max(s.env.PerGroup(s.env.Cfg.Limits.UnwrittenBytes), 1), s.env.Budget())
	if ahead != nil {
		s.env.Reached("sessions were written ahead of their entry")
		p.until = s.NextIndex()
		p.ahead = true
		p.patched = sizeOf(ahead...)
		s.noteRows(ahead)
	}
	return ahead
}

// foldNext returns the changes of exactly the entries up to NextIndex.
func (s *State) foldNext() *groupChanges {
	if p := &s.progress; p.folded > 0 && s.entries[p.folded-1].Index > s.NextIndex() { // a replacement has arrived
		p.coming = nil
		p.folded = 0
		p.unfolded = p.bytes
		p.until = 0
	}
	s.Fold()
	return s.coming()
}

// Build returns the rows up to NextIndex, each once, in the order of their keys. term is the term of the entry
// at NextIndex. Their applied row becomes Base, which the caller completes and adds to the write. No other
// write of rows may be pending.
func (s *State) Build(term uint64) []rows.Op {
	c := s.foldNext()
	p := &s.progress
	index := s.NextIndex()
	replaces := s.ReplacementDue() && p.replacement.Applied.GetIndex() == index
	p.coming = nil
	p.writing = p.folded
	p.folded, p.until = 0, 0
	p.wroteAt = s.env.Tick
	p.patched = c.patched
	c.finishErasures()
	c.expire()
	var replacing []rows.Op
	if replaces {
		replacing = c.replace(p.replacement)
		p.replacement, p.replacing = nil, true
	}
	ops := c.finish(&s.buffers.Arena)
	if replaces {
		ops = append(withoutLost(ops, replacing), replacing...)
	}
	s.noteRows(ops)
	s.Base = c.next
	s.Base.Index, s.Base.Term = index, term
	if s.env.Writes(feature.Histories) {
		s.Base.Eras = slices.DeleteFunc(slices.Clone(s.Eras), func(m *messages.LogMark) bool { return m.GetIndex() > index })
	}
	return ops
}

// Written forgets the entries of a write of rows that is done. It returns false if a snapshot has
// replaced those rows in the meantime.
func (s *State) Written(index uint64) bool {
	if index != s.Base.GetIndex() {
		s.env.Reached("a snapshot arrived while rows were written")
		return false
	}
	p := &s.progress
	for _, e := range s.entries[:p.writing] {
		p.bytes -= EntrySize(e.data)
	}
	s.entries = slices.Delete(s.entries, 0, p.writing)
	p.writing, p.patched = 0, 0
	p.replacing, p.ahead = false, false
	s.recent, s.Stored = recency{}, index
	s.parts = unwrittenParts{}
	s.erased, s.erasedTo = Erased{}, 0
	return true
}

// Replay returns what entries change in the rows of a stopped replica, and the applied row after
// them, without its index and term. Nothing expires. It panics if log and rows don't match.
func Replay(
	env *shared.Env, base *messages.AppliedRow, entries iter.Seq2[uint64, *messages.Entry],
) (*messages.AppliedRow, []rows.Op) {
	c := newGroupChanges(env, base, newPartitions(env, base, &Unwritten{}))
	for index, e := range entries {
		c.add(e, index)
	}
	c.finishErasures()
	c.finishSessions(false)
	return c.next, c.finish(&rows.Arena{})
}
