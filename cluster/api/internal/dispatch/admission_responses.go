package dispatch

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// UnreadShare times the limit of calls may wait for clients to read it.
	UnreadShare = 4
	// stalledAfter is how long a response may make no progress while memory is short. It is less than the
	// time that a call with the default timeout waits for memory.
	stalledAfter = 2 * time.Second
)

// Responses counts the large responses that wait for their clients. While they exceed their limit, large
// calls wait, and the responses that make no progress are dropped. It is safe for concurrent use.
type Responses struct {
	// limit returns the memory limit of calls, and freed wakes the waiting calls.
	limit   func() int
	freed   func()
	bytes   atomic.Int64
	dropped atomic.Uint64

	mu   sync.Mutex
	open map[*Response]struct{}
	// checking means that a timer will call check.
	checking bool
}

// Response is a write in progress.
type Response struct {
	pool *Responses
	drop func()
	// The pool's mutex guards these.
	size       int
	progressed time.Time
}

// Begin counts a write until End. drop must end the write without waiting for it. It is not called after End.
func (p *Responses) Begin(size int, drop func()) *Response {
	r := &Response{pool: p, size: size, drop: drop, progressed: time.Now()}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open[r] = struct{}{}
	p.bytes.Add(int64(size))
	if !p.checking {
		p.checking = true
		time.AfterFunc(checkInterval, p.check)
	}
	return r
}

func (p *Responses) full(limit int) bool { return p.bytes.Load() >= UnreadShare*int64(limit) }

// Full reports whether the unread responses exceed their limit.
func (p *Responses) Full() bool { return p.full(p.limit()) }

// check drops the stalled responses if memory is short.
func (p *Responses) check() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.full(p.limit()) {
		for r := range p.open {
			if time.Since(r.progressed) >= stalledAfter {
				r.drop()
				p.dropped.Add(1)
				p.remove(r)
			}
		}
	}
	p.checking = len(p.open) > 0
	if p.checking {
		time.AfterFunc(checkInterval, p.check)
	}
}

// remove needs the mutex.
func (p *Responses) remove(r *Response) {
	if _, ok := p.open[r]; ok {
		delete(p.open, r)
		p.bytes.Add(-int64(r.size))
		p.freed()
	}
}

// Progress records that the client has accepted a part. It reports false if the response was dropped.
func (r *Response) Progress() bool {
	r.pool.mu.Lock()
	defer r.pool.mu.Unlock()
	_, open := r.pool.open[r]
	r.progressed = time.Now()
	return open
}

// Resize changes what the write counts for.
func (r *Response) Resize(size int) {
	r.pool.mu.Lock()
	defer r.pool.mu.Unlock()
	if _, open := r.pool.open[r]; !open {
		return
	}
	r.pool.bytes.Add(int64(size - r.size))
	if size < r.size {
		r.pool.freed()
	}
	r.size = size
}

// End ends the write.
func (r *Response) End() {
	r.pool.mu.Lock()
	defer r.pool.mu.Unlock()
	r.pool.remove(r)
}
