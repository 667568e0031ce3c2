package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/messages"
)

// Subscribe creates a subscription to all events of a kind; for the body of a test. Its endpoint
// is slow at times, fails, loses responses and rejects some actors for a while. An operator
// pauses and resumes the subscription, and skips and resends events. Every committed event must
// arrive, with one ID and in its actor's order, unless it expired and a gap event reports that.
func (w *World) Subscribe(name, kind string) {
	e := newEndpoint(w, name, kind)
	if w.endpoints == nil {
		w.endpoints = map[string]*endpoint{}
	}
	w.endpoints[name] = e
	w.Go(func(c *Client) {
		for c.Running() && !e.create(c) {
			c.Sleep(time.Second)
		}
		for c.Running() {
			e.operate(c)
			c.Sleep(between(e.rng, 0, 4*time.Second))
		}
	})
	w.AtEnd(e.finish)
}

// command calls the catalog or a cursor. It is not part of the history.
func (e *endpoint) command(c *Client, key, method string, request proto.Message) *messages.Reply {
	payload, err := proto.Marshal(request)
	if err != nil {
		return actors.ToReply(err)
	}
	return c.ask(&messages.Call{Kind: actors.SubscriptionKind, Key: key, Method: method, Payload: payload})
}

func (e *endpoint) clusterID() string {
	for _, h := range e.w.hosts {
		if h.clusterID != "" {
			return h.clusterID
		}
	}
	return ""
}

// create reports whether the subscription exists afterwards.
func (e *endpoint) create(c *Client) bool {
	if e.clusterID() == "" {
		return false
	}
	m := &messages.CreateSubscription{Subscription: &messages.Subscription{Name: e.name, Kind: e.kind, ClusterId: e.clusterID()}}
	for range e.w.cfg.Partitions {
		m.Starts = append(m.Starts, &messages.EventPosition{})
	}
	r := e.command(c, subscription.CatalogKey, subscription.Create.Name(), m)
	return r.GetCode() == messages.Code_CODE_OK || r.GetRejection().GetCode() == subscription.RejectExists
}

// allow lets a cluster deliver; "" pauses the subscription.
func (e *endpoint) allow(c *Client, clusterID string) {
	e.command(c, subscription.CatalogKey, subscription.Update.Name(), &messages.UpdateSubscription{Name: e.name, ClusterId: &clusterID})
}

// operate takes one random action of an operator.
func (e *endpoint) operate(c *Client) {
	id := e.lastFailed
	key := ring.CursorKey(subscription.PartitionOf(id), e.name)
	switch action := e.rng.IntN(6); {
	case action == 0:
		e.allow(c, "")
		c.Sleep(between(e.rng, 0, 5*time.Second))
		e.allow(c, e.clusterID())
	case id == "":
	case action < 3:
		e.skipped[id] = true
		e.command(c, key, subscription.Skip.Name(), &messages.SelectEvents{Id: id})
	default:
		e.command(c, key, subscription.Resend.Name(), &messages.SelectEvents{Failing: true, Skipped: action == 3})
	}
}

// finish repairs the endpoint, resends the skipped events, and waits for all deliveries.
func (e *endpoint) finish(c *Client) {
	w := e.w
	e.healthy, c.patience = true, w.cfg.Deadline
	if !e.create(c) || e.paused() {
		e.allow(c, e.clusterID())
	}
	for p := uint64(1); p <= uint64(w.cfg.Partitions); p++ {
		// Other cursors must continue without being woken by a command.
		if e.cursor(p).GetSkipped() > 0 {
			e.command(c, ring.CursorKey(p, e.name), subscription.Resend.Name(), &messages.SelectEvents{Skipped: true})
		}
	}
	for until := w.now + int64(2*pendingTime); e.pending() != ""; w.Sleep(time.Second) {
		if w.now > until {
			w.violate("subscriptions continue after faults", "%s: %s", e.name, e.pending())
			return
		}
	}
	e.checkComplete()
}

// state returns the committed state of the catalog or a cursor.
func (e *endpoint) state(key string) *messages.SubscriptionState {
	s := &messages.SubscriptionState{}
	row := e.w.committed.StateRows(ring.CursorPartition(key), actors.SubscriptionKind)[key]
	if err := proto.Unmarshal(row.GetState(), s); err != nil {
		e.w.violate("an actor's state can be read", "subscription %s: %v", key, err)
	}
	return s
}

func (e *endpoint) cursor(p uint64) *messages.SubscriptionCursor {
	return e.state(ring.CursorKey(p, e.name)).GetCursor()
}

func (e *endpoint) paused() bool {
	s, err := subscription.Find(e.state(subscription.CatalogKey).GetCatalog(), e.name)
	return err != nil || s.GetClusterId() == ""
}

// pending describes a cursor that has work left; "" if there is none.
func (e *endpoint) pending() string {
	for p := uint64(1); p <= uint64(e.w.cfg.Partitions); p++ {
		c, events := e.cursor(p), e.w.committed.Events(p)
		if len(c.GetQueues()) > 0 || len(events) > 0 && comparePositions(c.GetAfter(), events[len(events)-1].Position) < 0 {
			return fmt.Sprintf("partition %d is at %v, with %d queues", p, c.GetAfter(), len(c.GetQueues()))
		}
	}
	return ""
}

// deliveryHost implements subscription.Environment for one life of a node.
type deliveryHost struct {
	h *host
	l *life
}

// deliver returns the function that wakes the real deliverer of a node.
func (h *host) deliver(l *life) func(key string) {
	d := subscription.NewDeliverer(deliveryHost{h, l}, h.logger(), l.points)
	return func(key string) { l.after(h, 0, func() { d.Wake(key) }) }
}

func (d deliveryHost) Route() *messages.Route {
	return &messages.Route{NodeId: d.h.id, ClusterId: d.h.clusterID}
}

func (d deliveryHost) Steady() time.Duration { return time.Duration(d.h.steady()) }

func (d deliveryHost) After(wait time.Duration, f func()) { d.l.after(d.h, wait, f) }

func (d deliveryHost) Submit(c *messages.Call, done func(*messages.Reply)) {
	d.h.program.Submit(c, func(r *messages.Reply) { d.After(0, func() { done(r) }) })
}

// Post sends a request that arrives even if its node crashes meanwhile.
func (d deliveryHost) Post(s *messages.Subscription, event *messages.OutboundEvent, done func(error)) {
	e := d.h.w.endpoints[s.GetName()]
	if e == nil { // a subscription from a backup
		d.After(time.Second, func() { done(errors.New("no endpoint")) })
		return
	}
	d.h.w.after(postLatency(e.rng), func() {
		err := e.serve(event)
		d.After(postLatency(e.rng), func() { done(err) })
	})
}

func postLatency(r *rand.Rand) time.Duration {
	if r.IntN(100) == 0 {
		return between(r, time.Second, 4*time.Second)
	}
	return between(r, 100*time.Microsecond, 10*time.Millisecond)
}
