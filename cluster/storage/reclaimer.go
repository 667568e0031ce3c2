package storage

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// roundInterval is the least time between two rounds of the reclaimer.
	roundInterval = 3 * time.Second
	// flushPause is the least time between two of its flushes, so that bursts of writes
	// don't become many small tables.
	flushPause = 30 * time.Second
	// toleranceMin is the garbage that is never worth a flush or a compaction.
	toleranceMin = 4 << 20
	// toleranceTime: a store may keep as much garbage as it writes in this time. A busy store
	// therefore keeps its spare log, and leaves flushes and compactions to Pebble.
	toleranceTime = time.Minute
)

// reclaimer returns the space of old logs and of deleted and replaced rows. Pebble flushes and
// compacts only when enough new data arrives, so an idle store would keep that space forever.
//
// It keeps nothing on disk: at a start, Pebble flushes the log and computes its estimates again.
type reclaimer struct {
	engine    *Engine
	deletions deletions

	// The other fields are used by the goroutine of run.

	// logged is the number of bytes that the log had received at the last round, at roundAt.
	logged  uint64
	roundAt time.Time
	// flushedAt is the time of the reclaimer's last flush.
	flushedAt time.Time
	// unflushed estimates the bytes in tables that were deleted since that flush.
	unflushed uint64
}

func (r *reclaimer) run(ctx context.Context) {
	r.roundAt = time.Now()
	// The pause is at least as long as the round, which leaves the disk to others half of the time.
	for sched.Sleep(ctx, max(roundInterval, time.Since(r.roundAt))) == nil {
		// Only the failure of the store is final. After any other error, the next round tries again.
		if r.round(ctx) != nil && r.engine.Err() != nil {
			return
		}
	}
}

// round does at most one flush and one compaction.
func (r *reclaimer) round(ctx context.Context) (err error) {
	e := r.engine
	defer e.failure.guard(&err)
	elapsed := time.Since(r.roundAt)
	r.roundAt = time.Now()
	if err := e.failure.err(); err != nil {
		return err
	}
	m := e.db.Metrics()
	// Garbage may stay if it is too little to pay for rewriting a section, or if the store is so busy that Pebble
	// will soon flush and compact anyway.
	worthCompacting := min(m.Table.Local.LiveSize, sectionBytes) / deletedShare
	writtenSoon := uint64(float64(m.WAL.BytesIn-r.logged) * toleranceTime.Seconds() / elapsed.Seconds())
	tolerance := max(toleranceMin, worthCompacting, writtenSoon)
	r.logged = m.WAL.BytesIn
	// A log is flushed when it has grown past the tolerance, and should then be reused.
	logLimit := 2 * tolerance
	e.logs.trim(logLimit)
	deleted, err := r.deletions.take(e.db)
	if err != nil {
		return err
	}
	r.unflushed += deleted
	_, reused := e.logs.sizes()
	if due := max(m.WAL.Size, r.unflushed) >= tolerance || reused > logLimit; due && time.Since(r.flushedAt) >= flushPause {
		if err := r.flush(ctx); err != nil {
			return err
		}
		m = e.db.Metrics()
	}
	// Under load, Pebble keeps the upper levels near their share. Emptying them early would only rewrite the bottom level more often.
	if busy := tolerance == writtenSoon; !busy || wholeStore(m).excess() >= tolerance {
		err = r.compact(ctx, m, tolerance)
	}
	e.logs.trim(logLimit)
	return err
}

func (r *reclaimer) flush(ctx context.Context) error {
	r.flushedAt = time.Now()
	r.unflushed = 0
	return r.engine.flush(ctx)
}

// compact compacts the section with the most garbage, if the store has more than it tolerates. It
// waits for open snapshots: the compaction would move the rows that they need into the bottom
// level, where no estimate counts them.
func (r *reclaimer) compact(ctx context.Context, m *pebble.Metrics, tolerance uint64) error {
	// The metrics bound the garbage cheaply. Listing the tables costs more.
	if all := wholeStore(m); all.upper+all.deleted < tolerance || m.Snapshots.Count > 0 {
		return nil
	}
	db := r.engine.db
	levels, err := db.SSTables()
	if err != nil {
		return err
	}
	most, total := mostGarbage(sections(levels, sectionBytes))
	if total < tolerance {
		return nil
	}
	return errors.Join(db.Compact(ctx, most.from, most.to, false), r.engine.failure.err())
}

// rangesMax limits the deleted ranges that are estimated in one round.
const rangesMax = 1024

// deletions collects the deletions since the reclaimer's last round.
type deletions struct {
	mu     sync.Mutex
	points uint64
	ranges []pebble.KeyRange
	// dropped is set if there were more than rangesMax ranges.
	dropped bool
}

// add notes the deletions among some operations, and reports whether there are any.
func (d *deletions) add(ops []rows.Op) (found bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range ops {
		switch op := &ops[i]; {
		case op.Kind != rows.Delete && op.Kind != rows.DeleteRange:
			continue
		case op.Kind == rows.Delete:
			d.points++
		case len(d.ranges) == rangesMax:
			d.dropped = true
		case bytes.Compare(op.Key, op.Value) < 0:
			d.ranges = append(d.ranges, pebble.KeyRange{Start: bytes.Clone(op.Key), End: bytes.Clone(op.Value)})
		}
		found = true
	}
	return found
}

// take forgets the deletions, and returns a high estimate of the bytes that they delete from tables.
func (d *deletions) take(db *pebble.DB) (deleted uint64, err error) {
	d.mu.Lock()
	points, ranges, dropped := d.points, d.ranges, d.dropped
	d.points, d.ranges, d.dropped = 0, nil, false
	d.mu.Unlock()
	if dropped {
		// Some ranges are unknown, so the estimate covers the whole store.
		ranges = []pebble.KeyRange{{Start: []byte{0}, End: []byte{prefixEnd}}}
	}
	for _, span := range ranges {
		size, err := db.EstimateDiskUsage(span.Start, span.End)
		if err != nil {
			return 0, err
		}
		deleted += size
	}
	if points == 0 {
		return deleted, nil
	}
	levels, err := db.SSTables()
	return deleted + points*largestRows(levels), err
}
