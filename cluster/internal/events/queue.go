package events

import "sync"

// queuedMax is the number of queued events: with the default number of partitions it is
// enough for several failovers of all of them.
const queuedMax = 1024

// A Queue runs functions in order on the goroutine that calls Run. It is safe for concurrent use.
type Queue struct {
	// dropped is called with the number of functions that were dropped in a row.
	dropped func(count int)

	mu      sync.Mutex
	changed *sync.Cond
	waiting []func()
	drops   int
	closed  bool
}

// NewQueue returns a queue that calls dropped in place of the functions that did not fit.
func NewQueue(dropped func(count int)) *Queue {
	q := &Queue{dropped: dropped}
	q.changed = sync.NewCond(&q.mu)
	return q
}

// Add queues a function, or drops it if the queue is full. It never waits.
func (q *Queue) Add(f func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) >= queuedMax {
		q.drops++
		return
	}
	q.reportDrops()
	q.waiting = append(q.waiting, f)
	q.changed.Signal()
}

// reportDrops puts the report where the dropped functions would have been.
func (q *Queue) reportDrops() {
	if count := q.drops; count > 0 {
		q.drops = 0
		q.waiting = append(q.waiting, func() { q.dropped(count) })
	}
}

// Run calls the functions until the queue is closed and empty.
func (q *Queue) Run() {
	for f := q.next(); f != nil; f = q.next() {
		f()
	}
}

func (q *Queue) next() func() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.waiting) == 0 && q.drops == 0 && !q.closed {
		q.changed.Wait()
	}
	if len(q.waiting) == 0 {
		q.reportDrops()
	}
	if len(q.waiting) == 0 {
		return nil
	}
	f := q.waiting[0]
	q.waiting[0] = nil
	q.waiting = q.waiting[1:]
	return f
}

// Close makes Run return once the queue is empty.
func (q *Queue) Close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.changed.Signal()
}
