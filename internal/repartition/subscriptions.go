package repartition

import (
	"encoding/binary"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/messages"
)

// A cursor in a backup has read the first n events of its partition. Merged partitions have one cursor for
// all their events, so the events that were read must come first. Events are therefore converted in rounds:
// first the events that no subscription still has to read, then the events that one subscription has to read,
// and so on. That keeps the order of each actor's events.
//
// The new cursor stands before its first unread event. Read ones follow it only if two subscriptions
// of a kind overtook each other between partitions, or if a cursor has missed expired events.

// The buckets of a cursor; see package subscription.
const (
	queuedBucket  = "queued"
	skippedBucket = "skipped"
)

const (
	// cursorVersion is the version of the behavior whose states this file writes.
	cursorVersion = 1
	// countedIndex marks a position whose number counts events; see rows.RestoredPosition.
	countedIndex = 1
)

// cursor is the cursor of a subscription in a new partition.
type cursor struct {
	state *messages.SubscriptionCursor
	// read counts the events before the first unread one. stopped is set once that is known.
	read    uint32
	stopped bool
	// gap is set if unread events have expired. The cursor then starts before all events, where it
	// finds the gap.
	gap bool
}

func newCursor(sub *messages.Subscription, sources []*source) *cursor {
	gap := slices.ContainsFunc(sources, func(s *source) bool {
		return s.applied.GetEventsCutIndex() > 0 && s.cursors[sub.GetId()].GetAfter().GetIndex() != countedIndex
	})
	return &cursor{state: &messages.SubscriptionCursor{Subscription: sub}, gap: gap, stopped: gap}
}

func (c *cursor) actor(t *target) actors.ActorID {
	return actors.ActorID{Kind: actors.SubscriptionKind, Key: ring.CursorKey(t.partition, c.state.GetSubscription().GetName())}
}

func (c *cursor) store(t *target) error {
	if !c.gap {
		c.state.After = &messages.EventPosition{Index: countedIndex, Number: c.read}
	}
	state, err := encode(&messages.SubscriptionState{Cursor: c.state})
	if err != nil {
		return err
	}
	return t.put(rows.ActorKey(0, c.actor(t)), &messages.ActorRow{State: state, BehaviorVersion: cursorVersion, Version: 1})
}

// hasRead reports whether a subscription has read event n of the partition, counted from 1. A change feed
// needs no events.
func (s *source) hasRead(sub *messages.Subscription, n uint64) bool {
	return sub.GetChanges() || n <= uint64(s.cursors[sub.GetId()].GetAfter().GetNumber())
}

// eventRound returns the round of event n of an old partition: the number of subscriptions that
// have to read it. Without a merge, the events are in the right order already.
func (c *conversion) eventRound(s *source, kind string, n uint64) (round int) {
	for _, sub := range c.survey.subscriptions() {
		if c.sources.len() > 1 && sub.GetKind() == kind && !s.hasRead(sub, n) {
			round++
		}
	}
	return round
}

// lastRound returns the last round with events of an old partition.
func (c *conversion) lastRound(s *source) (round int) {
	for kind, n := range s.lastEvent {
		round = max(round, c.eventRound(s, kind, n))
	}
	return round
}

func (c *conversion) event(_ *messages.Row, p *rows.Parsed) error {
	notes := c.survey.sources[c.old]
	c.events++
	if c.eventRound(notes, p.Kind, c.events) != c.round || p.Kind == "" { // an erased event has no actor
		return nil
	}
	t, err := c.targetOf(p.Kind, p.Key)
	if err != nil {
		return err
	}
	for _, cur := range t.cursors {
		sub := cur.state.GetSubscription()
		switch read := notes.hasRead(sub, c.events); {
		case sub.GetKind() != p.Kind:
		case !read:
			cur.stopped = true
		case cur.stopped:
			c.report.RepeatedEvents++
		}
		if !cur.stopped {
			cur.read++
		}
	}
	e, _ := p.Value.(*messages.EventRow)
	if len(t.cursors) > 0 { // the event's ID depends on its origin
		if e.GetOriginIndex() == 0 {
			e.OriginIndex = p.At.GetIndex()
			e.OriginNumber = p.At.GetNumber()
		}
		if e.GetOriginPartition() == 0 {
			e.OriginPartition = c.old
		}
	}
	t.events++
	return t.put(rows.EventKey(0, t.events, 0), e) // a restore gives it another position
}

