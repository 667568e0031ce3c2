package storage

import (
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/pebblebatch"
)

// Commit applies writes in order. With sync, it waits until they and all earlier ones are
// on disk. It ignores their own Sync and Done. After an error the store accepts no more
// writes.
func (e *Engine) Commit(writes []*rows.Write, sync bool) error {
	e.open.RLock()
	defer e.open.RUnlock()
	if e.closed {
		return ErrClosed
	}
	e.batch.Reset()
	start := time.Now()
	number, err := e.apply(e.batch, writes, sync)
	if err != nil || number == 0 {
		return err
	}
	return e.awaitSync(e.batch, number, start)
}

// apply makes writes visible, in order, through batch, which must be empty. With sync, it
// also starts to make them durable: if number is not 0, awaitSync must be called with that
// number and the same batch. Only one goroutine at a time may call apply.
func (e *Engine) apply(batch *pebble.Batch, writes []*rows.Write, sync bool) (number uint64, err error) {
	e.values.writer.Lock()
	defer e.values.writer.Unlock()
	if err := e.failure.err(); err != nil {
		return 0, err
	}
	defer e.failure.guard(&err)
	if !batch.Empty() { // Pebble would apply them again, after newer writes
		return 0, e.failure.violated("a reused batch still holds %d operations", batch.Count())
	}
	separated, err := e.separate(writes)
	if err != nil {
		return 0, err
	}
	e.gaps.beginCommit(writes)
	defer e.gaps.endCommit()
	for _, w := range separated {
		if err := pebblebatch.Append(batch, w.Ops); err != nil {
			return 0, e.failure.fail("add a write", err)
		}
		if batch.Len() >= e.cfg.BatchBytesMax {
			if err := e.applyNoSync(batch); err != nil {
				return 0, err
			}
			batch.Reset()
		}
	}
	next, err := e.damage.addTo(batch, writes)
	if err != nil {
		return 0, e.failure.fail("add a write", err)
	}
	e.counts.committed(writes)
	number, err = e.applyLast(batch, sync)
	if err != nil {
		return 0, err
	}
	return number, e.damage.end(writes, next)
}

// applyLast applies the last batch of a group; see apply.
func (e *Engine) applyLast(batch *pebble.Batch, sync bool) (number uint64, err error) {
	if !sync {
		return 0, e.applyNoSync(batch)
	}
	if batch.Empty() && !e.unsynced {
		return 0, nil // every earlier write has its own sync
	}
	number, err = e.numbers.mark(batch)
	if err != nil {
		return 0, e.failure.fail("write to the log", err)
	}
	e.counts.bytes.Add(uint64(batch.Len()))
	if err := e.db.ApplyNoSyncWait(batch, pebble.Sync); err != nil {
		return 0, e.failure.fail("write to the log", err)
	}
	e.unsynced = false
	return number, e.failure.err()
}

func (e *Engine) applyNoSync(batch *pebble.Batch) error {
	if batch.Empty() {
		return nil
	}
	e.unsynced = true
	e.counts.bytes.Add(uint64(batch.Len()))
	if err := e.db.Apply(batch, pebble.NoSync); err != nil {
		return e.failure.fail("write to the log", err)
	}
	return e.failure.err()
}

// awaitSync blocks until the batch with the given number is on disk. start is when its
// commit began.
func (e *Engine) awaitSync(batch *pebble.Batch, number uint64, start time.Time) (err error) {
	defer e.failure.guard(&err)
	if err := batch.SyncWait(); err != nil {
		return e.failure.fail("sync the log to disk", err)
	}
	// Pebble does not see failures (see breaker), and an earlier failure may concern the same
	// files.
	if err := e.failure.err(); err != nil {
		return err
	}
	if !e.numbers.durable.CompareAndSwap(number-1, number) {
		return e.failure.violated("sync %d ended after sync %d", number, e.Synced())
	}
	e.counts.commitSeconds.observe(time.Since(start).Seconds())
	return nil
}

// newBatch returns a batch that keeps its memory when it is reset.
func (e *Engine) newBatch() *pebble.Batch {
	return e.db.NewBatch(pebble.WithMaxRetainedSizeBytes(2 * e.cfg.BatchBytesMax))
}
