package apply

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// erase adds what an erasure does besides deleting its actor. The stored rows wait for
// finishErasures, so that one pass over them serves all erasures of a write.
func (c *changes) erase(t *messages.Turn, time int64, index uint64) {
	c.erased.AddTurn(t, index)
	c.next.Erasures = afterErasure(c.next.GetErasures(), t.GetErasure(), time, index)
	c.decodeSessions()
	for _, s := range c.sessions {
		s.Erase(&c.erased)
	}
}

// finishErasures erases the events and changes of the erased actors; sessionPass erases their answers. It must run before
// expire, because its writes would otherwise bring expired rows back.
func (g *groupChanges) finishErasures() {
	for _, c := range g.parts {
		if c == nil || c.erased.Empty() {
			continue
		}
		if err := cmp.Or(c.eraseEvents(), c.eraseChanges()); err != nil {
			panic(fmt.Errorf("partition %d: erase actors: %w", c.pt.Number, err))
		}
	}
}

// eraseEvents empties the rows of events instead of deleting them. Which events expire depends on
// their number, and must not depend on when a replica writes its rows.
func (c *changes) eraseEvents() error {
	from, to := rows.EventSpan(c.space)
	// The store does not have the events of this write yet, so the scan below would miss them.
	for i := range c.ops.points {
		if op := &c.ops.points[i]; op.Kind == rows.Put && bytes.HasPrefix(op.Key, from) {
			left, err := c.erasedEvent(op.Key, op.Value)
			if err != nil {
				return err
			}
			if left != nil {
				op.Op = rows.PutMessage(op.Key, left)
			}
		}
	}
	if c.discarded {
		return nil // writing an emptied event would bring back a row that the discard deletes
	}
	return c.scanReadable(from, to, func(key, value []byte) error {
		left, err := c.erasedEvent(key, value)
		if left != nil {
			c.ops.add(rows.PutMessage(bytes.Clone(key), left))
		}
		return err
	})
}

// erasedEvent returns what is left of an event's row; nil if the event is not erased.
func (c *changes) erasedEvent(key, value []byte) (*messages.EventRow, error) {
	kind, actor, err := rows.EventActor(value)
	if err != nil {
		return nil, rows.Corrupt("event", key, err)
	}
	// A later event belongs to a new actor with the same key. For an actor that was not erased, the index is 0.
	if binary.BigEndian.Uint64(key[len(key)-positionBytes:]) > c.erased.byID[actors.ActorID{Kind: string(kind), Key: string(actor)}] {
		return nil, nil
	}
	row := &messages.EventRow{}
	if err := proto.Unmarshal(value, row); err != nil {
		return nil, rows.Corrupt("event", key, err)
	}
	row.Kind, row.Key, row.Type = "", "", ""
	row.Payload = nil
	return row, nil
}

// advanced returns a copy of a summary for an entry that erases data. The time grows even if the
// clock does not, because nodes compare it with what they have purged.
func advanced(before *messages.Erasures, time int64, index uint64) *messages.Erasures {
	next := &messages.Erasures{Newest: before.GetNewest(), Index: index, Sends: slices.Clone(before.GetSends())}
	if index != before.GetIndex() {
		next.Newest = max(time, before.GetNewest()+1)
	}
	return next
}

// erasedSendersMax limits a summary. Further erasures wait for all earlier sends of their streams. It must never change,
// because all replicas must compute the same summary.
const erasedSendersMax = 2048

func afterErasure(before *messages.Erasures, e *messages.Erasure, time int64, index uint64) *messages.Erasures {
	next := advanced(before, time, index)
	for _, s := range e.GetSends() {
		merged := &messages.ErasedSend{Partition: s.GetPartition(), Sequence: s.GetSequence(), Since: time, OfTopics: s.GetOfTopics()}
		if len(next.Sends) < erasedSendersMax {
			merged.Sender = s.GetSender()
		}
		i := slices.IndexFunc(next.Sends, func(o *messages.ErasedSend) bool {
			return o.GetPartition() == s.GetPartition() && o.GetSender() == merged.GetSender()
		})
		if i < 0 {
			next.Sends = append(next.Sends, merged)
			continue
		}
		merged.Sequence = max(s.GetSequence(), next.Sends[i].GetSequence())
		merged.Since = next.Sends[i].GetSince()
		merged.OfTopics = s.GetOfTopics() || next.Sends[i].GetOfTopics()
		next.Sends[i] = merged
	}
	return next
}

func afterDelivery(before *messages.Erasures, d *messages.Delivered, time int64, index uint64) *messages.Erasures {
	ends := func(s *messages.ErasedSend) bool {
		coversSender := d.OnlySender == nil || d.GetOnlySender() == s.GetSender()
		return coversSender && s.GetPartition() == d.GetPartition() && s.GetSequence() <= d.GetSequence()
	}
	if !slices.ContainsFunc(before.GetSends(), ends) {
		return before
	}
	next := advanced(before, time, index)
	next.Sends = slices.DeleteFunc(next.Sends, ends)
	return next
}

// Erasures returns the summary of a partition's committed erasures.
func (s *State) Erasures(pt *Partition) *messages.Erasures {
	summary := pt.Base.GetErasures()
	entries := s.WaitingFrom(s.Base.GetIndex() + 1)
	for i := range entries {
		e := entries[i].Effects()
		for _, t := range e.GetTurns() {
			if Erases(t) && t.GetOffset() == pt.Offset {
				summary = afterErasure(summary, t.GetErasure(), e.GetTime(), entries[i].Index)
			}
		}
		for _, d := range e.GetDelivered() {
			if d.GetOffset() == pt.Offset {
				summary = afterDelivery(summary, d, e.GetTime(), entries[i].Index)
			}
		}
	}
	return summary
}
