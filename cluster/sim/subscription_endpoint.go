package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/committed"
	"github.com/ringmaster/ringmaster/messages"
)

// States of subscriptions.
const (
	probeDuplicate   = "an endpoint got an event again"
	probeDeliveryGap = "an endpoint got a gap event"
	probeResent      = "an endpoint got a skipped event after later ones"
)

// endpoint receives the events of a subscription and compares them with the committed ones.
type endpoint struct {
	w          *World
	name, kind string
	rng        *rand.Rand
	// healthy ends the failures. rejectUntil has the actors whose events fail for a while.
	healthy     bool
	rejectUntil map[string]int64
	lastFailed  string
	// skipped are the IDs that the operator tried to skip. They may arrive out of order.
	skipped map[string]bool
	// ids has the received events.
	ids map[*committed.Event]string
	// newest is the newest received event of each actor.
	newest map[string]*messages.EventPosition
	// gaps is when each partition's newest gap event first arrived.
	gaps   map[uint64]int64
	gapIDs map[string]bool
}

func newEndpoint(w *World, name, kind string) *endpoint {
	return &endpoint{
		w: w, name: name, kind: kind, rng: stream(w.cfg.Seed+w.cfg.Shuffle, "endpoint "+name),
		rejectUntil: map[string]int64{}, skipped: map[string]bool{}, ids: map[*committed.Event]string{},
		newest: map[string]*messages.EventPosition{}, gaps: map[uint64]int64{}, gapIDs: map[string]bool{},
	}
}

// serve handles one request.
func (e *endpoint) serve(m *messages.OutboundEvent) error {
	key := m.GetEvent().GetKey()
	if e.rng.IntN(60) == 0 {
		e.rejectUntil[key] = e.w.now + int64(between(e.rng, time.Millisecond, 6*time.Second))
	}
	if !e.healthy && e.w.now < e.rejectUntil[key] {
		e.lastFailed = m.GetId()
		return errors.New("rejected")
	}
	e.receive(m)
	if !e.healthy && e.rng.IntN(60) == 0 {
		return errors.New("the response was lost")
	}
	return nil
}

func (e *endpoint) receive(m *messages.OutboundEvent) {
	w, id, key := e.w, m.GetId(), m.GetEvent().GetKey()
	if m.GetEvent().GetType() == subscription.GapType {
		if !e.gapIDs[id] {
			w.probe(probeDeliveryGap)
			e.gapIDs[id], e.gaps[subscription.PartitionOf(id)] = true, w.now
		}
		return
	}
	event := e.committed(m)
	switch {
	case event == nil:
		w.violate("endpoints get only committed events", "%s got %v", e.name, m)
		return
	case e.ids[event] == id:
		w.probe(probeDuplicate)
	case e.ids[event] != "":
		w.violate("an event keeps its ID", "%s got %s again as %s", e.name, e.ids[event], id)
	case comparePositions(event.Position, e.newest[key]) > 0:
		e.newest[key] = event.Position
	case e.skipped[id]:
		w.probe(probeResent)
	case !e.mayHaveExpired(event) || e.cursor(event.By.Partition).GetGaps() == 0:
		// A former master may still post an event that its successor found expired.
		w.violate("an actor's events are delivered in order", "%s got %s of %s after the event at %v", e.name, id, event.By.Actor, e.newest[key])
	}
	e.ids[event] = id
}

// committed returns the committed event that a request has; nil if there is none.
func (e *endpoint) committed(m *messages.OutboundEvent) *committed.Event {
	var partition uint64
	at := &messages.EventPosition{}
	if _, err := fmt.Sscanf(m.GetId(), "%d-%d-%d-", &partition, &at.Index, &at.Number); err != nil {
		return nil
	}
	events := e.eventsFrom(partition, at)
	if len(events) == 0 || events[0].By.Actor.Kind != e.kind || !events[0].Equal(&messages.Event{Position: at, Event: m.GetEvent()}) {
		return nil
	}
	return events[0]
}

// eventsFrom returns the event at a position and all later ones; nil if there is none at it.
func (e *endpoint) eventsFrom(partition uint64, at *messages.EventPosition) []*committed.Event {
	events := e.w.committed.Events(partition)
	i, found := slices.BinarySearchFunc(events, at, func(c *committed.Event, at *messages.EventPosition) int { return comparePositions(c.Position, at) })
	if !found {
		return nil
	}
	return events[i:]
}

// mayHaveExpired reports whether the run's limits allow that. No run reaches the default limits.
func (e *endpoint) mayHaveExpired(event *committed.Event) bool {
	limits := &e.w.cfg.Limits
	return limits.EventTTL > 0 || limits.EventsKept > 0 && len(e.eventsFrom(event.By.Partition, event.Position)) > limits.EventsKept
}

// checkComplete checks that each event has arrived, or has expired before a gap event.
func (e *endpoint) checkComplete() {
	for p := uint64(1); p <= uint64(e.w.cfg.Partitions); p++ {
		for _, event := range e.w.committed.Events(p) {
			if event.By.Actor.Kind == e.kind && e.ids[event] == "" && (!e.mayHaveExpired(event) || e.gaps[p] < event.By.At) {
				e.w.violate("subscriptions lose no event silently", "%s never got event %v of %s", e.name, event.Position, event.By.Place())
				return
			}
		}
	}
}
