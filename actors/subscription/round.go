package subscription

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// postsMax limits the concurrent posts of one cursor.
	postsMax = 4
	// roundTime is how long a round starts posts. It then queues the remaining events, so that
	// a slow endpoint does not delay the commit.
	roundTime     = 2 * time.Second
	errorBytesMax = 200
)

// round posts a batch of events: those of one actor in order, and several actors at a time.
type round struct {
	w      *worker
	result *messages.DeliveryRound
	lanes  []*lane
	// started counts the lanes that were started, posts the unanswered posts.
	started, posts int
	until          time.Duration
	// interrupted ends the round early, such as when the subscription has changed.
	interrupted bool
}

// lane has the events of one actor in a round.
type lane struct {
	change *messages.QueueChange
	// events are those left to post. The first queued of them are from the actor's queue.
	events []*messages.OutboundEvent
	queued int
}

func (w *worker) startRound(due *messages.DueEvents, list *messages.EventList) {
	s := w.cursor.GetSubscription()
	r := &round{w: w, until: w.env.Steady() + roundTime, result: &messages.DeliveryRound{
		SubscriptionId: s.GetId(), Round: w.cursor.GetRound(), After: list.GetNext(),
		Gap: list.GetGap() && !fault.Planted(w.faults, "delivery-gap-hidden"),
	}}
	if list.GetGap() {
		// Commit the gap before posting what follows it. A former master may still have the
		// expired events: if its round commits first, they would be out of order without a gap.
		r.interrupted = true
		w.logger.Warn("events expired before their delivery; sending a gap event", "subscription", s.GetName(), "partition", w.partition)
	}
	byKey := map[string]*lane{}
	laneOf := func(key string) *lane {
		if byKey[key] == nil {
			byKey[key] = &lane{change: &messages.QueueChange{Key: key}}
			r.lanes = append(r.lanes, byKey[key])
		}
		return byKey[key]
	}
	for _, e := range due.GetEvents() {
		l := laneOf(e.GetEvent().GetKey())
		l.events = append(l.events, e)
		l.queued++
	}
	for _, e := range list.GetEvents() {
		key := e.GetEvent().GetKey()
		l := laneOf(key)
		// A new event must wait if this round does not have the whole queue before it.
		if queueOf(w.cursor, key).GetLength() > uint64(l.queued) && !fault.Planted(w.faults, "delivery-overtakes") {
			l.change.Added = append(l.change.Added, outbound(w.partition, e))
		} else {
			l.events = append(l.events, outbound(w.partition, e))
		}
	}
	w.round = r
	r.advance()
}

// advance starts further lanes, and commits the round after its last post.
func (r *round) advance() {
	for ; r.posts < postsMax && r.started < len(r.lanes); r.started++ {
		r.post(r.lanes[r.started])
	}
	if r.posts > 0 {
		return
	}
	for _, l := range r.lanes {
		c := l.change
		if c.GetFailed() != "" || !fault.Planted(r.w.faults, "delivery-unsent-dropped") {
			c.Added = append(c.Added, l.events[l.queued:]...)
		}
		if len(c.GetAdded())+len(c.GetDelivered()) > 0 || c.GetFailed() != "" {
			r.result.Changes = append(r.result.Changes, c)
		}
	}
	r.w.commit(r.result)
}

// post posts the events of a lane until one fails or the round ends.
func (r *round) post(l *lane) {
	if len(l.events) == 0 || r.interrupted || r.w.env.Steady() > r.until {
		return
	}
	e := l.events[0]
	r.posts++
	r.w.env.Post(r.w.cursor.GetSubscription(), e, func(err error) {
		r.posts--
		if err != nil {
			l.change.Failed, l.change.Error = e.GetId(), actors.ErrorText(err.Error(), errorBytesMax)
		} else {
			r.result.Delivered++
			l.events = l.events[1:]
			if l.queued > 0 {
				l.queued--
				l.change.Delivered = append(l.change.Delivered, e.GetId())
			}
			r.post(l)
		}
		r.advance()
	})
}
