package dispatch

import (
	"sync/atomic"
	"time"
)

// countDelay is how long a request may take to arrive before it counts. Most arrive at once, and so take no shared lock and cannot
// be evicted.
const countDelay = 25 * time.Millisecond

// The states of an Arrival.
const (
	notCountedYet = iota
	counted
	neverCounted
)

// Arrival counts a request in an Evictor while it arrives. It counts for at most a quarter of the limit, so that a request of any
// size can arrive beside others. The zero value counts nothing. Arrival is safe for concurrent use once it has started.
type Arrival struct {
	entry *Entry
	delay *time.Timer
	state atomic.Int32
}

// Start counts size bytes after a short delay; see [Evictor.Track].
func (a *Arrival) Start(pool *Evictor, size int, evict func()) {
	a.entry = pool.Track(evict)
	a.delay = time.AfterFunc(countDelay, func() {
		if a.state.CompareAndSwap(notCountedYet, counted) {
			a.Grow(size)
		}
	})
}

// Grow records progress, and counts size bytes without delay. It reports false if the request was evicted.
func (a *Arrival) Grow(size int) bool {
	if a.entry == nil {
		return true
	}
	a.state.CompareAndSwap(notCountedYet, counted)
	return a.state.Load() == neverCounted || a.entry.Progress(min(size, a.entry.pool.limit/4))
}

// Counted reports whether the request has begun to count.
func (a *Arrival) Counted() bool { return a.state.Load() == counted }

// End ends the count. It reports false if the request was evicted.
func (a *Arrival) End() bool {
	if a.entry == nil {
		return true
	}
	if a.state.CompareAndSwap(notCountedYet, neverCounted) {
		a.delay.Stop()
	}
	return a.state.Load() == neverCounted || a.entry.End()
}
