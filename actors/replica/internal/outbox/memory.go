package outbox

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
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

// memory is what an outbox knows about its use of Limits.SendBytes.
type memory struct {
	// These are the outbox's parts of the node's totals. usage includes the next two.
	usage, senderUsage, creditUsage, creditStreams shared.Usage
	// loaded counts the streams with sends in memory, and loans those that have borrowed it.
	loaded, loans int
	// loanQueue has the streams that wait for the memory of their first send, and roomQueue those that wait for further memory.
	loanQueue, roomQueue streamQueue
	// unstored lists the large sends whose rows are not written, and unwritten the streams whose tails have such sends of any size.
	unstored  []*outgoingSend
	unwritten streamQueue
	// reread is the size of the payloads in flight that were read from rows.
	reread int
}

// release returns all memory to the node.
func (m *memory) release(env *shared.Env) {
	m.usage.Set(&env.Sends, 0)
	m.senderUsage.Set(&env.Senders, 0)
	m.creditUsage.Set(&env.SendsOnCredit, 0)
	m.creditStreams.Set(&env.StreamsOnCredit, 0)
}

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

// chargeSenders changes the memory of the counts in tails. It is no part of a stream's share: a long tail would otherwise
// keep its own stream from draining.
func (o *Outbox) chargeSenders(bytes int) {
	o.senderUsage.Add(&o.env.Senders, bytes)
	o.usage.Add(&o.env.Sends, bytes)
}

// mayKeep reports whether a stream may keep another send in memory.
func (o *Outbox) mayKeep(st *stream) bool { return o.hasRoom(st) || (!st.borrows && o.hasCredit(st)) }

// hasRoom is mayKeep without credit. Any stream may use the first half of the node's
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
	return total < o.env.Within(half) || (total < 2*o.env.Within(half) && st.bytes < o.env.PerGroup(half)/o.streamCount)
}

// hasRoomForStream reports whether another stream may keep a send in memory for as long as it waits.
func (o *Outbox) hasRoomForStream() bool {
	return o.env.Sends.Load() < o.env.Within(o.env.Cfg.Limits.SendBytes) || o.loaded-o.loans < o.spareStreams()
}

// spareShare divides Limits.SendBytes into the extra memory for spare streams, and again for loans and for credit.
const spareShare = 8

// spareStreams is how many streams may keep a send although the node's memory for sends is full. As many again may borrow.
func (o *Outbox) spareStreams() int {
	return max(o.env.PerGroup(o.env.Cfg.Limits.SendBytes/spareShare)/(sendBytes+failureBytes), 1)
}

// hasRoomForSender reports whether a tail may count the sends of another actor. These counts get a quarter of the memory at most.
func (o *Outbox) hasRoomForSender() bool {
	quarter := o.env.Within(o.env.Cfg.Limits.SendBytes) / 4
	return o.env.Sends.Load() < 3*quarter && o.env.Senders.Load() < quarter
}
