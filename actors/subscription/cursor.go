package subscription

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// dueEventsMax and dueBytesMax limit the queued events that one round loads, and so the size
	// of the query's reply.
	dueEventsMax = 256
	dueBytesMax  = 1 << 20
	// idleWait is the longest wait for new events, which is also the longest that a watch may
	// wait.
	idleWait = 20 * time.Second
	// The delay after a failed attempt doubles from retryFirst to retryMax. A brief outage costs about a
	// second, and a long outage few attempts.
	retryFirst = time.Second
	retryMax   = 5 * time.Minute
)

func onConfigure(tx turn, m *messages.ConfigureCursor) (*emptypb.Empty, error) {
	c := tx.State.GetCursor()
	s := m.GetSubscription()
	switch {
	case s == nil:
		tx.Delete()
	case c == nil:
		tx.State.Cursor = &messages.SubscriptionCursor{Subscription: s, After: m.GetStart(), StartClusterId: s.GetClusterId()}
	default:
		from := c.GetStartClusterId()
		if to := s.GetClusterId(); from != "" && to != "" && from != to {
			// A backup was made while the start position was in transit. It means nothing in
			// the restored log.
			c.After, c.StartClusterId = nil, ""
		}
		if m.GetStart() != nil || s.GetId() != c.GetSubscription().GetId() {
			// The cursor has outlived a lost catalog or missed its deletion, and now belongs to a new subscription.
			c.Feed, c.Failure = nil, nil
		}
		c.Subscription = s
		if f := c.GetFailure(); f != nil {
			f.Queue.Due = tx.Now().UnixNano()
		}
		for _, q := range c.GetQueues() {
			q.Due = tx.Now().UnixNano() // the change may have fixed the failure
		}
	}
	return &emptypb.Empty{}, nil
}

func onProgress(v view, _ *emptypb.Empty) (*messages.SubscriptionCursor, error) {
	return v.State.GetCursor(), nil
}

func onLoadDue(v view, m *messages.LoadDueEvents) (*messages.DueEvents, error) {
	reply := &messages.DueEvents{Cursor: v.State.GetCursor(), Wait: int64(idleWait)}
	if reply.GetCursor().GetSubscription().GetChanges() {
		reply.Wait = max(reply.GetCursor().GetFailure().GetQueue().GetDue()-v.Now().UnixNano(), 0)
		return reply, nil
	}
	var due []*messages.EventQueue
	for _, q := range reply.GetCursor().GetQueues() {
		if slices.Contains(m.GetBusy(), q.GetKey()) {
			continue
		}
		wait := max(q.GetDue()-v.Now().UnixNano(), 0)
		reply.Wait = min(reply.GetWait(), wait)
		if wait == 0 {
			due = append(due, q)
		}
	}
	slices.SortStableFunc(due, func(a, b *messages.EventQueue) int { return cmp.Compare(a.GetDue(), b.GetDue()) })
	bytes := 0
	for _, q := range due {
		share := uint64(max(dueEventsMax/len(due), 1))
		if q.GetAttempts() > 0 {
			share = 1 // it will probably fail again
		}
		for i := range min(share, q.GetLength()) {
			e := peek(v, q, i)
			bytes += proto.Size(e)
			if bytes > dueBytesMax && len(reply.GetEvents()) > 0 {
				return reply, nil
			}
			reply.Events = append(reply.Events, e)
		}
	}
	return reply, nil
}

// onCommitRound stores the result of a round. Of two rounds that started from the same cursor, such as the
// rounds of an old and a new master, only the first counts.
func onCommitRound(tx turn, m *messages.DeliveryRound) (*emptypb.Empty, error) {
	c := tx.State.GetCursor()
	if c == nil || c.GetSubscription().GetId() != m.GetSubscriptionId() || c.GetRound() != m.GetRound() {
		return nil, actors.Reject(rejectStale, "the cursor has changed since round %d started", m.GetRound())
	}
	c.Round++
	if c.GetSubscription().GetChanges() {
		commitFeedRound(tx, m)
		return &emptypb.Empty{}, nil
	}
	if mayQueueErased(c, m) {
		c.Erased = nil
		return &emptypb.Empty{}, nil // the next round reads the events again, without the erased ones
	}
	c.Erased = nil
	c.After = m.GetAfter()
	c.Delivered += m.GetDelivered()
	if m.GetGap() {
		c.Gaps++
		c.LastGap = tx.Now().UnixNano()
		// One pending gap event is enough, unless the endpoint may have seen it already.
		if queueOf(c, "").GetLength() < 2 {
			push(tx, gapEvent(ring.CursorPartition(tx.Actor().Key), c))
		}
	}
	for _, change := range m.GetChanges() {
		changeQueue(tx, change)
	}
	return &emptypb.Empty{}, nil
}

// changeQueue compares IDs, because an operator may have skipped an event during the round.
func changeQueue(tx turn, change *messages.QueueChange) {
	startingWith := func(id string) *messages.EventQueue {
		if q := queueOf(tx.State.GetCursor(), change.GetKey()); q != nil && peek(tx, q, 0).GetId() == id {
			return q
		}
		return nil
	}
	for _, id := range change.GetDelivered() {
		if q := startingWith(id); q != nil {
			pop(tx, q)
		}
	}
	for _, e := range change.GetAdded() {
		push(tx, e)
	}
	if q := startingWith(change.GetFailed()); q != nil {
		postpone(tx, q, change.GetError(), change.GetRetryAfter(), retryMax)
	}
}

// postpone records a failed attempt, and sets the time of the next one.
func postpone(tx turn, q *messages.EventQueue, reason string, retryAfter int64, delayMax time.Duration) {
	delay := backoff.Delay(retryFirst, delayMax, q.GetAttempts())
	// Up to a fifth less, so that queues that failed together don't retry together.
	jitter := tx.Rand().Int64N(int64(delay / 5))
	q.Attempts++
	q.Error = reason
	q.Due = tx.Now().UnixNano() + max(int64(delay)-jitter, retryAfter)
}
