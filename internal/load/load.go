// Package load is the load generator of 'ringmaster bench' and of the benchmarks behind docs/scale.md.
//
// Start callers with [Load.Go], [Load.Chain] or [Load.Pace], take samples with [Load.Measure] or
// [Load.During], and end with [Load.Stop]. A sample has the calls that succeeded during its period.
package load

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// shardCount is the number of histograms that the callers share. One lock would be contended, and a
// histogram for each caller would take too much memory.
const shardCount = 16

// A Load is a set of callers. Only one goroutine may call its methods.
type Load struct {
	ctx    context.Context
	failed func(error)

	shards  [shardCount]shard
	callers int
	stopped atomic.Bool
	// pending = running callers + open calls of Pace + 1 until Stop. ended is closed when it reaches 0.
	pending atomic.Int64
	ended   chan struct{}
}

// shard holds the results of some callers.
type shard struct {
	mu        sync.Mutex
	latency   *hdrhistogram.Histogram
	succeeded int64
	_         [64]byte // keeps shards out of each other's cache lines
}

// New returns a load without callers. No call starts after the context has ended. The load passes
// the error of each failed call to failed, concurrently.
func New(ctx context.Context, failed func(error)) *Load {
	l := &Load{ctx: ctx, failed: failed, ended: make(chan struct{})}
	l.pending.Store(1)
	for i := range l.shards {
		l.shards[i].latency = newHistogram()
	}
	return l
}

// Go adds a caller with a goroutine, which makes one call after another. A call that ends after the
// load's context counts neither as a success nor as a failure.
func (l *Load) Go(call func() error) {
	s := l.add()
	go func() {
		defer l.release()
		for l.running() {
			began := time.Now()
			if err := call(); l.ctx.Err() == nil {
				l.record(s, began, err)
			}
		}
	}()
}

// Chain adds a caller without a goroutine: the end of each call starts the next one. start begins a
// call, and must not block. The call ends by calling done once.
func (l *Load) Chain(start func(done func(error))) {
	s := l.add()
	var began time.Time
	var done func(error)
	next := func() {
		if !l.running() {
			l.release()
			return
		}
		began = time.Now()
		start(done)
	}
	done = func(err error) {
		l.record(s, began, err)
		next()
	}
	next()
}

// Pace starts calls at a fixed rate, however many are open. Latency counts from the time at which a
// call was due, so a late generator cannot hide a stall. start is as in [Load.Chain].
func (l *Load) Pace(perSecond int, start func(done func(error))) {
	s := l.add()
	interval := time.Second / time.Duration(perSecond)
	go func() {
		defer l.release()
		for due := time.Now(); l.runsUntil(due); due = due.Add(interval) {
			l.pending.Add(1)
			start(func(err error) {
				l.record(s, due, err)
				l.release()
			})
		}
	}()
}

// Stop lets no further call start, and waits until the open calls or the context have ended. It
// returns the number of all successful calls, including those outside of samples. Call it once.
func (l *Load) Stop(ctx context.Context) (succeeded int64) {
	l.stopped.Store(true)
	l.release()
	select {
	case <-l.ended:
	case <-ctx.Done():
	}
	l.eachShard(func(s *shard) { succeeded += s.succeeded })
	return succeeded
}

// During returns the calls that succeed while f runs.
func (l *Load) During(f func()) Sample {
	l.eachShard(func(s *shard) { s.latency.Reset() })
	began := time.Now()
	f()
	sample := Sample{latency: newHistogram()}
	l.eachShard(func(s *shard) { sample.latency.Merge(s.latency) })
	sample.Period = time.Since(began)
	return sample
}

// Wait lets the callers run for a time, such as a warm-up, or until the load's context ends.
func (l *Load) Wait(d time.Duration) {
	_ = sched.Sleep(l.ctx, d) // the owner of the context knows the cause
}

// Measure returns the calls that succeed during [Load.Wait].
func (l *Load) Measure(d time.Duration) Sample { return l.During(func() { l.Wait(d) }) }

// add registers a caller, and returns its shard.
func (l *Load) add() *shard {
	l.pending.Add(1)
	l.callers++
	return &l.shards[l.callers%shardCount]
}

func (l *Load) release() {
	if l.pending.Add(-1) == 0 {
		close(l.ended)
	}
}

func (l *Load) running() bool { return !l.stopped.Load() && l.ctx.Err() == nil }

// runsUntil waits for a time, and reports whether the load still runs.
func (l *Load) runsUntil(due time.Time) bool {
	if wait := time.Until(due); wait > 0 { // at high rates, a timer for each call would cost as much as the call
		l.Wait(wait)
	}
	return l.running()
}

func (l *Load) record(s *shard, began time.Time, err error) {
	if err != nil {
		l.failed(err)
		return
	}
	took := min(max(time.Since(began), time.Microsecond), latencyMax)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.succeeded++
	_ = s.latency.RecordValue(took.Microseconds()) // the value is within the histogram's range
}

func (l *Load) eachShard(f func(*shard)) {
	for i := range l.shards {
		s := &l.shards[i]
		s.mu.Lock()
		f(s)
		s.mu.Unlock()
	}
}
