package dispatch

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// lanes divide the actors by the hash of their keys. Each lane has its own queue, and may always use
	// its part of the limit.
	lanes = 256
	// callOverhead is about what a call takes besides its payload and its reply.
	callOverhead = 1 << 10
	// firstReply is the expected reply of a method that has not answered yet.
	firstReply = 16 << 10
	// replyDecay is the number of replies over which the size of a large reply is forgotten.
	replyDecay = 16
	// waitingShare limits the bytes of the waiting calls, as a multiple of the limit.
	waitingShare = 2
	// defaultTimeout is assumed for a call that sets no timeout.
	defaultTimeout = 5 * time.Second
	// checkInterval is how often waiting calls are checked for their deadlines.
	checkInterval = 50 * time.Millisecond
	// retryMs is the pause that a rejected caller is asked for.
	retryMs = 100
)

// AdmissionQueue limits the memory that the calls of clients take on a node. It passes calls to the engine while
// the calls in flight take less memory than a limit, and makes the others wait. A call counts for its payload and
// for the recent replies of its method. AdmissionQueue is safe for concurrent use.
//
// It guarantees:
//
//  1. Calls to one actor reach the engine in the order of their arrival.
//  2. A slow actor takes at most half of the limit, and small calls to most other actors never wait for it.
//  3. A call that is rejected here did not run.
//  4. A client that stops sending or reading delays the large calls of others only for a moment.
//
// Only clients wait. Replication, sends, timers and tasks don't pass through here, so the calls that hold
// memory never depend on the calls that wait for memory, on any node.
type AdmissionQueue struct {
	// Responses counts the replies that clients have not read yet.
	Responses Responses

	submit func(*messages.Call, func(*messages.Reply))
	limit  func() int
	seed   maphash.Seed
	// freed signals the goroutine that starts waiting calls.
	freed             chan struct{}
	delayed, rejected atomic.Uint64

	mu    sync.Mutex
	lanes [lanes]lane
	// replies maps the hash of a method to the expected size of its replies.
	replies [1024]int
	// running and waiting are in bytes. The goroutine that starts waiting calls runs while draining is set.
	running, waiting int
	draining         bool
	// next is the lane that gets free memory first.
	next int
}

type lane struct {
	running int
	// queue holds the waiting calls. The first call stays queued until the engine has received it.
	queue []*waiter
}

type waiter struct {
	call            *messages.Call
	done            func(*messages.Reply)
	since, deadline time.Time
}

// NewAdmissionQueue returns a queue in front of submit. limit returns the current limit in bytes.
func NewAdmissionQueue(submit func(*messages.Call, func(*messages.Reply)), limit func() int) *AdmissionQueue {
	q := &AdmissionQueue{submit: submit, limit: limit, seed: maphash.MakeSeed(), freed: make(chan struct{}, 1)}
	q.Responses.limit, q.Responses.freed, q.Responses.open = limit, q.signalFreed, map[*Response]struct{}{}
	for i := range q.replies {
		q.replies[i] = firstReply
	}
	return q
}

// Submit starts a call now or later, and never blocks. The wait counts toward the call's timeout.
// Questions to partitions and long polls have limits of their own, and operators must reach the engine's actors.
func (q *AdmissionQueue) Submit(c *messages.Call, done func(*messages.Reply)) {
	if (c.GetQuestion() != nil && c.GetQuestion().GetTogether() == nil) || c.GetFollow() != nil || actors.ReservedKind(c.GetKind()) {
		q.submit(c, done)
		return
	}
	l := &q.lanes[maphash.String(q.seed, c.GetKey())%lanes]
	reply := q.replyOf(c)
	limit := q.limit()
	q.mu.Lock()
	if cost := weight(c) + *reply; len(l.queue) == 0 && q.reserve(l, cost, limit) {
		q.mu.Unlock()
		q.start(l, reply, cost, c, done)
		return
	}
	// An actor with a long queue leaves half of the room to others.
	full := q.waiting >= waitingShare*limit || (q.waiting >= limit && len(l.queue)*weight(c) >= limit)
	if !full {
		q.enqueue(l, c, done)
	}
	q.mu.Unlock()
	if full {
		q.reject(c, done)
	}
}

func weight(c *messages.Call) int { return callOverhead*Count(c) + PayloadBytes(c) }

// Count returns the number of calls that a call counts for: 1, or the queries of a read of one moment.
func Count(c *messages.Call) int { return max(len(c.GetQuestion().GetTogether().GetQueries()), 1) }

// PayloadBytes returns the size of a call's request, or of all requests in a read of one moment.
func PayloadBytes(c *messages.Call) int {
	size := len(c.GetPayload())
	for _, q := range c.GetQuestion().GetTogether().GetQueries() {
		size += len(q.GetPayload())
	}
	return size
}

// Cost returns what a call would count for now.
func (q *AdmissionQueue) Cost(c *messages.Call) int {
	reply := q.replyOf(c)
	q.mu.Lock()
	defer q.mu.Unlock()
	return weight(c) + *reply
}

// replyOf returns the expected size of a call's reply, which the lock guards.
func (q *AdmissionQueue) replyOf(c *messages.Call) *int {
	hash := 31*maphash.String(q.seed, c.GetKind()) + maphash.String(q.seed, c.GetMethod())
	return &q.replies[hash%uint64(len(q.replies))]
}

