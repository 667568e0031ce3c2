package outbox

import (
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/messages"
)

// Number assigns the sends of a turn to streams.
func (o *Outbox) Number(from uint32, sends []*messages.Send) {
	for _, s := range sends {
		s.Partition = o.env.Cfg.PartitionOf(s.GetKind(), s.GetKey())
		id := streamID{from, s.GetPartition()}
		if o.firstOwn[id] == 0 {
			o.startEra(id)
		}
		o.next[id]++
		s.Sequence = o.next[id]
	}
}

// startEra precedes the first number that this outbox gives a stream. The receiver may remember numbers from entries that
// this log has lost, and would drop new sends with those numbers.
func (o *Outbox) startEra(id streamID) {
	if o.env.Planted("numbers-reused") {
		return
	}
	if o.era == 0 {
		o.era, _ = o.env.Cfg.ClusterTime()
	}
	// Programs below level 5 can't handle a gap between two stored sends.
	if o.env.WritesLevel5() || o.state.Base.GetRecoveredIndex() > 0 && o.streams[id] == nil {
		o.next[id] = history.Skip(o.next[id], o.era)
	}
	o.firstOwn[id] = o.next[id] + 1
}

// numberReused reports whether the receiver has dropped a send because another history had used its number. A number
// expires only after a master of this partition has seen its delivery, and no earlier master knew this send.
func (o *Outbox) numberReused(st *stream, s *outgoingSend, reply *messages.Reply) bool {
	if reply.GetCode() != messages.Code_CODE_SESSION_EXPIRED || s.discard {
		return false
	}
	first := o.firstOwn[st.id]
	return first != 0 && s.send.GetSequence() >= first
}

func numberReusedReply() *messages.Reply {
	return &messages.Reply{
		Code: messages.Code_CODE_FAILED,
		Message: "the receiver knows the send's number from entries that the sender has lost, so the send cannot run; " +
			"discard it and repeat its command, then check the clocks, finalize the upgrade and restart the sender's master",
	}
}