// catalog converts the catalog. The rows of the old cursors are replaced by target.finish.
func (c *conversion) catalog(p *rows.Parsed) error {
	catalog := c.survey.sources[c.old].catalog
	if p.Key != subscription.CatalogKey || catalog == nil {
		return nil
	}
	catalog = proto.CloneOf(catalog)
	catalog.Partitions = c.to
	row, _ := p.Value.(*messages.ActorRow)
	var err error
	row.State, err = encode(&messages.SubscriptionState{Catalog: catalog})
	if err != nil {
		return err
	}
	return c.near[0].put(rows.ActorKey(0, actors.ActorID{Kind: p.Kind, Key: p.Key}), row)
}

// queueID identifies a queue in a partition, by the position of its subscription in the catalog.
type queueID struct {
	subscription int
	number       uint64
}

// movedQueue is the new place of a queue.
type movedQueue struct {
	target *target
	number uint64
}

// queueTarget returns the new partition for the undelivered events of an actor. Gap events have no key.
func (c *conversion) queueTarget(sub *messages.Subscription, key string) (*target, error) {
	if key == "" {
		return c.near[0], nil
	}
	return c.targetOf(sub.GetKind(), key)
}

// moveCursors passes the queues and counters of an old partition's cursors to the new ones.
func (c *conversion) moveCursors(notes *source) error {
	c.queues = map[queueID]movedQueue{}
	for i, sub := range c.survey.subscriptions() {
		old := notes.cursors[sub.GetId()]
		heir := c.near[0].cursors[i].state
		heir.Delivered += old.GetDelivered()
		heir.Gaps += old.GetGaps()
		heir.LastGap = max(heir.GetLastGap(), old.GetLastGap())
		for _, q := range old.GetQueues() {
			t, err := c.queueTarget(sub, q.GetKey())
			if err != nil {
				return err
			}
			state := t.cursors[i].state
			if q.GetKey() == "" && slices.ContainsFunc(state.GetQueues(), func(o *messages.EventQueue) bool { return o.GetKey() == "" }) {
				continue // one pending gap event is enough
			}
			state.LastNumber++
			moved := proto.CloneOf(q)
			moved.Number = state.GetLastNumber()
			state.Queues = append(state.Queues, moved)
			c.queues[queueID{i, q.GetNumber()}] = movedQueue{t, moved.GetNumber()}
		}
	}
	return nil
}

// cursorEntry moves a queued or skipped event to the cursor of its actor's new partition.
func (c *conversion) cursorEntry(row *messages.Row, p *rows.Parsed) error {
	i := slices.IndexFunc(c.survey.subscriptions(), func(sub *messages.Subscription) bool {
		return ring.CursorKey(c.old, sub.GetName()) == p.Key && c.survey.sources[c.old].cursors[sub.GetId()] != nil
	})
	if i < 0 {
		return nil // the subscription was being deleted
	}
	head := rows.RelativeKey(rows.BucketKey(0, actors.ActorID{Kind: p.Kind, Key: p.Key}, p.Name, nil))
	entry := row.GetKey()[len(head):]
	size := uint64(len(row.GetValue()))
	var t *target
	switch {
	case p.Name == queuedBucket && len(entry) == 16: // the queue's number, then the event's
		moved, ok := c.queues[queueID{i, binary.BigEndian.Uint64(entry)}]
		if !ok {
			return nil // a second gap event
		}
		t = moved.target
		entry = append([]byte(actors.OrderedKey(moved.number)), entry[8:]...)
		t.cursors[i].state.QueuedBytes += size
	case p.Name == skippedBucket:
		skipped := &messages.UndeliveredEvent{}
		err := proto.Unmarshal(row.GetValue(), skipped)
		if err == nil {
			t, err = c.queueTarget(c.survey.subscriptions()[i], skipped.GetEvent().GetEvent().GetKey())
		}
		if err != nil {
			return fmt.Errorf("a skipped event of the cursor %s: %w", p.Key, err)
		}
		state := t.cursors[i].state
		state.LastNumber++
		state.Skipped++
		state.SkippedBytes += size
		entry = []byte(actors.OrderedKey(state.GetLastNumber()))
	default:
		return fmt.Errorf("the cursor %s has an unknown entry in its bucket %q", p.Key, p.Name)
	}
	return t.add(&messages.Row{Key: rows.RelativeKey(rows.BucketKey(0, t.cursors[i].actor(t), p.Name, entry)), Value: row.GetValue()})
}