// reserve counts a call as running if there is room. The last one may exceed the limit, so that a large
// call is not starved by small ones.
func (q *AdmissionQueue) reserve(l *lane, cost, limit int) bool {
	if l.running+cost > limit/lanes && (q.running >= limit || l.running >= limit/2 || q.Responses.full(limit)) {
		return false
	}
	l.running += cost
	q.running += cost
	return true
}

func (q *AdmissionQueue) start(l *lane, reply *int, cost int, c *messages.Call, done func(*messages.Reply)) {
	q.submit(c, func(r *messages.Reply) {
		q.mu.Lock()
		l.running -= cost
		q.running -= cost
		if r.GetCode() == messages.Code_CODE_OK {
			*reply = max(len(r.GetPayload()), *reply-*reply/replyDecay)
		}
		draining := q.draining
		q.mu.Unlock()
		if draining {
			q.signalFreed()
		}
		done(r)
	})
}

func (q *AdmissionQueue) signalFreed() { sched.Notify(q.freed) }

// enqueue lets a call wait for three quarters of its timeout. Started later, it would likely end with an
// unknown outcome.
func (q *AdmissionQueue) enqueue(l *lane, c *messages.Call, done func(*messages.Reply)) {
	now := time.Now()
	timeout := cmp.Or(time.Duration(c.GetTimeoutMs())*time.Millisecond, defaultTimeout)
	l.queue = append(l.queue, &waiter{call: c, done: done, since: now, deadline: now.Add(timeout / 4 * 3)})
	q.waiting += weight(c)
	q.delayed.Add(1)
	if !q.draining {
		q.draining = true
		go q.drain()
	}
}

func (q *AdmissionQueue) reject(c *messages.Call, done func(*messages.Reply)) {
	q.rejected.Add(1)
	full := "calls in flight"
	limit := q.limit()
	if q.Responses.full(limit) {
		full, limit = "replies that clients have not read", UnreadShare*limit
	}
	done(&messages.Reply{
		Id: c.GetId(), Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: retryMs,
		Message: fmt.Sprintf("the call did not run: %s fill the %d MiB that this node has for them (--memory); retry later",
			full, limit>>20),
	})
}

// drain starts or rejects the waiting calls, until no call waits.
func (q *AdmissionQueue) drain() {
	check := time.NewTicker(checkInterval)
	defer check.Stop()
	for {
		select {
		case <-q.freed:
		case <-check.C:
			for _, w := range q.takeExpired(time.Now()) {
				q.reject(w.call, w.done)
			}
		}
		if !q.startWaiting() {
			return
		}
	}
}

// startWaiting starts the calls that fit, one lane after the other. It reports whether any are left.
func (q *AdmissionQueue) startWaiting() bool {
	limit := q.limit()
	q.mu.Lock()
	defer q.mu.Unlock()
	for i, skipped := q.next, 0; skipped < lanes; i = (i + 1) % lanes {
		l := &q.lanes[i]
		skipped++
		if len(l.queue) == 0 {
			continue
		}
		w := l.queue[0]
		reply := q.replyOf(w.call)
		size := weight(w.call)
		cost := size + *reply
		if !q.reserve(l, cost, limit) {
			continue
		}
		q.mu.Unlock()
		if timeout := int64(w.call.GetTimeoutMs()); timeout > 0 {
			w.call.TimeoutMs = uint32(max(timeout-time.Since(w.since).Milliseconds(), 1))
		}
		q.start(l, reply, cost, w.call, w.done)
		q.mu.Lock()
		l.queue[0] = nil
		l.queue = l.queue[1:]
		q.waiting -= size
		q.next, skipped = (i+1)%lanes, 0
	}
	q.draining = q.waiting > 0
	return q.draining
}

func (q *AdmissionQueue) takeExpired(now time.Time) (expired []*waiter) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range q.lanes {
		l := &q.lanes[i]
		l.queue = slices.DeleteFunc(l.queue, func(w *waiter) bool {
			if now.Before(w.deadline) {
				return false
			}
			expired = append(expired, w)
			q.waiting -= weight(w.call)
			return true
		})
	}
	return expired
}

// Crowded reports whether so many calls wait that connections should stop reading large ones.
func (q *AdmissionQueue) Crowded() bool {
	_, waiting := q.Bytes()
	return waiting > q.limit()/2
}

// Bytes returns the memory of the running calls and of the waiting calls.
func (q *AdmissionQueue) Bytes() (running, waiting int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.running, q.waiting
}

// Collectors returns the metrics of a queue.
func (q *AdmissionQueue) Collectors() []prometheus.Collector {
	return []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "ringmaster_memory_calls_bytes", Help: "Estimated memory of the calls of clients that run or wait on this node.",
		}, func() float64 {
			running, waiting := q.Bytes()
			return float64(running + waiting)
		}),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "ringmaster_memory_delayed_calls_total", Help: "Calls that waited for memory.",
		}, func() float64 { return float64(q.delayed.Load()) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "ringmaster_memory_rejected_calls_total", Help: "Calls that were rejected because they got no memory in time.",
		}, func() float64 { return float64(q.rejected.Load()) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "ringmaster_memory_unread_replies_bytes",
			Help: "Large responses and the replies on links that wait for their clients to read them.",
		}, func() float64 { return float64(q.Responses.bytes.Load()) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "ringmaster_memory_dropped_replies_total",
			Help: "Responses that were dropped because their clients read nothing while memory was short.",
		}, func() float64 { return float64(q.Responses.dropped.Load()) }),
	}
}
