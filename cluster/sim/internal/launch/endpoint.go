package launch

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// This file simulates the receiver of a subscription. It fails at times, and checks that
// every committed event arrives, with one ID and in its actor's order, unless it expired and a gap
// event reports that.

// EndpointConfig configures an Endpoint.
type EndpointConfig struct {
	// Name is that of the subscription, Kind that of the actors whose events it delivers.
	Name, Kind string
	Scheduler  *virtual.Scheduler
	Journal    *journal.Journal
	Log        *committed.Log
	Rand       *rand.Rand
	// Partitions of the ring, without the system partition.
	Partitions int
	// Limits decide when events may expire.
	Limits replica.Limits
	// BacklogBytes is set for a change feed.
	BacklogBytes uint64
}

// States of subscriptions.
const (
	ProbeDuplicate = "an endpoint got an event again"
	ProbeGap       = "an endpoint got a gap event"
	ProbeResent    = "an endpoint got a skipped event after later ones"
)

// Endpoint receives the events of a subscription and compares them with the committed ones.
type Endpoint struct {
	EndpointConfig
	// Healthy ends the failures.
	Healthy bool
	// Receive gets the events that the endpoint accepts. By default, it compares them with the log.
	Receive func(*messages.OutboundEvent)
	// LastFailed is the ID of the event that was rejected last.
	LastFailed string
	// rejectUntil has the actors whose events fail for a while.
	rejectUntil map[string]int64
	// Skipped are the IDs that the operator tried to skip. They may arrive out of order.
	Skipped map[string]bool
	// ids has the received events.
	ids map[*committed.Event]string
	// newest is the newest received event of each actor.
	newest map[string]*messages.EventPosition
	// gaps is when each partition's newest gap event first arrived.
	gaps   map[uint64]int64
	gapIDs map[string]bool
	// mirrors has the rows of a change feed, by partition.
	mirrors map[uint64]*mirror
}

// NewEndpoint returns an Endpoint that has received nothing.
func NewEndpoint(cfg EndpointConfig) *Endpoint {
	e := &Endpoint{
		EndpointConfig: cfg, rejectUntil: map[string]int64{}, Skipped: map[string]bool{}, ids: map[*committed.Event]string{},
		newest: map[string]*messages.EventPosition{}, gaps: map[uint64]int64{}, gapIDs: map[string]bool{},
		mirrors: map[uint64]*mirror{},
	}
	e.Receive = e.receive
	return e
}

// Serve handles one request.
func (e *Endpoint) Serve(m *messages.OutboundEvent) error {
	if m.GetBatch() != nil {
		return e.serveBatch(m.GetId(), m.GetBatch())
	}
	key := m.GetEvent().GetKey()
	if e.Rand.IntN(60) == 0 {
		e.rejectUntil[key] = e.Scheduler.Now() + int64(virtual.Between(e.Rand, time.Millisecond, 6*time.Second))
	}
	if !e.Healthy && e.Scheduler.Now() < e.rejectUntil[key] {
		e.LastFailed = m.GetId()
		return errors.New("rejected")
	}
	e.Receive(m)
	if !e.Healthy && e.Rand.IntN(60) == 0 {
		return errors.New("the response was lost")
	}
	return nil
}

func (e *Endpoint) receive(m *messages.OutboundEvent) {
	id := m.GetId()
	key := m.GetEvent().GetKey()
	if m.GetEvent().GetType() == subscription.GapType {
		if !e.gapIDs[id] {
			e.Journal.Probe(ProbeGap)
			e.gapIDs[id] = true
			e.gaps[subscription.PartitionOf(id)] = e.Scheduler.Now()
		}
		return
	}
	event := e.committed(m)
	switch {
	case event == nil:
		e.Journal.Violate("endpoints get only committed events", "%s got %v", e.Name, m)
		return
	case e.ids[event] == id:
		e.Journal.Probe(ProbeDuplicate)
	case e.ids[event] != "":
		e.Journal.Violate("an event keeps its ID", "%s got %s again as %s", e.Name, e.ids[event], id)
	case committed.ComparePositions(event.Position, e.newest[key]) > 0:
		e.newest[key] = event.Position
	case e.Skipped[id]:
		e.Journal.Probe(ProbeResent)
	case event.Erased:
		// The event was on its way at the erasure. A new master does not wait for it, because no queue has it any more.
	case !e.mayHaveExpired(event) || e.Cursor(event.By.Partition).GetGaps() == 0:
		// A former master may still post an event that its successor found expired.
		e.Journal.Violate("an actor's events are delivered in order", "%s got %s of %s after the event at %v",
			e.Name, id, event.By.Actor, e.newest[key])
	}
	e.ids[event] = id
}

