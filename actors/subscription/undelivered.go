package subscription

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// A cursor keeps its newest skipped events, up to these limits.
const (
	skippedMax      = 1000
	skippedBytesMax = 8 << 20
)

var skipped = actors.NewBucket[*messages.UndeliveredEvent]("skipped")

// failing returns the selected events among the events that block a queue.
func failing(from actors.Reader, c *messages.SubscriptionCursor, m *messages.SelectEvents) []*messages.UndeliveredEvent {
	var list []*messages.UndeliveredEvent
	if f := c.GetFailure(); f != nil && (m.GetFailing() || m.GetId() == f.GetEvent().GetId()) {
		list = append(list, f)
	}
	for _, q := range c.GetQueues() {
		if q.GetAttempts() == 0 {
			continue
		}
		if e := peek(from, q, 0); m.GetFailing() || m.GetId() == e.GetId() {
			list = append(list, &messages.UndeliveredEvent{Event: e, Queue: q})
		}
	}
	return list
}

func onUndelivered(v view, _ *emptypb.Empty) (*messages.UndeliveredEvents, error) {
	list := failing(v, v.State.GetCursor(), &messages.SelectEvents{Failing: true})
	for _, u := range skipped.All(v) {
		list = append(list, u)
	}
	for _, u := range list {
		u.Event.Event.Payload = nil
	}
	return &messages.UndeliveredEvents{Events: list}, nil
}

func onSkip(tx turn, m *messages.SelectEvents) (*messages.SelectedEvents, error) {
	c := tx.State.GetCursor()
	list := failing(tx, c, m)
	if c.GetSubscription().GetChanges() && len(list) > 0 {
		return restartFeed(tx), nil
	}
	for _, u := range list {
		u.Skipped = true
		c.LastNumber++
		c.Skipped++
		c.SkippedBytes += uint64(proto.Size(u))
		skipped.Put(tx, actors.OrderedKey(c.GetLastNumber()), u)
		pop(tx, u.GetQueue())
	}
	for key, u := range skipped.All(tx) {
		if c.GetSkipped() <= skippedMax && c.GetSkippedBytes() <= skippedBytesMax {
			break
		}
		removeSkipped(tx, key, u)
	}
	return &messages.SelectedEvents{Count: uint64(len(list))}, nil
}

func onResend(tx turn, m *messages.SelectEvents) (*messages.SelectedEvents, error) {
	if m.GetAll() && tx.State.GetCursor().GetSubscription().GetChanges() {
		return restartFeed(tx), nil
	}
	reply := &messages.SelectedEvents{}
	for _, u := range failing(tx, tx.State.GetCursor(), m) {
		u.Queue.Due = tx.Now().UnixNano()
		reply.Count++
	}
	for key, u := range skipped.All(tx) {
		if m.GetSkipped() || m.GetId() == u.GetEvent().GetId() {
			removeSkipped(tx, key, u)
			push(tx, u.GetEvent())
			reply.Count++
		}
	}
	return reply, nil
}

func removeSkipped(tx turn, key string, u *messages.UndeliveredEvent) {
	skipped.Delete(tx, key)
	tx.State.Cursor.Skipped--
	tx.State.Cursor.SkippedBytes -= uint64(proto.Size(u))
}
