package tasks

import (
	"container/list"
	"slices"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

const (
	// attemptBytes estimates the memory of an attempt's goroutine, contexts and records.
	attemptBytes = 16 << 10
	// requestCopies is the number of copies of a running attempt's request: one encoded, and one decoded.
	requestCopies = 2
)

// Slot is the right to run one attempt, or a place in the queue for it.
type Slot struct {
	queue *poolQueue
	// status is a slotState. Its master reads it without the lock of the pool.
	status atomic.Uint32
	// bytes is the memory of its attempt, by estimate.
	bytes int
	// place is set while the slot waits, and granted is called when the slot is granted.
	place   *list.Element
	granted func()
	// permit is nil unless the task has limits.
	permit *permit
}

// slotState says which limits a slot counts toward.
type slotState uint8

const (
	// slotUnused counts toward no limit: the slot waits, or was released.
	slotUnused slotState = iota
	// slotHeld counts toward all limits.
	slotHeld
	// slotLent does not count toward the node's limit of attempts. Its function waits for the cluster,
	// which may have to run other tasks first.
	slotLent
	// slotReturned counts only toward memory. Its function has returned, and its result is not committed.
	slotReturned
	slotStates
)

func (s *Slot) state() slotState { return slotState(s.status.Load()) }

// Held reports whether the attempt may start. It is false for nil.
func (s *Slot) Held() bool { return s != nil && s.state() == slotHeld }

// usage counts slots by state, and their memory.
type usage struct {
	slots [slotStates]int
	bytes int
}

func (u *usage) add(s *Slot, sign int) {
	if s.state() != slotUnused {
		u.slots[s.state()] += sign
		u.bytes += sign * s.bytes
	}
}

// poolQueue holds the slots of one task of a behavior.
type poolQueue struct {
	usage
	method  *taskMethod
	waiting list.List
	// listed is set while the queue is in slotTable.backlog.
	listed bool
	// waitingSince is the steady time from which slots have waited without any progress; 0: none waits.
	// stalled is set once the stall was logged.
	waitingSince int64
	stalled      bool
	// nextStackAt and nextStuckAt are the steady times from which a panic's stack and a stuck function are
	// logged again; 0: at once.
	nextStackAt, nextStuckAt int64
}

// slotTable enforces the node's limits of attempts and of their memory, each task's share of both, and each
// task's own limit. Attempts of one task get their slots in order, and tasks take turns.
type slotTable struct {
	usage
	// limit and bytesMax are the node's limits of attempts and of their memory; 0 means no limit.
	limit, bytesMax int
	queues          map[*taskMethod]*poolQueue
	// backlog lists the queues in which slots may wait, in the order in which they are served.
	backlog []*poolQueue
	// closed is set once the node starts no more attempts.
	closed bool
}

func (ss *slotTable) reserve(method *taskMethod, bytes int, granted func()) *Slot {
	q := ss.queues[method]
	if q == nil {
		q = &poolQueue{method: method}
		ss.queues[method] = q
	}
	free := ss.allows(q)
	if !free && granted == nil {
		return nil
	}
	s := &Slot{queue: q, bytes: runningBytes(bytes), granted: granted}
	if free {
		ss.count(s, slotHeld, s.bytes)
		return s
	}
	s.place = q.waiting.PushBack(s)
	if !q.listed {
		q.listed = true
		ss.backlog = append(ss.backlog, q)
	}
	return s
}

func (ss *slotTable) room(method *taskMethod, bytes, most int) int {
	var taken []*Slot
	for len(taken) < most {
		s := ss.reserve(method, bytes, nil)
		if s == nil {
			break
		}
		taken = append(taken, s)
	}
	for _, s := range taken {
		ss.count(s, slotUnused, 0)
	}
	return len(taken)
}

func runningBytes(row int) int { return attemptBytes + requestCopies*row }

func (ss *slotTable) release(s *Slot) {
	switch {
	case s.place != nil:
		s.queue.waiting.Remove(s.place)
		s.place = nil
	case s.state() != slotUnused:
		ss.change(s, slotUnused, 0)
	}
}

// change sets what a slot counts toward, and passes on what has become free.
func (ss *slotTable) change(s *Slot, state slotState, bytes int) {
	ss.count(s, state, bytes)
	for {
		i := slices.IndexFunc(ss.backlog, func(q *poolQueue) bool { return q.waiting.Len() > 0 && ss.allows(q) })
		if i < 0 {
			return
		}
		q := ss.backlog[i]
		ss.backlog = append(slices.Delete(ss.backlog, i, i+1), q)
		next := q.waiting.Remove(q.waiting.Front()).(*Slot)
		next.place, q.waitingSince = nil, 0
		ss.count(next, slotHeld, next.bytes)
		next.granted()
	}
}

func (ss *slotTable) count(s *Slot, state slotState, bytes int) {
	ss.add(s, -1)
	s.queue.add(s, -1)
	s.status.Store(uint32(state))
	s.bytes = bytes
	ss.add(s, 1)
	s.queue.add(s, 1)
}

func (ss *slotTable) allows(q *poolQueue) bool {
	return !ss.closed && q.belowConcurrency() && ss.hasPlace(q) && ss.hasMemory(q)
}

func (q *poolQueue) belowConcurrency() bool {
	limit := q.method.Policy.Concurrency
	return limit == 0 || q.slots[slotHeld]+q.slots[slotLent] < limit
}

func (ss *slotTable) hasPlace(q *poolQueue) bool {
	return protocol.WithinFairShare(q.slots[slotHeld], ss.slots[slotHeld], ss.limit)
}

// hasMemory lets every task run one attempt, so that no large request or result stops other tasks.
func (ss *slotTable) hasMemory(q *poolQueue) bool {
	return q.bytes == 0 || protocol.WithinFairShare(q.bytes, ss.bytes, ss.bytesMax)
}
