package coordinator

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
)

// backlog queues requests until there is a master, in the order of their numbers.
type backlog struct {
	queue []*call.Request
	head  int
	// longPolls measures the queued long polls of live queries, and calls all other queued requests.
	calls, longPolls load
}

// load measures requests.
type load struct{ count, bytes int }

// count adds a request to its load, or with a sign of -1 subtracts it.
func (b *backlog) count(r *call.Request, sign int) {
	l := &b.calls
	if longPolls(r) > 0 {
		l = &b.longPolls
	}
	l.count += sign
	l.bytes += sign * weight(r)
}

func (b *backlog) len() int { return len(b.queue) - b.head }

// add inserts a request by its number.
func (b *backlog) add(r *call.Request) {
	b.count(r, 1)
	n := len(b.queue)
	if n == b.head || b.queue[n-1].Trail.Number < r.Trail.Number {
		b.queue = append(b.queue, r)
		return
	}
	i, _ := slices.BinarySearchFunc(b.queue[b.head:], r.Trail.Number, func(q *call.Request, number uint64) int {
		if q.Trail.Number < number {
			return -1
		}
		return 1
	})
	if i == 0 && b.head > 0 {
		b.head--
		b.queue[b.head] = r
		return
	}
	b.queue = slices.Insert(b.queue, b.head+i, r)
}

// first returns the first request. There must be one.
func (b *backlog) first() *call.Request { return b.queue[b.head] }

// take removes and returns the first request, or nil.
func (b *backlog) take() *call.Request {
	if b.len() == 0 {
		return nil
	}
	r := b.queue[b.head]
	b.queue[b.head] = nil
	b.head++
	if b.head == len(b.queue) {
		b.queue, b.head = b.queue[:0], 0
	}
	b.count(r, -1)
	return r
}

// takeAfter is take for the first request with a higher number, if there is one.
func (b *backlog) takeAfter(number uint64) *call.Request {
	queued := b.queue[b.head:]
	if i := slices.IndexFunc(queued, func(r *call.Request) bool { return r.Trail.Number > number }); i > 0 {
		r := queued[i]
		copy(queued[1:], queued[:i])
		queued[0] = r
	}
	return b.take()
}

// expire removes the requests for which end returns true, in order.
func (b *backlog) expire(end func(*call.Request) bool) {
	kept := b.queue[:0]
	for _, r := range b.queue[b.head:] {
		if end(r) {
			b.count(r, -1)
			continue
		}
		kept = append(kept, r)
	}
	clear(b.queue[len(kept):])
	b.queue, b.head = kept, 0
}

// weight is the size of a request for Limits.MaxHeldBytes.
func weight(r *call.Request) int {
	// A rough allowance for the request's own structs, so that empty requests count too.
	const overhead = 256
	return overhead + len(r.Call.GetPayload()) + len(r.Call.GetKey())
}
