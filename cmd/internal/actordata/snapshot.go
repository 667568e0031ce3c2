package actordata

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// Snapshot is the data of an actor at one time: that of a backup, with later turns applied. Only the bucket entries
// that these turns wrote are in memory.
type Snapshot struct {
	// Actor.Entries is not set.
	Actor
	Exists bool

	// saved iterates over the entries in the backup. It is nil if there are none.
	saved iter.Seq2[*Entry, error]
	// writes are the later writes, by position.
	writes map[string]*Entry
}

// Snapshot returns the data of an actor in a copy. It has nil Buckets if the copy lacks it.
func (a CopiedActor) Snapshot() *Snapshot {
	s := &Snapshot{Actor: a.Actor, Exists: a.Buckets != nil, saved: a.Buckets}
	s.Entries = 0
	return s
}

// apply adds the effects of a turn.
func (s *Snapshot) apply(t *messages.Turn) error {
	if t.GetState() != nil {
		row, err := turnview.RowAfter(&messages.ActorRow{State: s.State}, t)
		if err != nil {
			return fmt.Errorf("the archived turns of %s do not fit its base backup: %w", s.ID(), err)
		}
		if row == nil {
			*s = Snapshot{Actor: Actor{Kind: s.Kind, Key: s.Key}}
			return nil
		}
		s.Exists, s.Version, s.State = true, row.BehaviorVersion, row.State
	}
	for _, w := range protocol.DataWrites(t) {
		if s.writes == nil {
			s.writes = map[string]*Entry{}
		}
		s.writes[positionOf(w)] = w
	}
	return nil
}

func (s *Snapshot) clone() *Snapshot {
	c := *s
	c.writes = maps.Clone(s.writes)
	return &c
}

// MemoryBytes estimates the memory that the snapshot takes; 0 for nil.
func (s *Snapshot) MemoryBytes() int {
	if s == nil {
		return 0
	}
	size := len(s.State)
	for _, w := range s.writes {
		size += sizeOf(w)
	}
	return size
}

// entries iterates over the bucket entries in order. An error is the last element.
func (s *Snapshot) entries(yield func(*Entry, error) bool) {
	written := func(yield func(*Entry, error) bool) {
		for _, position := range slices.Sorted(maps.Keys(s.writes)) {
			if !yield(s.writes[position], nil) {
				return
			}
		}
	}
	for pair, err := range pairs(s.saved, written) {
		if e := cmp.Or(pair.to, pair.from); !e.GetDeleted() && !yield(e, err) {
			return
		}
	}
}

// hasState reports whether the snapshot has this state, or the same absence of one.
func (s *Snapshot) hasState(exists bool, state []byte) bool {
	return s.Exists == exists && bytes.Equal(s.State, state)
}

func (s *Snapshot) equal(other *Snapshot) (bool, error) {
	if !s.hasState(other.Exists, other.State) {
		return false, nil
	}
	for _, err := range changedEntries(s, other) {
		return false, err
	}
	return true, nil
}

// entryPair has the entries that two lists have at one position. One of them may be nil.
type entryPair struct{ from, to *Entry }

// changedEntries iterates over the entries in which two snapshots differ. An error is the last element.
func changedEntries(from, to *Snapshot) iter.Seq2[entryPair, error] {
	return func(yield func(entryPair, error) bool) {
		for pair, err := range pairs(from.entries, to.entries) {
			same := pair.from != nil && pair.to != nil && bytes.Equal(pair.from.GetValue(), pair.to.GetValue())
			if !same && !yield(pair, err) {
				return
			}
		}
	}
}

// pairs merges two sorted lists of entries. from may be nil. An error is the last element.
func pairs(from, to iter.Seq2[*Entry, error]) iter.Seq2[entryPair, error] {
	if from == nil {
		from = func(func(*Entry, error) bool) {}
	}
	return func(yield func(entryPair, error) bool) {
		nextFrom, stopFrom := iter.Pull2(from)
		defer stopFrom()
		nextTo, stopTo := iter.Pull2(to)
		defer stopTo()
		a, errA, _ := nextFrom()
		b, errB, _ := nextTo()
		for errA == nil && errB == nil && (a != nil || b != nil) {
			var pair entryPair
			takeA := b == nil || (a != nil && positionOf(a) <= positionOf(b))
			takeB := a == nil || (b != nil && positionOf(b) <= positionOf(a))
			if takeA {
				pair.from = a
				a, errA, _ = nextFrom()
			}
			if takeB {
				pair.to = b
				b, errB, _ = nextTo()
			}
			if !yield(pair, nil) {
				return
			}
		}
		if err := cmp.Or(errA, errB); err != nil {
			yield(entryPair{}, err)
		}
	}
}

func positionOf(e *Entry) string { return messages.EntryPosition(e.GetBucket(), e.GetKey()) }
