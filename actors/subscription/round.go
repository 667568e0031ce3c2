package subscription

import (
	"maps"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// postsMax limits the concurrent posts of one cursor, so that one partition cannot fill the
	// throttle's largest window.
	postsMax = 4
	// roundTime is how long a round starts posts. It then queues the remaining events, so that
	// a slow endpoint does not delay the commit.
	roundTime = 2 * time.Second
	// throttleWait is how long a round waits for its first post. It then queues its events, so
	// that they cannot expire.
	throttleWait = 30 * time.Second
	// errorBytesMax limits the error text of a queue, which is part of the cursor's state.
	errorBytesMax = 200
)

// round posts a batch of events: the events of one actor in order, and several actors at a time.
type round struct {
	w        *worker
	to       *messages.Subscription
	throttle *throttle
	result   *messages.DeliveryRound
	lanes    []*lane
	// started counts the lanes that were started, waiting the lanes at the throttle, and posts the
	// unanswered posts that are not overdue.
	started, waiting, posts int
	// begun is set from the first post on.
	begun bool
	// interrupted means that the round starts no more posts: its time is up, or the subscription
	// has changed. ended is set from the commit on.
	interrupted, ended bool
}

// overduePost is a post that its round did not wait for. The round queues its event, and a later round records
// the result.
type overduePost struct {
	subscription uint64
	event        string
	answered     bool
	err          error
}

// lane holds the events of one actor in a round.
type lane struct {
	change *messages.QueueChange
	// events lists the events left to post. queued counts the leading events that came from the actor's
	// queue.
	events []*messages.OutboundEvent
	queued int
}

func (w *worker) startRound(due *messages.DueEvents, list *messages.EventList) {
	s := w.cursor.GetSubscription()
	r := &round{w: w, to: s, throttle: w.throttleOf(s), result: &messages.DeliveryRound{
		SubscriptionId: s.GetId(), Round: w.cursor.GetRound(), After: list.GetNext(),
		Gap: list.GetGap() && !fault.Planted(w.faults, "delivery-gap-hidden"),
	}}
	if list.GetGap() {
		// Commit the gap before posting what follows it. A former master may still have the
		// expired events: if its round commits first, they would be out of order without a gap.
		r.interrupted = true
		w.logger.Warn("events expired before their delivery, or a recovery may have lost some; sending a gap event",
			"subscription", s.GetName(), "partition", w.partition)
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
		if (queueOf(w.cursor, key).GetLength() > uint64(l.queued) || w.posting(key)) && !fault.Planted(w.faults, "delivery-overtakes") {
			l.change.Added = append(l.change.Added, outbound(w.partition, e))
		} else {
			l.events = append(l.events, outbound(w.partition, e))
		}
	}
	w.round = r
	r.recordOverdue()
	r.advance()
	if !r.begun && !r.ended {
		w.env.After(throttleWait, func() {
			if !r.begun {
				r.interrupt()
			}
		})
	}
}

// posting reports whether an actor has an overdue post without an answer.
func (w *worker) posting(key string) bool { return w.overdue[key] != nil && !w.overdue[key].answered }

// recordOverdue takes the results of answered overdue posts, instead of posting their events again.
func (r *round) recordOverdue() {
	for _, l := range r.lanes {
		p := r.w.overdue[l.change.GetKey()]
		if p == nil || !p.answered || len(l.events) == 0 {
			continue
		}
		delete(r.w.overdue, l.change.GetKey())
		if p.subscription == r.to.GetId() && p.event == l.events[0].GetId() {
			r.begin()
			r.record(l, p.err)
		}
	}
	maps.DeleteFunc(r.w.overdue, func(key string, p *overduePost) bool { return p.answered && queueOf(r.w.cursor, key) == nil })
}

// begin starts the round's time.
func (r *round) begin() {
	if !r.begun {
		r.begun = true
		r.w.env.After(roundTime, r.interrupt)
	}
}

func (r *round) interrupt() {
	r.interrupted = true
	r.advance()
}

// advance starts further lanes, and commits the round after its last post.
func (r *round) advance() {
	if r.ended {
		return
	}
	for ; r.waiting+r.posts < postsMax && r.started < len(r.lanes); r.started++ {
		r.enqueue(r.lanes[r.started])
	}
	if r.posts > 0 || (r.waiting > 0 && !r.interrupted) {
		r.throttle.dispatch()
		return
	}
	result := r.result
	for _, l := range r.lanes {
		c := l.change
		if c.GetFailed() != "" || !fault.Planted(r.w.faults, "delivery-unsent-dropped") {
			c.Added = append(c.Added, l.events[l.queued:]...)
		}
		if len(c.GetAdded())+len(c.GetDelivered()) > 0 || c.GetFailed() != "" {
			result.Changes = append(result.Changes, c)
		}
	}
	// Timers keep the round in memory, but need not keep its events.
	r.ended = true
	r.interrupted = true
	r.lanes, r.result = nil, nil
	r.w.commit(result)
}

// enqueue asks the throttle to post the next event of a lane. Rounds that have begun go first, so that each
// commit covers many events.
func (r *round) enqueue(l *lane) {
	if len(l.events) == 0 || l.change.GetFailed() != "" || r.interrupted {
		return
	}
	r.waiting++
	r.throttle.enqueue(func() {
		r.waiting--
		switch {
		case r.interrupted:
		case r.w.allPaused():
			r.w.env.After(0, r.interrupt) // later, because the throttle is on the stack
		default:
			r.post(l)
		}
	}, r.begun)
}

func (r *round) post(l *lane) {
	w, e := r.w, l.events[0]
	key := l.change.GetKey()
	r.begin()
	r.posts++
	var late *overduePost
	overdue := func() {
		late = &overduePost{subscription: r.to.GetId(), event: e.GetId()}
		w.overdue[key] = late
		r.posts--
		r.advance()
	}
	r.throttle.post(r.to, e, overdue, func(err error) {
		if endpointError(err).Gone {
			w.pauseGone(r.to)
		}
		switch {
		case late == nil:
			r.posts--
		case r.ended:
			late.answered, late.err = true, err
			w.reload()
			return
		default:
			delete(w.overdue, key)
		}
		r.record(l, err)
		r.enqueue(l)
		r.advance()
	})
}

// record applies the result of posting the first event of a lane.
func (r *round) record(l *lane, err error) {
	id := l.events[0].GetId()
	if err != nil {
		l.change.Error = actors.ErrorText(err.Error(), errorBytesMax)
		l.change.Failed = id
		l.change.RetryAfter = int64(endpointError(err).RetryAfter)
		return
	}
	r.result.Delivered++
	l.events = l.events[1:]
	if l.queued > 0 {
		l.queued--
		l.change.Delivered = append(l.change.Delivered, id)
	}
}
