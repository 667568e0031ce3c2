package outbox

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/messages"
)

// These estimate the memory of a stream with its maps, of a send, of its failing.Record, and of a sender in a tail,
// besides names and payloads.
const (
	streamBytes  = 1280
	sendBytes    = 640
	failureBytes = 768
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
// limit. The second half is shared equally, so that a stuck stream leaves room for the others. Each stream may keep one
// send, so that it always progresses.
func (o *Outbox) hasRoom(st *stream) bool {
	if len(st.sends) == 0 {
		return true
	}
	half, total := o.env.Cfg.Limits.SendBytes/2, o.env.Sends.Load()
	return total < o.env.Within(half) || total < 2*o.env.Within(half) && st.bytes < o.env.PerGroup(half)/len(o.streams)
}

// hasRoomForSender reports whether a tail may count the sends of another actor.
func (o *Outbox) hasRoomForSender() bool {
	return o.env.Sends.Load() < o.env.Within(o.env.Cfg.Limits.SendBytes)/4*3
}
