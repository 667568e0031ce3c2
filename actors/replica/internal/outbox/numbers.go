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

// numbersShare divides Limits.SendBytes into the memory from which an outbox forgets the numbers that the rows have.
const numbersShare = 16

// numbersOf returns the numbers of a stream, which may be new. The caller must store them in Outbox.numbers.
func (o *Outbox) numbersOf(id streamID) numbers {
	n, known := o.numbers[id]
	if !known {
		n.newest = o.storedNumber(id)
		o.numbered = append(o.numbered, id)
		o.usage.Add(&o.env.Sends, numbersBytes)
	}
	return n
}

// storedNumber returns the newest number of a stream in the applied row.
func (o *Outbox) storedNumber(id streamID) uint64 {
	if !o.state.Serves(id.from) {
		return 0
	}
	return o.state.Partitions()[id.from].LastSend(id.to)
}

// Number assigns the sends of a turn to streams.
func (o *Outbox) Number(from uint32, sends []*messages.Send) {
	for _, s := range sends {
		s.Partition = o.env.Cfg.PartitionOf(s.GetKind(), s.GetKey())
		id := streamID{from, s.GetPartition()}
		n := o.numbersOf(id)
		if n.firstOwn == 0 && !o.env.Planted("numbers-reused") {
			n.newest = o.startOfEra(id, n.newest)
			n.firstOwn = n.newest + 1
		}
		n.newest++
		s.Sequence = n.newest
		o.numbers[id] = n
	}
	o.forgetNumbers(2 * len(sends)) // more than the turn can have added
}

// replayNumber takes a send of an entry that is committed and not in the rows.
func (o *Outbox) replayNumber(from uint32, s *messages.Send) {
	id := streamID{from, s.GetPartition()}
	n := o.numbersOf(id)
	n.newest = max(n.newest, s.GetSequence())
	o.numbers[id] = n
}

// startOfEra returns what precedes the first number that this outbox gives a stream. The receiver may remember numbers
// from entries that this log has lost, and would drop new sends with those numbers.
func (o *Outbox) startOfEra(id streamID, newest uint64) uint64 {
	if o.era == 0 {
		o.era, _ = o.env.Cfg.ClusterTime()
	}
	// Programs below level 5 can't handle a gap between two stored sends.
	if o.env.Writes(feature.Histories) || (o.state.Base.GetRecoveredIndex() > 0 && !o.hasStream(id)) {
		return history.Skip(newest, o.era)
	}
	return newest
}

// forgetNumbers examines some of the oldest numbers, if all together take too much memory. It forgets those that numbersOf
// would find again.
func (o *Outbox) forgetNumbers(count int) {
	limit := o.env.PerGroup(o.env.Cfg.Limits.SendBytes/numbersShare) / numbersBytes
	for ; count > 0 && len(o.numbered) > limit; count-- {
		id := o.numbered[0]
		o.numbered = o.numbered[1:]
		n := o.numbers[id]
		// Undelivered sends need firstOwn. A stream that leads the clock would skip numbers again each time that it returns.
		if o.stream(id) != nil || n.newest != o.storedNumber(id) || (n.firstOwn != 0 && n.newest != o.startOfEra(id, n.newest)) {
			o.numbered = append(o.numbered, id)
			continue
		}
		o.env.Reached("a master forgot the numbers of a stream")
		delete(o.numbers, id)
		o.usage.Add(&o.env.Sends, -numbersBytes)
	}
}

// hasStream reports whether a stream may have stored sends.
func (o *Outbox) hasStream(id streamID) bool {
	o.findStreams(id.from)
	return o.stream(id) != nil
}

// numberReused reports whether the receiver has dropped a send because another history had used its number. A number
// expires only after a master of this partition has seen its delivery, and no earlier master knew this send.
func (o *Outbox) numberReused(st *stream, s *outgoingSend, reply *messages.Reply) bool {
	if reply.GetCode() != messages.Code_CODE_SESSION_EXPIRED || s.discard {
		return false
	}
	first := o.numbers[st.id].firstOwn
	return first != 0 && s.send.GetSequence() >= first
}

func numberReusedReply() *messages.Reply {
	return &messages.Reply{
		Code: messages.Code_CODE_FAILED,
		Message: "the receiver knows the send's number from entries that the sender has lost, so the send cannot run; " +
			"discard it and repeat its command, then check the clocks, finalize the upgrade and restart the sender's master",
	}
}
