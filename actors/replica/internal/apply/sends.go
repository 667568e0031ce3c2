package apply

import (
	"cmp"
	"slices"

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

// sendID identifies a send in a group by the space of the sending partition.
type sendID struct {
	space uint64
	sendNumber
}

// send adds a send. It looks up nothing by stream: there are too many streams for the processor's cache.
func (c *changes) send(from actors.ActorID, s *messages.Send) {
	number := sendNumber{s.GetPartition(), s.GetSequence()}
	c.sent = append(c.sent, number)
	c.group.newSends[sendID{c.space, number}] = newSend{from, s}
}

// delivered removes delivered sends. It deletes their rows one by one: many range deletions are expensive in Pebble's memory.
func (c *changes) delivered(d *messages.Delivered) {
	for n := max(d.GetFrom(), 1); n <= d.GetSequence(); n++ {
		unwritten := len(c.group.newSends)
		delete(c.group.newSends, sendID{c.space, sendNumber{d.GetPartition(), n}})
		if len(c.group.newSends) == unwritten {
			c.ops.remove(rows.SendKey(c.space, d.GetPartition(), n))
		}
	}
}

// finishSends appends the rows of the undelivered sends, and updates the newest number of each stream.
func (c *changes) finishSends(ops []rows.Op) []rows.Op {
	if len(c.sent) == 0 {
		return ops
	}
	slices.SortFunc(c.sent, sendNumber.compare)
	c.sent = slices.Compact(c.sent) // a restore may repeat a number
	for _, number := range c.sent {
		if s, undelivered := c.group.newSends[sendID{c.space, number}]; undelivered {
			key := rows.SendKey(c.space, number.to, number.sequence)
			ops = append(ops, rows.PutMessage(key, fillSend(&c.group.storedSend, s.from, s.send)))
		}
	}
	c.pt.lastSends = c.pt.lastSends.with(c.sent)
	if c.pt.Offset == 0 {
		c.next.LastSends = c.pt.lastSends.messages()
	}
	return ops
}

// SendOf is a send with its sender, as it is stored.
func SendOf(from actors.ActorID, s *messages.Send) *messages.Send {
	return fillSend(&messages.Send{}, from, s)
}

// fillSend overwrites m with the result of SendOf, and returns m.
func fillSend(m *messages.Send, from actors.ActorID, s *messages.Send) *messages.Send {
	*m = messages.Send{
		Partition: s.GetPartition(), Sequence: s.GetSequence(), Kind: s.GetKind(), Key: s.GetKey(), Method: s.GetMethod(),
		Payload: s.GetPayload(), IfRejected: s.GetIfRejected(), FromKind: from.Kind, FromKey: from.Key,
		ReplyTo: s.GetReplyTo(), CorrelationId: s.GetCorrelationId(), Trace: s.GetTrace(), Rejection: s.GetRejection(),
	}
	return m
}
