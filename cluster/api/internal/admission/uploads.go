package admission

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

const (
	// SmallBody is the size up to which a request's body needs no reservation.
	SmallBody = 16 << 10
	// bodyCopies is the memory of a body in multiples of its size: as text, decoded, and encoded again.
	bodyCopies = 2
	// lease ends a reservation whose request still runs. Slow senders and long waits must not keep
	// others out; the Queue still counts their calls.
	lease = 2 * time.Second
)

// Uploads limits the large request bodies that a node reads at a time. The others stay in their senders'
// sockets. It is safe for concurrent use.
type Uploads struct {
	limit int64
	free  *semaphore.Weighted
}

// NewUploads returns a limit in bytes.
func NewUploads(limit int) *Uploads {
	return &Uploads{limit: int64(limit), free: semaphore.NewWeighted(int64(limit))}
}

// Reserve waits until there is room for a body, in the order of arrival. The caller calls release when it
// has answered the request.
func (u *Uploads) Reserve(ctx context.Context, size int64) (release func(), err error) {
	size = min(bodyCopies*size, u.limit)
	if err := u.free.Acquire(ctx, size); err != nil {
		return nil, err
	}
	free := sync.OnceFunc(func() { u.free.Release(size) })
	expiry := time.AfterFunc(lease, free)
	return func() {
		expiry.Stop()
		free()
	}, nil
}
