package sim

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/launch"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// Subscribe creates a subscription to all events of a kind; for the body of a test. Its endpoint
// is slow at times, fails, loses responses and rejects some actors for a while. An operator
// pauses and resumes the subscription, and skips and resends events. Every committed event must
// arrive, with one ID and in its actor's order, unless it expired and a gap event reports that.
func (w *World) Subscribe(name, kind string) { w.subscribe(name, kind, 0) }

// Mirror creates a change feed of a kind; for the body of a test. Its endpoint and its operator behave like those of
// [World.Subscribe], and its backlog overflows at times. Changes must arrive in order and without a silent gap. In
// the end, the endpoint's mirror must equal the committed states and buckets.
func (w *World) Mirror(name, kind string) {
	w.subscribe(name, kind, 1<<(9+virtual.Stream(w.cfg.Seed, "backlog "+name).IntN(8)))
}

// addEndpoint adds the endpoint of a subscription, or of a change feed if it gets the size of a backlog.
func (w *World) addEndpoint(name, kind string, backlogBytes uint64) subscriber {
	e := subscriber{launch.NewEndpoint(launch.EndpointConfig{
		Name: name, Kind: kind, BacklogBytes: backlogBytes, Scheduler: w.scheduler, Journal: w.journal, Log: w.committed,
		Rand: virtual.Stream(w.cfg.Seed+w.cfg.Shuffle, "endpoint "+name), Partitions: w.cfg.Partitions, Limits: w.cfg.Limits,
	})}
	w.nodes.Endpoints[name] = e.Endpoint
	return e
}

// subscribe adds an endpoint with its operator.
func (w *World) subscribe(name, kind string, backlogBytes uint64) {
	e := w.addEndpoint(name, kind, backlogBytes)
	w.Go(func(c *Client) {
		for c.Running() && !e.create(c) {
			c.Sleep(time.Second)
		}
		for c.Running() {
			e.operate(c)
			c.Sleep(virtual.Between(e.Rand, 0, 4*time.Second))
		}
	})
	w.AtEnd(e.finish)
}

// subscriber is the operator of a subscription.
type subscriber struct{ *launch.Endpoint }

// command calls the catalog or a cursor. It is not part of the history.
func (e subscriber) command(c *Client, key, method string, request proto.Message) *messages.Reply {
	payload, err := proto.Marshal(request)
	if err != nil {
		return actors.ToReply(err)
	}
	return c.ask(&messages.Call{Kind: actors.SubscriptionKind, Key: key, Method: method, Payload: payload})
}

// create reports whether the subscription exists afterwards.
func (e subscriber) create(c *Client) bool {
	if c.env.fleet.ClusterID() == "" {
		return false
	}
	m := &messages.CreateSubscription{Subscription: &messages.Subscription{
		Name: e.Name, Kind: e.Kind, ClusterId: c.env.fleet.ClusterID(), Changes: e.BacklogBytes > 0, BacklogBytes: e.BacklogBytes,
	}}
	for range e.Partitions {
		m.Starts = append(m.Starts, &messages.EventPosition{})
	}
	r := e.command(c, subscription.CatalogKey, subscription.Create.Name(), m)
	return r.GetCode() == messages.Code_CODE_OK || r.GetRejection().GetCode() == subscription.RejectExists
}

// allow lets a cluster deliver; "" pauses the subscription.
func (e subscriber) allow(c *Client, clusterID string) {
	e.command(c, subscription.CatalogKey, subscription.Update.Name(), &messages.UpdateSubscription{Name: e.Name, ClusterId: &clusterID})
}

// operate takes one random action of an operator.
func (e subscriber) operate(c *Client) {
	id := e.LastFailed
	key := ring.CursorKey(subscription.PartitionOf(id), e.Name)
	switch action := e.Rand.IntN(6); {
	case action == 0:
		e.allow(c, "")
		c.Sleep(virtual.Between(e.Rand, 0, 5*time.Second))
		e.allow(c, c.env.fleet.ClusterID())
	case action == 5 && e.BacklogBytes > 0:
		key = ring.CursorKey(1+e.Rand.Uint64N(uint64(e.Partitions)), e.Name)
		e.command(c, key, subscription.Resend.Name(), &messages.SelectEvents{All: true})
	case id == "":
	case action < 3:
		e.Skipped[id] = true
		e.command(c, key, subscription.Skip.Name(), &messages.SelectEvents{Id: id})
	default:
		e.command(c, key, subscription.Resend.Name(), &messages.SelectEvents{Failing: true, Skipped: action == 3})
	}
}

// finish repairs the endpoint, resends the skipped events, and waits for all deliveries.
func (e subscriber) finish(c *Client) {
	env := c.env
	e.Healthy, c.patience = true, env.cfg.Deadline
	if !e.create(c) || e.Paused() {
		e.allow(c, c.env.fleet.ClusterID())
	}
	for p := uint64(1); p <= uint64(env.cfg.Partitions); p++ {
		// Other cursors must continue without being woken by a command.
		if e.Cursor(p).GetSkipped() > 0 {
			e.command(c, ring.CursorKey(p, e.Name), subscription.Resend.Name(), &messages.SelectEvents{Skipped: true})
		}
	}
	for until := env.scheduler.Now() + int64(2*pendingTime); e.Pending() != ""; env.director.Sleep(time.Second) {
		if env.scheduler.Now() > until {
			env.journal.Violate("subscriptions continue after faults", "%s: %s", e.Name, e.Pending())
			return
		}
	}
	e.CheckComplete()
}
