package storage

import (
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// Group commit
//
// A sync takes about as long for a thousand writes as for one, so the store's rate depends on how many writes share
// each sync. Three simpler designs fail:
//
//   - Each replica commits by itself, and Pebble merges the concurrent syncs. That blocks a goroutine for each waiting
//     write, and leaves the order of writes to the scheduler. Replicas must not block, and rely on the order of Submit.
//   - One goroutine collects writes for a fixed time, then commits them. Any delay is too long for an idle node, whose
//     single write waits for nothing, and too short for a slow disk.
//   - One goroutine commits whatever is queued, and waits for the sync. The groups now adapt to the disk, but the disk
//     is idle while the goroutine builds the next batch and calls Done, and the goroutine is idle during the sync.
//
// So two goroutines share the work, and a group passes between them:
//
//	Submit -> queue -> writer -> applied -> waiter -> Done
//	                     ^                    |
//	                     +--- slots, free ----+
//
// The writer takes a slot, then everything in the queue. It writes large values to a value file, applies one batch, and
// starts the sync without waiting for it. The waiter waits for each group's sync, returns the slot, and calls Done.
//
// The slots make the groups. Without them, the writer would take each write as it arrives and pay for a batch each time.
// With them, the writer stops while Config.Pipeline groups wait for the disk, and the queue grows meanwhile. So an idle
// store commits a write at once, and a group is as large as the disk is slow.
//
// Pebble has one log, so a sync covers all earlier batches too. A group needs no sync if none of its writes asks for one,
// or if it changes nothing and all earlier groups have syncs of their own. Such a group still passes through the waiter:
// an earlier sync may be pending, and no Done may overtake it. The waiter asserts this before each group's answers.
//
// Rows are visible to readers once the writer has applied them, which is before they are durable.

// group is the writes that share a batch and a sync. Unless err is set:
//
//	0 <= bulks[0].after <= bulks[1].after <= ... <= len(writes)
//	number = newestSync, or 0
//	newestSync = Engine.Synced(), when the writes are answered
//
// In the free list, writes and batch are empty.
type group struct {
	writes []*rows.Write
	bulks  []queuedBulk
	batch  *pebble.Batch
	// start is when the writer took the group.
	start time.Time
	// number identifies the batch's pending sync; 0: the batch has none. See numbers.
	number uint64
	// newestSync is the number of the newest sync that this group or an earlier one has started.
	newestSync uint64
	err        error
}

// write is the writer: the only goroutine that applies submitted writes.
func (s *Store) write() {
	defer s.workers.Done()
	defer close(s.applied)
	for {
		s.slots <- struct{}{}
		g := <-s.free
		if !s.queue.take(g) {
			_ = g.batch.Close() // it only fails if it is already closed
			return
		}
		g.start = time.Now()
		g.number, g.err = s.apply(g)
		g.newestSync = s.engine.numbers.next
		s.applied <- g
	}
}

// apply applies the writes and bulks of a group in order; see Engine.apply.
func (s *Store) apply(g *group) (number uint64, err error) {
	applied := 0
	for _, b := range g.bulks {
		if b.after < applied || b.after > len(g.writes) {
			return 0, s.engine.failure.violated("a bulk follows write %d, but %d of %d writes are applied", b.after, applied, len(g.writes))
		}
		if _, err := s.engine.apply(g.batch, g.writes[applied:b.after], false); err != nil {
			return 0, err
		}
		g.batch.Reset()
		applied = b.after
		if err := s.engine.ingest(b.bulk); err != nil {
			return 0, err
		}
	}
	return s.engine.apply(g.batch, g.writes[applied:], wantsSync(g.writes))
}

// wait is the waiter: it waits for the groups' syncs in order, and calls Done.
func (s *Store) wait() {
	defer s.workers.Done()
	for g := range s.applied {
		if g.number > 0 {
			g.err = s.engine.awaitSync(g.batch, g.number, g.start)
		}
		if synced := s.engine.Synced(); g.err == nil && synced != g.newestSync {
			g.err = s.engine.failure.violated("a group that depends on sync %d is answered at sync %d", g.newestSync, synced)
		}
		<-s.slots
		for i, w := range g.writes {
			s.space.written(w)
			s.answer(w, g.err)
			g.writes[i] = nil
		}
		if g.err == nil {
			g.batch.Reset()
		} else {
			g.batch = s.engine.newBatch() // a failed batch may still be in use inside Pebble
		}
		g.writes, g.number, g.err = g.writes[:0], 0, nil
		s.free <- g
	}
	for len(s.free) > 0 {
		_ = (<-s.free).batch.Close() // it only fails if it is already closed
	}
}

// take blocks until there are writes and moves them all to g. It returns false once the store is
// closed and the queue is empty.
func (q *queue) take(g *group) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.writes)+len(q.bulks) == 0 {
		if q.closed {
			return false
		}
		q.wake.Wait()
	}
	q.writes, g.writes = g.writes[:0], q.writes
	q.bulks, g.bulks = nil, q.bulks
	return true
}

func wantsSync(writes []*rows.Write) bool {
	for _, w := range writes {
		if w.Sync {
			return true
		}
	}
	return false
}
