package storage

import (
	"encoding/binary"
	"errors"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

// numbers counts the synced writes of a store over all its boots, more precisely the
// groups of writes that share a sync. The number of a group is a row in its own batch, so
// it is durable exactly when the group is, and needs no additional sync. A store with a
// lower number than it once had is an outdated copy.
//
//	found <= durable <= next
//	pending syncs = next - durable <= Config.Pipeline
//
// Syncs are awaited in order, so durable grows by exactly 1 at a time; awaitSync asserts that.
type numbers struct {
	// next is the number of the newest group. Only the committing goroutine uses it.
	next uint64
	// durable is the number of the newest group on disk.
	durable atomic.Uint64
	// found is the value of durable when the store opened.
	found uint64
}

const rowNumber = 'n'

func numberKey() []byte { return []byte{prefixNode, rowNumber} }

// read reads the number of a store that is being opened.
func (n *numbers) read(row []byte, found bool) error {
	if !found {
		return nil // a new store, or one of an older program
	}
	if len(row) != 8 {
		return errors.New("the row with the number of the newest synced write is corrupt")
	}
	n.next = binary.BigEndian.Uint64(row)
	n.found = n.next
	n.durable.Store(n.next)
	return nil
}

// mark adds the next number to the batch of a group, and returns it.
func (n *numbers) mark(batch *pebble.Batch) (uint64, error) {
	n.next++
	return n.next, batch.Set(numberKey(), binary.BigEndian.AppendUint64(nil, n.next), nil)
}

// Synced returns the number of the newest durable synced write. When a synced write is
// acknowledged, Synced is at least its number.
func (e *Engine) Synced() uint64 { return e.numbers.durable.Load() }

// SyncedAtStart returns the number of the newest synced write in the store when it was
// opened.
func (e *Engine) SyncedAtStart() uint64 { return e.numbers.found }

// Synced returns the number of the newest durable synced write. When a synced write is
// acknowledged, Synced is at least its number.
func (s *Store) Synced() uint64 { return s.engine.Synced() }

// SyncedAtStart returns the number of the newest synced write in the store when it was
// opened.
func (s *Store) SyncedAtStart() uint64 { return s.engine.SyncedAtStart() }
