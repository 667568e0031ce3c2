package storage

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/sleep"
)

// ballastFile occupies space that the store takes back when its disk is full, and at each
// start. So a node can start and delete data even if another program has filled the disk.
const ballastFile = "RESERVE"

// The space is measured before writes at fillRate bytes a second could reach the reserve,
// within these limits.
const (
	fillRate   = 1 << 30
	measureMin = 50 * time.Millisecond
	measureMax = time.Second
)

// reclaimPause is the least time between two attempts to return the space of deleted rows.
const reclaimPause = 2 * time.Second

// spaceWatch measures the free space of a store, and returns the space of deleted rows
// while the disk is full.
type spaceWatch struct {
	engine *Engine
	latest atomic.Pointer[Space]
	// hasBallast is used by the measuring goroutine.
	hasBallast bool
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
	w.engine, w.full, w.cancel = e, make(chan struct{}, 1), cancel
	w.latest.Store(&Space{})
	w.deleted.Store(true) // before this start
	if errors.Is(w.measure(), vfs.ErrUnsupported) {
		return
	}
	w.workers.Go(func() {
		for sleep.For(ctx, w.interval()) == nil {
			_ = w.measure() // the previous measurement stays
		}
	})
	w.workers.Go(func() { w.reclaimWhileFull(ctx) })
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
	m := e.db.Metrics()
	u := usage{
		free: disk.AvailBytes, total: disk.TotalBytes, tables: m.Table.Local.LiveSize + e.values.log.Bytes(), unflushed: m.WAL.Size,
		compacting: uint64(max(0, m.Compact.InProgressBytes)), memTable: uint64(e.cfg.MemTableBytes),
	}
	e.compactions.floor.Store(u.compactionFloor())
	before := w.latest.Load()
	now := u.space(before.Full, w.hasBallast)
	switch {
	case now.Full && w.hasBallast:
		e.dropBallast()
	case !now.Full && !w.hasBallast:
		e.takeBallast(u.ballast())
	}
	w.hasBallast = !now.Full
	w.latest.Store(&now)
	w.logChange(before, &now)
	if now.Full {
		select {
		case w.full <- struct{}{}:
		default:
		}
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

// takeBallast is best effort: the store works without the file, and not every file system
// can allocate space without writing it.
func (e *Engine) takeBallast(size uint64) {
	fs := e.failure.fs
	f, err := fs.Create(fs.PathJoin(e.cfg.Dir, ballastFile), vfs.WriteCategoryUnspecified)
	if err == nil {
		err = errors.Join(f.Preallocate(0, int64(size)), f.Close())
	}
	if err != nil {
		e.dropBallast()
	}
}

func (e *Engine) dropBallast() {
	fs := e.failure.fs
	_ = fs.Remove(fs.PathJoin(e.cfg.Dir, ballastFile)) // it need not exist
}

// written notes a write that is done.
func (w *spaceWatch) written(write *rows.Write) {
	if !w.deleted.Load() && slices.ContainsFunc(write.Ops, func(op rows.Op) bool { return op.Kind != rows.Put }) {
		w.deleted.Store(true)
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
		if sleep.For(ctx, max(reclaimPause, time.Since(start))) != nil {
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
	bounds := [][]byte{{0}, {prefixEnd}}
	for _, table := range levels[len(levels)-1] {
		bounds = append(bounds, table.Smallest.UserKey)
	}
	slices.SortFunc(bounds, bytes.Compare)
	bounds = slices.CompactFunc(bounds, bytes.Equal)
	for i := 1; i < len(bounds) && w.latest.Load().Full; i++ {
		if err := errors.Join(ctx.Err(), e.failure.err()); err != nil {
			return err
		}
		if err := e.db.Compact(ctx, bounds[i-1], bounds[i], false); err != nil {
			return err
		}
	}
	return nil
}