// committed returns the committed event that a request has; nil if there is none.
func (e *Endpoint) committed(m *messages.OutboundEvent) *committed.Event {
	var partition uint64
	at := &messages.EventPosition{}
	if _, err := fmt.Sscanf(m.GetId(), "%d-%d-%d-", &partition, &at.Index, &at.Number); err != nil {
		return nil
	}
	events := e.eventsFrom(partition, at)
	if len(events) == 0 || events[0].By.Actor.Kind != e.Kind || !events[0].Equal(&messages.Event{Position: at, Event: m.GetEvent()}) {
		return nil
	}
	return events[0]
}

// eventsFrom returns the event at a position and all later ones; nil if there is none at it.
func (e *Endpoint) eventsFrom(partition uint64, at *messages.EventPosition) []*committed.Event {
	events := e.Log.Events(partition)
	i, found := slices.BinarySearchFunc(events, at, func(c *committed.Event, at *messages.EventPosition) int {
		return committed.ComparePositions(c.Position, at)
	})
	if !found {
		return nil
	}
	return events[i:]
}

// mayHaveExpired reports whether the run's limits allow that. No run reaches the default limits.
func (e *Endpoint) mayHaveExpired(event *committed.Event) bool {
	limits := &e.Limits
	return limits.EventTTL > 0 || (limits.EventsKept > 0 && len(e.eventsFrom(event.By.Partition, event.Position)) > limits.EventsKept)
}

// CheckComplete checks that each event has arrived, or has expired before a gap event.
func (e *Endpoint) CheckComplete() {
	if e.BacklogBytes > 0 {
		return // Pending has compared the mirror
	}
	for p := uint64(1); p <= uint64(e.Partitions); p++ {
		for _, event := range e.Log.Events(p) {
			if event.By.Actor.Kind == e.Kind && e.ids[event] == "" && !event.Erased &&
				(!e.mayHaveExpired(event) || e.gaps[p] < event.By.At) {
				e.Journal.Violate("subscriptions lose no event silently", "%s never got event %v of %s",
					e.Name, event.Position, event.By.Place())
				return
			}
		}
	}
}

// state returns the committed state of the catalog or a cursor.
func (e *Endpoint) state(key string) *messages.SubscriptionState {
	s := &messages.SubscriptionState{}
	row := e.Log.StateRows(ring.CursorPartition(key), actors.SubscriptionKind)[key]
	if err := proto.Unmarshal(row.GetState(), s); err != nil {
		e.Journal.Violate("an actor's state can be read", "subscription %s: %v", key, err)
	}
	return s
}

// Cursor returns the committed cursor of a partition.
func (e *Endpoint) Cursor(p uint64) *messages.SubscriptionCursor {
	return e.state(ring.CursorKey(p, e.Name)).GetCursor()
}

// Paused reports whether the subscription is paused or does not exist.
func (e *Endpoint) Paused() bool {
	s, err := subscription.Find(e.state(subscription.CatalogKey).GetCatalog(), e.Name)
	return err != nil || s.GetClusterId() == ""
}

// Pending describes a cursor that has work left, or what a mirror lacks; "" if there is none.
func (e *Endpoint) Pending() string {
	if e.BacklogBytes > 0 {
		return e.mirrorDifference()
	}
	for p := uint64(1); p <= uint64(e.Partitions); p++ {
		c := e.Cursor(p)
		events := e.Log.Events(p)
		if len(c.GetQueues()) > 0 || (len(events) > 0 && committed.ComparePositions(c.GetAfter(), events[len(events)-1].Position) < 0) {
			return fmt.Sprintf("partition %d is at %v, with %d queues", p, c.GetAfter(), len(c.GetQueues()))
		}
	}
	return ""
}
