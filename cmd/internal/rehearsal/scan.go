package rehearsal

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/backup"
)

const (
	// readersMax is how many partitions are read at a time, which hides the latency of a store.
	readersMax = 4
	// watchInterval is how often the scan reports progress and looks for code that hangs.
	watchInterval = 50 * time.Millisecond
)

// scan is one pass over a backup. Readers assemble the actors of one partition each, and workers check
// them in batches, so that even a single partition keeps all cores busy.
type scan struct {
	rehearsal *Rehearsal
	source    backup.Source
	batches   chan *batch
	// fail ends the scan with an error.
	fail context.CancelCauseFunc
	// bytes counts what was read, and actors what was checked.
	bytes, actors atomic.Int64
	// hangs counts, for each kind of the program, the actors whose code exceeded its time limit.
	hangs map[string]*atomic.Int64
}

func newScan(r *Rehearsal, source backup.Source) *scan {
	s := &scan{rehearsal: r, source: source, batches: make(chan *batch), hangs: map[string]*atomic.Int64{}}
	for kind := range r.Behaviors {
		s.hangs[kind] = new(atomic.Int64)
	}
	return s
}

func (s *scan) run(ctx context.Context, progress func(Progress)) error {
	ctx, s.fail = context.WithCancelCause(ctx)
	defer s.fail(nil)
	workers := make([]*worker, runtime.GOMAXPROCS(0))
	for i := range workers {
		workers[i] = s.startWorker(ctx, nil)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.readAll(ctx)
	}()
	total := int64(0)
	for _, f := range s.rehearsal.Manifest.GetFiles() {
		total += int64(f.GetBytes())
	}
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	for {
		select {
		case <-done:
			return context.Cause(ctx)
		case <-ticker.C:
		}
		for i, w := range workers {
			if rest := w.abandonIfHung(); rest != nil {
				workers[i] = s.startWorker(ctx, rest)
			}
		}
		if progress != nil {
			progress(Progress{Actors: int(s.actors.Load()), Percent: int(100 * s.bytes.Load() / max(total, 1))})
		}
	}
}

// readAll returns when all actors are checked, or soon after ctx ends.
func (s *scan) readAll(ctx context.Context) {
	var next atomic.Uint64
	var readers sync.WaitGroup
	last := uint64(s.rehearsal.Manifest.GetTable().GetPartitionCount())
	for range readersMax {
		readers.Go(func() {
			for p := next.Add(1) - 1; p <= last && ctx.Err() == nil; p = next.Add(1) - 1 {
				if err := s.readPartition(ctx, p); err != nil {
					s.fail(err)
				}
			}
		})
	}
	readers.Wait()
}
