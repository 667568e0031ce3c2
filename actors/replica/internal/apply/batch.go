package apply

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Batch turns entries into one write of rows without a replica. Unlike [Replay], it expires sessions and events as a
// replica does. Its methods panic if log and rows don't match.
type Batch struct{ changes *groupChanges }

// NewBatch starts from the rows in env's store, which base describes.
func NewBatch(env *shared.Env, base *messages.AppliedRow) Batch {
	return Batch{newGroupChanges(env, base, newPartitions(env, base, &Unwritten{}))}
}

// Add adds the effects of the next entry.
func (b Batch) Add(index uint64, e *messages.Entry) {
	b.changes.add(e, index)
	b.changes.next.Index = index
	b.changes.next.Term = e.GetTerm()
}

// Patched returns the size of the states that were computed from deltas.
func (b Batch) Patched() int { return b.changes.patched }

// Finish returns the applied row after the entries, and the operations on the rows.
func (b Batch) Finish() (*messages.AppliedRow, []rows.Op) {
	b.changes.finishErasures()
	b.changes.expire()
	return b.changes.next, b.changes.finish(&rows.Arena{})
}
