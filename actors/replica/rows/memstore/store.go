package memstore

import (
	"iter"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// Store is a disk that the caller steps: a submitted write waits until Sync, and is lost if the
// disk crashes first.
type Store struct {
	*Rows
	// Batches counts the calls of Sync that applied at least one write with Sync.
	Batches uint64
	queue   []*rows.Write
}

var _ rows.Store = (*Store)(nil)

// New returns an empty disk.
func New() *Store { return &Store{Rows: NewRows()} }

// Submit queues a write.
func (s *Store) Submit(w *rows.Write) { s.queue = append(s.queue, w) }

// Sync applies the queued writes. It reports whether there were any.
func (s *Store) Sync() bool {
	queue := s.queue
	s.queue = nil
	if slices.ContainsFunc(queue, func(w *rows.Write) bool { return w.Sync }) {
		s.Batches++
	}
	for _, w := range queue {
		s.Edit(w.Ops...)
		if w.Done != nil {
			w.Done(nil)
		}
	}
	return len(queue) > 0
}

// Crash drops all queued writes except the first keep. It returns how many it keeps.
func (s *Store) Crash(keep int) int {
	s.queue = s.queue[:min(keep, len(s.queue))]
	return len(s.queue)
}

// Edit changes rows at once, ahead of the queued writes.
func (s *Store) Edit(ops ...rows.Op) {
	s.apply(ops)
	s.undo = s.undo[:0]
}

// All returns the rows in order. The caller may edit them while it iterates.
func (s *Store) All() iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		s.tree.Clone().Ascend(func(r row) bool { return yield(string(r.key), r.value) })
	}
}

// Clone returns a copy of the disk without its queued writes.
func (s *Store) Clone() *Store {
	return &Store{Rows: s.Rows.Crash(0), Batches: s.Batches}
}
