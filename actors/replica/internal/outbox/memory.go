package outbox

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/messages"
)

// These estimate the memory of a stream's numbers, of a stream with its tail, of a send, of its failing.Record, of a
// tail's map of senders, and of a sender in that map, besides names and payloads.
const (
	numbersBytes = 64
	streamBytes  = 352
	sendBytes    = 768
	failureBytes = 768
	sendersBytes = 256
	senderBytes  = 160
)

// weightOf estimates the memory of a waiting send. It includes the payload that the record of a failure would list.
func weightOf(s *messages.Send) int {
	return sendBytes + len(s.GetKey()) + len(s.GetFromKey()) + len(s.GetCorrelationId()) + len(s.GetRejection().GetMessage()) +
		min(payloadBytes(s), failing.ListedPayloadMax)
}

// charge changes the memory of a stream.
func (o *Outbox) charge(st *stream, bytes int) {
	st.bytes += bytes
	o.usage.Add(&o.env.Sends, bytes)
}

// hasRoom reports whether a stream may keep another send in memory. Any stream may use the first half of the node's
// limit. The second half is shared equally, so that a stuck stream leaves room for the others. Beyond the limit, only
// the spare streams and those with a loan keep one send each.
func (o *Outbox) hasRoom(st *stream) bool {
	if len(st.sends) == 0 {
		return st.borrows || o.hasRoomForStream()
	}
	if st.borrows {
		return false
	}
	half := o.env.Cfg.Limits.SendBytes / 2
	total := o.env.Sends.Load()
	return total < o.env.Within(half) || (total < 2*o.env.Within(half) && st.bytes < o.env.PerGroup(half)/len(o.streams))
}

// hasRoomForStream reports whether another stream may keep a send in memory for as long as it waits.
func (o *Outbox) hasRoomForStream() bool {
	return o.env.Sends.Load() < o.env.Within(o.env.Cfg.Limits.SendBytes) || o.loaded-o.loans < o.spareStreams()
}

// spareShare divides Limits.SendBytes into the extra memory for spare streams, and again for loans.
const spareShare = 8

// spareStreams is how many streams may keep a send although the node's memory for sends is full. As many again may borrow.
func (o *Outbox) spareStreams() int {
	return max(o.env.PerGroup(o.env.Cfg.Limits.SendBytes/spareShare)/(sendBytes+failureBytes), 1)
}

// hasRoomForSender reports whether a tail may count the sends of another actor.
func (o *Outbox) hasRoomForSender() bool {
	return o.env.Sends.Load() < o.env.Within(o.env.Cfg.Limits.SendBytes)/4*3
}
