package batch

import (
	"context"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// smallReplyBytes is the size of a reply that the weight of its call covers.
const smallReplyBytes = 1 << 10

// budget is what a client may use of the node's memory for unsent replies.
type budget struct {
	node   *sched.Budget
	users  *auth.UserLimits
	client *access.Identity
}

func (b budget) reserve(n int) bool {
	if b.users.Take(b.client, auth.BatchBytes, n) != nil {
		return false
	}
	ok := b.node.Reserve(n)
	if !ok {
		b.users.Return(b.client, auth.BatchBytes, n)
	}
	return ok
}

func (b budget) release(n int) {
	b.node.Release(n)
	b.users.Return(b.client, auth.BatchBytes, n)
}

// queue collects the results of one batch or stream, and accounts for their memory. One goroutine
// starts calls, one takes results, and any may add them.
type queue struct {
	// share limits both weight and reserved.
	share   int
	budget  budget
	dropped prometheus.Counter
	// added signals new results, and freed new room. complete is closed when the queue is sealed
	// and has the result of every call.
	added, freed, complete chan struct{}
	// wake, if set, is called together with the signal of added. It must not use the queue.
	wake func()
	// stalled, if set, reports that a reply beyond the budget would have to wait for the client.
	stalled func() bool

	mu    sync.Mutex
	ready []result
	// running counts the calls without a result.
	running int
	// weight and reserved are the sums over the calls whose results are not sent yet. borrowed is
	// the part of reserved that the budget did not have.
	weight, reserved, borrowed int
	sealed, closed             bool
}

func newQueue(share int, b budget, dropped prometheus.Counter) *queue {
	return &queue{
		share: share, budget: b, dropped: dropped,
		added: make(chan struct{}, 1), freed: make(chan struct{}, 1), complete: make(chan struct{}),
	}
}

// awaitRoom waits until another call fits, and reports false if the context ends first. It stops at
// an eighth of the share of replies, which leaves room for the replies to the calls in flight.
func (q *queue) awaitRoom(ctx context.Context, weight int) bool {
	for ctx.Err() == nil {
		q.mu.Lock()
		fits := q.weight+weight <= q.share && q.reserved <= q.share/8
		q.mu.Unlock()
		if fits {
			return true
		}
		select {
		case <-q.freed:
		case <-ctx.Done():
		}
	}
	return false
}

// expect announces the result of a call.
func (q *queue) expect(weight int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.running++
	q.weight += weight
}

// seal declares that no more calls start.
func (q *queue) seal() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.sealed = true
	if q.running == 0 {
		close(q.complete)
	}
}

// add queues an expected result. It never blocks.
func (q *queue) add(r result) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return
	}
	if n := size(r.reply); n > smallReplyBytes {
		if q.reserve(n) {
			r.reserved = n
		} else {
			r.reply = shortened(r.reply, r.method.Query)
			q.dropped.Inc()
		}
	}
	q.ready = append(q.ready, r)
	if len(q.ready) == 1 {
		sched.Notify(q.added)
		if q.wake != nil {
			q.wake()
		}
	}
	q.running--
	if q.sealed && q.running == 0 {
		close(q.complete)
	}
}

// reserve takes room for a reply. One reply always fits, as with a single call, so that other clients
// cannot block this client. The caller holds the lock.
func (q *queue) reserve(n int) bool {
	switch {
	case q.reserved+n <= q.share && q.budget.reserve(n):
	case q.reserved == 0 && (q.stalled == nil || !q.stalled()):
		q.borrowed = n
	default:
		return false
	}
	q.reserved += n
	return true
}

// take returns the queued results, which keep their room until release or close. It reuses spare.
func (q *queue) take(spare []result) []result {
	clear(spare)
	q.mu.Lock()
	defer q.mu.Unlock()
	taken := q.ready
	q.ready = spare[:0]
	return taken
}

// release frees the room of results that were sent.
func (q *queue) release(sent []result) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range sent {
		q.weight -= sent[i].weight
		q.unreserve(sent[i].reserved)
	}
	sched.Notify(q.freed)
}

// unreserve returns the room of replies. The caller holds the lock.
func (q *queue) unreserve(n int) {
	repaid := min(n, q.borrowed)
	q.reserved, q.borrowed = q.reserved-n, q.borrowed-repaid
	if n > repaid {
		q.budget.release(n - repaid)
	}
}

// close frees all room, and discards the results of the calls that still run.
func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed, q.ready = true, nil
	q.unreserve(q.reserved)
}
