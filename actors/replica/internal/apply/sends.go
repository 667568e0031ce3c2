package apply

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// newSend is a send without a row. Most are delivered before the next write of rows, and are never encoded.
type newSend struct {
	from actors.ActorID
	send *messages.Send
}

// sendNumber identifies a send of a partition by the receiving partition and its number in that stream.
type sendNumber struct{ to, sequence uint64 }

func (n sendNumber) compare(other sendNumber) int {
	if n.to != other.to {
		return cmp.Compare(n.to, other.to)
	}
	return cmp.Compare(n.sequence, other.sequence)
}

// send adds a send. It looks up nothing by stream: there are too many streams for the processor's cache.
func (c *changes) send(from actors.ActorID, s *messages.Send) {
	number := sendNumber{s.GetPartition(), s.GetSequence()}
	c.sent = append(c.sent, number)
	if c.newSends == nil {
		c.newSends = map[sendNumber]newSend{}
	}
	c.newSends[number] = newSend{from, s}
}

// delivered removes delivered sends. It deletes their rows one by one: many range deletions are expensive in Pebble's memory.
func (c *changes) delivered(d *messages.Delivered) {
	for n := max(d.GetFrom(), 1); n <= d.GetSequence(); n++ {
		number := sendNumber{d.GetPartition(), n}
		if _, unwritten := c.newSends[number]; unwritten {
			delete(c.newSends, number)
		} else {
			c.ops.remove(rows.SendKey(c.space, number.to, n))
		}
	}
}

// finishSends adds the rows of the undelivered sends, and updates the newest number of each stream.
func (c *changes) finishSends() {
	if len(c.sent) == 0 {
		return
	}
	slices.SortFunc(c.sent, sendNumber.compare)
	c.sent = slices.Compact(c.sent) // a restore may repeat a number
	for _, number := range c.sent {
		if s, undelivered := c.newSends[number]; undelivered {
			c.ops.create(rows.PutMessage(rows.SendKey(c.space, number.to, number.sequence), SendOf(s.from, s.send)))
		}
	}
	c.next.LastSends = mergeNumbers(c.next.GetLastSends(), c.sent)
	c.sent, c.newSends = nil, nil
}

// mergeNumbers returns AppliedRow.last_sends after some sends. Both lists are sorted, and stay unchanged.
func mergeNumbers(before []*messages.Delivered, sent []sendNumber) []*messages.Delivered {
	merged := make([]*messages.Delivered, 0, len(before))
	for i, n := range sent {
		if i+1 < len(sent) && sent[i+1].to == n.to {
			continue
		}
		for ; len(before) > 0 && before[0].GetPartition() <= n.to; before = before[1:] {
			if before[0].GetPartition() < n.to {
				merged = append(merged, before[0])
			} else {
				n.sequence = max(n.sequence, before[0].GetSequence())
			}
		}
		merged = append(merged, &messages.Delivered{Partition: n.to, Sequence: n.sequence})
	}
	return append(merged, before...)
}

// cloneApplied copies an applied row. The copy shares last_sends, which can have a message for each partition of the cluster.
func cloneApplied(row *messages.AppliedRow) *messages.AppliedRow {
	shallow := &messages.AppliedRow{}
	for field, value := range row.ProtoReflect().Range {
		shallow.ProtoReflect().Set(field, value)
	}
	shallow.ProtoReflect().SetUnknown(row.ProtoReflect().GetUnknown())
	shallow.LastSends = nil
	clone := proto.CloneOf(shallow)
	clone.LastSends = row.GetLastSends()
	return clone
}

// SendOf is a send with its sender, as it is stored.
func SendOf(from actors.ActorID, s *messages.Send) *messages.Send {
	return &messages.Send{
		Partition: s.GetPartition(), Sequence: s.GetSequence(), Kind: s.GetKind(), Key: s.GetKey(), Method: s.GetMethod(),
		Payload: s.GetPayload(), IfRejected: s.GetIfRejected(), FromKind: from.Kind, FromKey: from.Key,
		ReplyTo: s.GetReplyTo(), CorrelationId: s.GetCorrelationId(), Trace: s.GetTrace(), Rejection: s.GetRejection(),
	}
}
