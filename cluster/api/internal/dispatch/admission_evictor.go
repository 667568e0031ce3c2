package dispatch

import (
	"container/list"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

// Evictor limits the memory that a node keeps while it waits for clients. Beyond the limit, it evicts the entries whose clients
// have made no progress for the longest time. Nothing waits for it, so slow clients cannot delay fast ones. It is safe for
// concurrent use.
type Evictor struct {
	limit int

	mu sync.Mutex
	// order has the entries with a size, the one with the most recent progress last.
	order   list.List
	bytes   int
	evicted uint64
}

// Entry is the memory that an Evictor counts for one request or link.
type Entry struct {
	pool  *Evictor
	evict func()

	// The pool's mutex guards the remaining fields. element is nil while size is 0.
	element        *list.Element
	size           int
	ended, evicted bool
}

// NewEvictor returns a limit in bytes.
func NewEvictor(limit int) *Evictor { return &Evictor{limit: limit} }

// Track returns an entry of size 0. evict must free its memory soon, without waiting and without using the Evictor. It is
// called at most once, and not after End.
func (p *Evictor) Track(evict func()) *Entry { return &Entry{pool: p, evict: evict} }

// Progress records that the client has sent or read something, and sets the size. It reports false if the entry was evicted.
func (e *Entry) Progress(size int) bool {
	e.pool.mu.Lock()
	defer e.pool.mu.Unlock()
	if e.element != nil {
		e.pool.order.MoveToBack(e.element)
	}
	e.resize(size)
	e.pool.makeRoom()
	return !e.evicted
}

// Resize sets the size without recording progress.
func (e *Entry) Resize(size int) {
	e.pool.mu.Lock()
	defer e.pool.mu.Unlock()
	e.resize(size)
	e.pool.makeRoom()
}

// End ends the count for good. It reports false if the entry was evicted.
func (e *Entry) End() bool {
	e.pool.mu.Lock()
	defer e.pool.mu.Unlock()
	e.resize(0)
	e.ended = true
	return !e.evicted
}

// resize and makeRoom need the pool's mutex.
func (e *Entry) resize(size int) {
	if e.ended {
		return
	}
	p := e.pool
	p.bytes += size - e.size
	e.size = size
	switch {
	case size > 0 && e.element == nil:
		e.element = p.order.PushBack(e)
	case size == 0 && e.element != nil:
		p.order.Remove(e.element)
		e.element = nil
	}
}

func (p *Evictor) makeRoom() {
	for p.bytes > p.limit {
		oldest, _ := p.order.Front().Value.(*Entry)
		oldest.resize(0)
		oldest.ended, oldest.evicted = true, true
		p.evicted++
		oldest.evict()
	}
}

func (p *Evictor) stats() (bytes, evicted float64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return float64(p.bytes), float64(p.evicted)
}

// RequestCollectors returns the metrics of the Evictor of incomplete requests.
func (p *Evictor) RequestCollectors() []prometheus.Collector {
	return []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "ringmaster_memory_incomplete_requests_bytes", Help: "Estimated memory of the requests that are still arriving.",
		}, func() float64 {
			bytes, _ := p.stats()
			return bytes
		}),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "ringmaster_memory_evicted_requests_total",
			Help: "Requests that were refused while they arrived, because memory was short.",
		}, func() float64 {
			_, evicted := p.stats()
			return evicted
		}),
	}
}
