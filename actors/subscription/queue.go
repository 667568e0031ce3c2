package subscription

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// A cursor that has reached one of these limits reads no new events. The queues are listed in its
// state, which every round rewrites, and their events are replicated.
const (
	queuesMax      = 100
	queuedBytesMax = 8 << 20
)

// queued holds the events of all queues of a cursor.
var queued = actors.NewBucket[*messages.OutboundEvent]("queued")

// Full reports whether a cursor has stopped reading new events because too many are queued.
func Full(c *messages.SubscriptionCursor) bool {
	return len(c.GetQueues()) >= queuesMax || c.GetQueuedBytes() >= queuedBytesMax
}

// Count returns the number of queued events, and how many of them are failing. The failing batch of a feed
// counts as one event.
func Count(c *messages.SubscriptionCursor) (events, failing uint64) {
	if c.GetFailure() != nil {
		return 1, 1
	}
	for _, q := range c.GetQueues() {
		events += q.GetLength()
		if q.GetAttempts() > 0 {
			failing++
		}
	}
	return events, failing
}

// queueOf returns the queue of an actor, or nil. Queues are never empty.
func queueOf(c *messages.SubscriptionCursor, key string) *messages.EventQueue {
	for _, q := range c.GetQueues() {
		if q.GetKey() == key {
			return q
		}
	}
	return nil
}

func entryKey(q *messages.EventQueue, i uint64) string {
	return actors.OrderedKey(q.GetNumber()) + actors.OrderedKey(q.GetFirst()+i)
}

func peek(from actors.Reader, q *messages.EventQueue, i uint64) *messages.OutboundEvent {
	e, _ := queued.Get(from, entryKey(q, i))
	return e
}

// push appends an event to the queue of its actor.
func push(tx turn, e *messages.OutboundEvent) {
	c := tx.State.GetCursor()
	key := e.GetEvent().GetKey()
	q := queueOf(c, key)
	if q == nil {
		c.LastNumber++
		q = &messages.EventQueue{Key: key, Number: c.GetLastNumber(), Due: tx.Now().UnixNano()}
		c.Queues = append(c.Queues, q)
	}
	queued.Put(tx, entryKey(q, q.GetLength()), e)
	q.Length++
	c.QueuedBytes += uint64(proto.Size(e))
}

// pop removes the first event of a queue. The next one is due immediately.
func pop(tx turn, q *messages.EventQueue) {
	c := tx.State.GetCursor()
	c.QueuedBytes -= uint64(proto.Size(peek(tx, q, 0)))
	queued.Delete(tx, entryKey(q, 0))
	q.First++
	q.Length--
	q.Attempts, q.Error = 0, ""
	q.Due = tx.Now().UnixNano()
	if q.GetLength() == 0 {
		c.Queues = slices.DeleteFunc(c.GetQueues(), func(other *messages.EventQueue) bool { return other == q })
	}
}
