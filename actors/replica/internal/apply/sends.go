package apply

import (
	"maps"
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

// send adds a send to its stream. The numbers of a stream grow in the order of the log.
func (c *changes) send(from actors.ActorID, s *messages.Send) {
	to := s.GetPartition()
	c.sends[to] = max(c.sends[to], s.GetSequence())
	if c.newSends == nil {
		c.newSends = map[uint64][]newSend{}
	}
	c.newSends[to] = append(c.newSends[to], newSend{from, s})
}

// delivered removes delivered sends. It deletes their rows one by one: many range deletions are expensive in Pebble's memory.
func (c *changes) delivered(d *messages.Delivered) {
	unwritten := c.newSends[d.GetPartition()]
	for n := max(d.GetFrom(), 1); n <= d.GetSequence(); n++ {
		for len(unwritten) > 0 && unwritten[0].send.GetSequence() < n { // with OnlySender, or after a loss of data
			c.putSend(unwritten[0])
			unwritten = unwritten[1:]
		}
		if len(unwritten) > 0 && unwritten[0].send.GetSequence() == n {
			unwritten[0] = newSend{}
			unwritten = unwritten[1:]
		} else {
			c.ops.remove(rows.SendKey(c.space, d.GetPartition(), n))
		}
	}
	if c.newSends != nil {
		c.newSends[d.GetPartition()] = unwritten
	}
}

func (c *changes) putSend(s newSend) {
	c.ops.create(rows.PutMessage(rows.SendKey(c.space, s.send.GetPartition(), s.send.GetSequence()), SendOf(s.from, s.send)))
}

// finishSends adds the rows of the undelivered sends.
func (c *changes) finishSends() {
	for _, to := range slices.Sorted(maps.Keys(c.newSends)) {
		for _, s := range c.newSends[to] {
			c.putSend(s)
		}
	}
	c.newSends = nil
}

// SendOf is a send with its sender, as it is stored.
func SendOf(from actors.ActorID, s *messages.Send) *messages.Send {
	return &messages.Send{
		Partition: s.GetPartition(), Sequence: s.GetSequence(), Kind: s.GetKind(), Key: s.GetKey(), Method: s.GetMethod(),
		Payload: s.GetPayload(), IfRejected: s.GetIfRejected(), FromKind: from.Kind, FromKey: from.Key,
		ReplyTo: s.GetReplyTo(), CorrelationId: s.GetCorrelationId(), Trace: s.GetTrace(), Rejection: s.GetRejection(),
	}
}
