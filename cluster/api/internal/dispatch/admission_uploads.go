package dispatch

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// SmallBody is the size up to which a request's body needs no reservation.
	SmallBody = 16 << 10
	// bodyCopies is the memory of a body in multiples of its size: as text, decoded, and encoded again.
	bodyCopies = 2
	// advance is how long a reservation covers bytes that have not arrived. Afterwards only the received
	// bytes count, so a stalled sender blocks no other upload.
	advance = 100 * time.Millisecond
	// lease ends a reservation whose request still runs. Long waits must not keep others out; the Queue
	// still counts their calls.
	lease = 2 * time.Second
	// UserShare is the inverse of the part of a pool that one end user may take.
	UserShare = 4
)

// Uploads limits the large request bodies that a node reads at a time. The others stay in their senders'
// sockets. It is safe for concurrent use.
type Uploads struct {
	limit int64

	mu   sync.Mutex
	used int64
	// byUser maps each end user to that user's part of used.
	byUser  map[string]int64
	waiting []*Upload
}

// Upload is the reservation for one body.
type Upload struct {
	pool *Uploads
	user string
	// granted is closed when the wait ends.
	granted chan struct{}

	// The pool's mutex guards the remaining fields. promised is the size of the body during the advance, and
	// held what the pool counts.
	promised, arrived, held int64
	timer                   *time.Timer
	released                bool
}

// NewUploads returns a limit in bytes.
func NewUploads(limit int) *Uploads {
	return &Uploads{limit: int64(limit), byUser: map[string]int64{}}
}

// Reserve waits until there is room for a body, in the order of arrival. user is empty unless an end user
// sends it. If that user's share is full, the bodies of other clients overtake this one. The caller releases the result
// when it has answered the request.
func (p *Uploads) Reserve(ctx context.Context, user string, size int64) (*Upload, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	u := &Upload{pool: p, user: user, granted: make(chan struct{}), promised: size}
	p.mu.Lock()
	p.waiting = append(p.waiting, u)
	p.grant()
	p.mu.Unlock()
	select {
	case <-u.granted:
		return u, nil
	case <-ctx.Done():
		u.Release()
		return nil, ctx.Err()
	}
}

// grant starts the waiting uploads that fit. It needs the mutex.
func (p *Uploads) grant() {
	for i := 0; i < len(p.waiting); {
		u := p.waiting[i]
		cost := u.cost()
		if own := p.byUser[u.user]; own > 0 && own+cost > p.limit/UserShare {
			i++
			continue
		}
		if p.used+cost > p.limit {
			return
		}
		p.waiting = slices.Delete(p.waiting, i, i+1)
		u.hold(cost)
		u.timer = time.AfterFunc(advance, u.endAdvance)
		close(u.granted)
	}
}

// cost and hold need the pool's mutex.
func (u *Upload) cost() int64 { return min(bodyCopies*max(u.promised, u.arrived), u.pool.limit) }

func (u *Upload) hold(bytes int64) {
	p, growth := u.pool, bytes-u.held
	u.held = bytes
	p.used += growth
	if u.user == "" {
		return
	}
	p.byUser[u.user] += growth
	if p.byUser[u.user] == 0 {
		delete(p.byUser, u.user)
	}
}

func (u *Upload) endAdvance() {
	u.pool.mu.Lock()
	defer u.pool.mu.Unlock()
	if !u.released {
		u.timer = time.AfterFunc(lease-advance, u.Release)
		u.promised = 0
		u.hold(u.cost())
		u.pool.grant()
	}
}

// Arrived counts further bytes of the body. It never waits, because bodies that are half read could wait
// for each other. New ones wait instead.
func (u *Upload) Arrived(n int) {
	u.pool.mu.Lock()
	defer u.pool.mu.Unlock()
	u.arrived += int64(n)
	if !u.released {
		u.hold(u.cost())
	}
}

// Release ends the reservation. Further calls do nothing.
func (u *Upload) Release() {
	p := u.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if u.timer != nil {
		u.timer.Stop()
	} else {
		p.waiting = slices.DeleteFunc(p.waiting, func(other *Upload) bool { return other == u })
	}
	u.released = true
	u.hold(0)
	p.grant()
}
