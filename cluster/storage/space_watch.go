package storage

import (
	"context"
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// The space is measured before writes at fillRate bytes a second could reach the reserve,
// within these limits.
const (
	fillRate   = 1 << 30
	measureMin = 50 * time.Millisecond
	measureMax = time.Second
)

// reclaimPause is the least time between two attempts to return the space of deleted rows.
const reclaimPause = 2 * time.Second

// spaceWatch measures the free space of a store, and returns the space of deleted rows: through the
// reclaimer where that is worth its cost, and all of it while the disk is full.
type spaceWatch struct {
	engine    *Engine
	latest    atomic.Pointer[Space]
	reclaimer reclaimer
	// ballast is the size that ballastFile should have, held the space that it occupies, and logged the bytes
	// written to the log, at the last measurement. They are used by the measuring goroutine.
	ballast, held, logged uint64
	// grown wakes that goroutine when the bytes written to the log reach measureAt.
	grown     chan struct{}
	measureAt atomic.Uint64
	// deleted is set when rows were deleted since the last reclaim.
	deleted atomic.Bool
	// full wakes the reclaiming goroutine.
	full    chan struct{}
	cancel  context.CancelFunc
	workers sync.WaitGroup
}

// Space returns the newest measurement of the store's file system.
func (s *Store) Space() Space { return *s.space.latest.Load() }

func (w *spaceWatch) start(e *Engine) {
	ctx, cancel := context.WithCancel(context.Background())
	w.engine, w.reclaimer.engine, w.cancel = e, e, cancel
	w.full = make(chan struct{}, 1)
	w.grown = make(chan struct{}, 1)
	w.latest.Store(&Space{})
	w.deleted.Store(true) // before this start
	if !e.cfg.DisableCompactions {
		w.workers.Go(func() { w.reclaimer.run(ctx) })
	}
	if errors.Is(w.measure(), vfs.ErrUnsupported) {
		return
	}
	w.workers.Go(func() { w.measureAlways(ctx) })
	w.workers.Go(func() { w.reclaimWhileFull(ctx) })
}

func (w *spaceWatch) measureAlways(ctx context.Context) {
	timer := time.NewTimer(w.interval())
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-w.grown:
		case <-ctx.Done():
			return
		}
		_ = w.measure() // the previous measurement stays
		timer.Reset(w.interval())
	}
}

func (w *spaceWatch) stop() {
	w.cancel()
	w.workers.Wait()
}

func (w *spaceWatch) interval() time.Duration {
	s := w.latest.Load()
	distance := max(s.Free, s.Reserve) - min(s.Free, s.Reserve)
	return max(measureMin, time.Duration(min(float64(distance)/fillRate*float64(time.Second), float64(measureMax))))
}

func (w *spaceWatch) measure() (err error) {
	e := w.engine
	defer e.failure.guard(&err)
	if err := e.failure.err(); err != nil {
		return err
	}
	disk, err := e.failure.fs.GetDiskUsage(e.cfg.Dir)
	if err != nil {
		return err
	}
	if disk.TotalBytes == 0 {
		return vfs.ErrUnsupported // some network file systems report no size
	}
	logged := e.counts.bytes.Load()
	m := e.db.Metrics()
	u := usage{
		free: disk.AvailBytes, total: disk.TotalBytes, tables: m.Table.Local.LiveSize + e.values.log.Bytes(), unflushed: m.WAL.Size,
		compacting: uint64(max(0, m.Compact.InProgressBytes)), memTable: uint64(e.cfg.MemTableBytes),
	}
	e.compactions.floor.Store(u.compactionFloor())
	before := w.latest.Load()
	now := u.space(before.Full, w.held > 0)
	size := u.ballast()
	switch {
	case now.Full:
		size = min(w.held, u.startRoom())
	case size < w.ballast && logged-w.logged > ballastStep/16:
		size = w.ballast // a busy store needs it again soon
	}
	w.logged = logged
	if size != w.ballast {
		w.held = e.resizeBallast(w.ballast, size)
	}
	w.ballast = size
	if !now.Full && size > 0 && size < u.ballastMax() {
		w.measureAt.Store(logged + ballastStep)
	}
	w.latest.Store(&now)
	w.logChange(before, &now)
	if now.Full {
		sched.Notify(w.full)
	}
	return nil
}

func (w *spaceWatch) logChange(before, now *Space) {
	if before.Full == now.Full && before.Low == now.Low {
		return
	}
	log := w.engine.cfg.Logger.With("dir", w.engine.cfg.Dir, "free_mib", now.Free>>20, "reserve_mib", now.Reserve>>20)
	switch {
	case now.Full:
		log.Error("disk nearly full; the node takes no more data until space is freed")
	case before.Full:
		log.Info("the disk has space again; the node takes data")
	case now.Low:
		log.Warn("disk space is low")
	}
}

// written notes a write that is done.
func (w *spaceWatch) written(write *rows.Write) {
	if w.reclaimer.deletions.add(write.Ops) {
		w.deleted.Store(true)
	}
	if w.engine.counts.bytes.Load() >= w.measureAt.Load() {
		w.measureAt.Store(math.MaxUint64)
		sched.Notify(w.grown)
	}
}

// reclaimWhileFull compacts a full store after deletions. Pebble starts compactions
// when data arrives, which a full store does not get.
func (w *spaceWatch) reclaimWhileFull(ctx context.Context) {
	for {
		select {
		case <-w.full:
		case <-ctx.Done():
			return
		}
		if !w.deleted.Swap(false) {
			continue
		}
		start := time.Now()
		w.engine.values.collector.Hurry()
		_ = w.reclaim(ctx) // a failure of the disk has ended the store
		if sched.Sleep(ctx, max(reclaimPause, time.Since(start))) != nil {
			return
		}
	}
}

// reclaim compacts the store in ranges of one table each, so that each step needs little
// space. It stops when the disk is no longer full.
func (w *spaceWatch) reclaim(ctx context.Context) (err error) {
	e := w.engine
	defer e.failure.guard(&err)
	levels, err := e.db.SSTables()
	if err != nil {
		return err
	}
	for _, s := range sections(levels, 1) {
		if !w.latest.Load().Full {
			break
		}
		if err := errors.Join(ctx.Err(), e.failure.err()); err != nil {
			return err
		}
		if err := e.db.Compact(ctx, s.from, s.to, false); err != nil {
			return err
		}
	}
	return nil
}
