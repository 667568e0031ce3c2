package subscription

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// EndpointError is a failed post whose response indicates how to continue.
type EndpointError struct {
	Message string
	// RetryAfter is the shortest delay before the event's next attempt.
	RetryAfter time.Duration
	// Overloaded asks for fewer concurrent posts, RateLimited for a pause.
	Overloaded, RateLimited bool
	// Gone asks for no more posts.
	Gone bool
}

func (e *EndpointError) Error() string { return e.Message }

// endpointError returns the details of an error; they are zero if it has none.
func endpointError(err error) *EndpointError {
	if e, ok := errors.AsType[*EndpointError](err); ok {
		return e
	}
	return &EndpointError{}
}

const (
	// The window is how many posts of a subscription a node runs at once. As in TCP, it starts
	// small, grows by one with each success, and halves when the endpoint is overloaded.
	windowFirst = 4
	windowMax   = 32
	// A post that takes longer than overdueAfter leaves the window and its round, so that it
	// delays no other actor. unansweredMax limits all posts, including overdue posts.
	overdueAfter  = time.Second
	unansweredMax = 64
	// pauseMin and pauseMax limit a pause of all posts. The maximum is short because an operator
	// cannot end a pause early.
	pauseMin = time.Second
	pauseMax = time.Minute
)

// endpoint identifies a throttle. A new URL starts with a new throttle.
type endpoint struct {
	subscription uint64
	url          string
}

// throttle paces the posts of one subscription from all partitions of a node.
type throttle struct {
	env                     Environment
	window, active, overdue int
	// waiting lists functions that are called in order, each when one more post may start.
	waiting     []func()
	pausedUntil time.Duration
	// limited is the actor whose event was last rate limited, until a post succeeds.
	limited *string
}

func (d *Deliverer) throttleOf(s *messages.Subscription) *throttle {
	key := endpoint{s.GetId(), s.GetUrl()}
	if d.throttles[key] == nil {
		maps.DeleteFunc(d.throttles, func(old endpoint, _ *throttle) bool { return !d.uses(old) })
		d.throttles[key] = &throttle{env: d.env, window: windowFirst}
	}
	return d.throttles[key]
}

func (d *Deliverer) uses(e endpoint) bool {
	for _, w := range d.workers {
		if s := w.cursor.GetSubscription(); e == (endpoint{s.GetId(), s.GetUrl()}) {
			return true
		}
	}
	return false
}

// enqueue adds a function for dispatch to call.
func (t *throttle) enqueue(start func(), first bool) {
	if first {
		t.waiting = slices.Insert(t.waiting, 0, start)
	} else {
		t.waiting = append(t.waiting, start)
	}
}

// dispatch calls the waiting functions while the limits allow it.
func (t *throttle) dispatch() {
	for len(t.waiting) > 0 && t.active < t.window && t.active+t.overdue < unansweredMax && t.env.Steady() >= t.pausedUntil {
		start := t.waiting[0]
		t.waiting = slices.Delete(t.waiting, 0, 1)
		start()
	}
}

// post starts a post. It calls overdue if that takes long, and done in any case.
func (t *throttle) post(s *messages.Subscription, e *messages.OutboundEvent, overdue func(), done func(error)) {
	counter := &t.active
	*counter++
	t.env.After(overdueAfter, func() {
		if counter != nil {
			t.active--
			t.overdue++
			counter = &t.overdue
			overdue()
			t.dispatch()
		}
	})
	t.env.Post(s, e, func(err error) {
		*counter--
		counter = nil
		t.adapt(e.GetEvent().GetKey(), err)
		done(err)
		t.dispatch()
	})
}

func (t *throttle) adapt(key string, err error) {
	e := endpointError(err)
	switch {
	case err == nil:
		t.window, t.limited = min(t.window+1, windowMax), nil
	case e.Gone:
		t.pause(pauseMin) // until the subscription is paused
	case e.Overloaded || e.RateLimited:
		t.window = max(t.window/2, 1)
	}
	if e.RateLimited {
		// An endpoint may limit single actors. Two limited actors in a row mean that it limits the sender.
		if t.limited != nil && *t.limited != key {
			t.pause(e.RetryAfter)
		}
		t.limited = &key
	}
}

func (t *throttle) pause(d time.Duration) {
	d = min(max(d, pauseMin), pauseMax)
	t.pausedUntil = max(t.pausedUntil, t.env.Steady()+d)
	t.env.After(d, t.dispatch)
}
