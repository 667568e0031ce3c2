package repartition

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/decisions"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Source is a backup.
type Source interface {
	Manifest() *messages.BackupManifest
	// Chunks visits the chunks of a partition in order.
	Chunks(partition uint64, visit func(*messages.BackupChunk) error) error
}

// Survey is a backup that takes notes while it is read. Once every partition was read, for example
// by backup.Verify, it can count the backup's work and make a plan.
type Survey struct {
	Source
	// sources holds the notes on partition i at position i.
	sources   []*source
	decisions decisions.Set
}

// source is what a conversion must know about an old partition before it reads the rows.
type source struct {
	applied *messages.AppliedRow
	// streams maps each sending partition to the record of its sends.
	streams map[uint64]*messages.SessionRow
	// kinds is the set of kinds with actors in this partition.
	kinds   map[string]bool
	indexes map[indexID]*messages.IndexRow
	// events counts the events. lastEvent has that count at the newest event of each kind.
	events    uint64
	lastEvent map[string]uint64
	// catalog is set in one partition. cursors are by the ID of their subscription.
	catalog       *messages.SubscriptionCatalog
	cursors       map[uint64]*messages.SubscriptionCursor
	timers, tasks uint64
	// erasedBelow has the send numbers of the erasures that are under way in topics.
	erasedBelow map[publisher]uint64
	// problem is why the partition can't be converted.
	problem error
}

// indexID identifies an index in a partition.
type indexID struct {
	kind string
	id   uint64
}

// NewSurvey returns a survey of a backup.
func NewSurvey(from Source) *Survey {
	return &Survey{Source: from, sources: make([]*source, from.Manifest().GetTable().GetPartitionCount()+1)}
}

// Chunks implements [Source]. Different partitions may be read concurrently.
func (s *Survey) Chunks(partition uint64, visit func(*messages.BackupChunk) error) error {
	notes := &source{
		streams: map[uint64]*messages.SessionRow{}, kinds: map[string]bool{}, indexes: map[indexID]*messages.IndexRow{},
		lastEvent: map[string]uint64{}, cursors: map[uint64]*messages.SubscriptionCursor{}, erasedBelow: map[publisher]uint64{},
	}
	err := s.Source.Chunks(partition, func(c *messages.BackupChunk) error {
		for _, row := range c.GetRows() {
			if err := notes.add(row, &s.decisions); err != nil && notes.problem == nil {
				notes.problem = fmt.Errorf("partition %d: %w", partition, err)
			}
		}
		notes.applied = c.GetApplied()
		return visit(c)
	})
	if err == nil {
		s.sources[partition] = notes
	}
	return err
}

func (s *source) add(row *messages.Row, transactions *decisions.Set) error {
	p, err := rows.Parse(row)
	if err != nil {
		return err
	}
	if rules[p.Sort] == nil {
		return fmt.Errorf("rows of the type %q can't move to another partition", p.Sort)
	}
	transactions.Add(p)
	transactions.AddReply(row, p)
	switch v := p.Value.(type) {
	case *messages.ActorRow:
		s.kinds[p.Kind] = true
		if p.Kind == actors.SubscriptionKind {
			return s.addSubscription(v)
		}
	case *messages.SessionRow:
		if p.Stream {
			s.streams[p.Source] = v
		}
	case *messages.IndexRow:
		s.indexes[indexID{v.GetKind(), p.Number}] = v
	case *messages.EventRow:
		s.events++
		s.lastEvent[p.Kind] = s.events
	case *messages.TimerChange:
		if !isHiddenTimer(p.Kind, v) {
			s.timers++
		}
	case *messages.Send:
		if isTopicErasure(v) {
			return s.addTopicErasure(v)
		}
	case *messages.Work:
		s.tasks++
	case *messages.PreparedTurn:
		s.tasks += uint64(len(v.GetTurn().GetWorks()))
		for _, c := range v.GetTurn().GetTimers() {
			if c.GetWasDue() == 0 && !isHiddenTimer(p.Kind, c) { // a new one
				s.timers++
			}
		}
	}
	return nil
}

// isHiddenTimer reports whether a timer maintains topics, watches or members. Users know nothing of those.
func isHiddenTimer(kind string, c *messages.TimerChange) bool {
	return protocol.IsHiddenKind(kind) || protocol.IsRelationTimer(c.GetName())
}

func (s *source) addSubscription(row *messages.ActorRow) error {
	state := &messages.SubscriptionState{}
	if err := proto.Unmarshal(row.GetState(), state); err != nil {
		return fmt.Errorf("decode a subscription: %w", err)
	}
	if c := state.GetCursor(); c != nil {
		s.cursors[c.GetSubscription().GetId()] = c
	}
	if c := state.GetCatalog(); c != nil {
		s.catalog = c
	}
	return nil
}

// subscriptions returns the definitions in the catalog, which is in the first partition.
func (s *Survey) subscriptions() []*messages.Subscription {
	return s.sources[1].catalog.GetSubscriptions()
}

// Work counts the timers, tasks and subscriptions that a cluster runs by itself once it is restored from the backup.
// That includes those which open transactions may start.
func (s *Survey) Work() (timers, tasks, subscriptions uint64) {
	for _, notes := range s.sources[1:] {
		timers, tasks = timers+notes.timers, tasks+notes.tasks
	}
	return timers, tasks, uint64(len(s.subscriptions()))
}
