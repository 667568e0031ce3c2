package outbox

import (
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/messages"
)

// numbers tracks the sequence numbers of a stream.
type numbers struct {
	// newest is that of the newest send, committed or not. firstOwn is the first that this outbox gave, or 0.
	newest, firstOwn uint64
}

// numbersOf returns the numbers of a stream, which may be new.
func (o *Outbox) numbersOf(id streamID) *numbers {
	n := o.numbers[id]
	if n == nil {
		n = &numbers{}
		o.numbers[id] = n
		o.usage.Add(&o.env.Sends, numbersBytes)
	}
	return n
}

// Number assigns the sends of a turn to streams.
func (o *Outbox) Number(from uint32, sends []*messages.Send) {
	for _, s := range sends {
		s.Partition = o.env.Cfg.PartitionOf(s.GetKind(), s.GetKey())
		id := streamID{from, s.GetPartition()}
		n := o.numbersOf(id)
		if n.firstOwn == 0 {
			o.startEra(id, n)
		}
		n.newest++
		s.Sequence = n.newest
	}
}

// startEra precedes the first number that this outbox gives a stream. The receiver may remember numbers from entries that
// this log has lost, and would drop new sends with those numbers.
func (o *Outbox) startEra(id streamID, n *numbers) {
	if o.env.Planted("numbers-reused") {
		return
	}
	if o.era == 0 {
		o.era, _ = o.env.Cfg.ClusterTime()
	}
	// Programs below level 5 can't handle a gap between two stored sends.
	if o.env.Writes(feature.Histories) || (o.state.Base.GetRecoveredIndex() > 0 && o.streams[id] == nil) {
		n.newest = history.Skip(n.newest, o.era)
	}
	n.firstOwn = n.newest + 1
}

// numberReused reports whether the receiver has dropped a send because another history had used its number. A number
// expires only after a master of this partition has seen its delivery, and no earlier master knew this send.
func (o *Outbox) numberReused(st *stream, s *outgoingSend, reply *messages.Reply) bool {
	if reply.GetCode() != messages.Code_CODE_SESSION_EXPIRED || s.discard {
		return false
	}
	first := o.numbersOf(st.id).firstOwn
	return first != 0 && s.send.GetSequence() >= first
}

func numberReusedReply() *messages.Reply {
	return &messages.Reply{
		Code: messages.Code_CODE_FAILED,
		Message: "the receiver knows the send's number from entries that the sender has lost, so the send cannot run; " +
			"discard it and repeat its command, then check the clocks, finalize the upgrade and restart the sender's master",
	}
}
