package storage

import (
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// group is the writes that share a batch and a sync. It passes from the queue to the
// writer, the waiter, and back to the free list.
type group struct {
	writes []*rows.Write
	bulks  []queuedBulk
	batch  *pebble.Batch
	// start is when the writer took the group.
	start time.Time
	// number is that of the batch's pending sync; 0: none.
	number uint64
	err    error
}

// write is the writer: the only goroutine that changes the store. It takes a slot before
// it reads the queue, so that all writes that arrive while the disk is busy form one
// group.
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
		s.applied <- g
	}
}

// apply applies the writes and bulks of a group in order; see Engine.apply.
func (s *Store) apply(g *group) (number uint64, err error) {
	applied := 0
	for _, b := range g.bulks {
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

// wait is the waiter: it waits for the groups in order and calls Done. A later group is
// never handled before an earlier one is on disk, so no answer can overtake a sync on
// which it depends.
func (s *Store) wait() {
	defer s.workers.Done()
	for g := range s.applied {
		if g.number > 0 {
			g.err = s.engine.awaitSync(g.batch, g.number, g.start)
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

// take blocks until there are writes and moves them all to g. False: the store is closed
// and the queue is empty.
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
