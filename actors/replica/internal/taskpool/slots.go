package taskpool

import (
	"container/list"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
)

// Slot is the right to run one attempt, or a place in the queue for it.
type Slot struct {
	queue *queue
	held  bool
	// place is set while the slot waits, and granted is called when that ends.
	place   *list.Element
	granted func()
}

// Held reports whether the attempt may start. It is false for nil.
func (s *Slot) Held() bool { return s != nil && s.held }

// queue has the slots of one task of a behavior.
type queue struct {
	method  *actors.WorkMethod
	held    int
	waiting list.List
	// listed is set while the queue is in Slots.backlog.
	listed bool
	// nextStackAt is the steady time from which the stack of a panic is logged again; 0: at once.
	nextStackAt int64
}

// Slots enforces the node's limit of attempts, and the limit of each task. Attempts of one task get
// their slots in order, and tasks take turns.
type Slots struct {
	// limit is that of the node; 0: none.
	limit  int
	held   int
	queues map[*actors.WorkMethod]*queue
	// backlog has the queues in which slots may wait, next to be served first.
	backlog []*queue
	// closed is set once the node starts no more attempts.
	closed bool
}

// Reserve returns a slot for an attempt. If the slot is not held at once, granted is called when it
// is. granted must not call Slots.
func (ss *Slots) Reserve(method *actors.WorkMethod, granted func()) *Slot {
	q := ss.queues[method]
	if q == nil {
		q = &queue{method: method}
		ss.queues[method] = q
	}
	s := &Slot{queue: q, granted: granted}
	if ss.free() && q.free() {
		ss.hold(s)
		return s
	}
	s.place = q.waiting.PushBack(s)
	ss.list(q)
	return s
}

// Release returns a slot, or leaves the queue. It does nothing for nil or a released slot.
func (ss *Slots) Release(s *Slot) {
	switch {
	case s.Held():
		s.held = false
		s.queue.held--
		ss.held--
		ss.grant()
	case s != nil && s.place != nil:
		s.queue.waiting.Remove(s.place)
		s.place = nil
	}
}

// grant passes a slot that was released to the next queue that can use it.
func (ss *Slots) grant() {
	if !ss.free() {
		return
	}
	i := slices.IndexFunc(ss.backlog, func(q *queue) bool { return q.free() && q.waiting.Len() > 0 })
	if i < 0 {
		return
	}
	q := ss.backlog[i]
	ss.backlog = append(slices.Delete(ss.backlog, i, i+1), q)
	s := q.waiting.Remove(q.waiting.Front()).(*Slot)
	s.place = nil
	ss.hold(s)
	s.granted()
}

func (ss *Slots) list(q *queue) {
	if !q.listed {
		q.listed, ss.backlog = true, append(ss.backlog, q)
	}
}

func (ss *Slots) hold(s *Slot) {
	s.held = true
	s.queue.held++
	ss.held++
}

func (ss *Slots) free() bool { return !ss.closed && (ss.limit == 0 || ss.held < ss.limit) }

func (q *queue) free() bool {
	limit := q.method.Policy.Concurrency
	return limit == 0 || q.held < limit
}
