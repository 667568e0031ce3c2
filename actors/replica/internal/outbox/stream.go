package outbox

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/messages"
)

// streamID identifies a stream by the offset of the sending partition and the number of the receiving partition.
type streamID struct {
	from uint32
	to   uint64
}

// stream holds the committed sends from one partition to another, from the oldest undelivered send on.
//
//	reported <= done
//	sends[i].send.Sequence >= done + 1 + i   greater after a gap between two masters
//	!sends[0].delivered
//	inFlight <= Limits.SendWindow, and at most paceFactor * Limits.SendsToOne go to one actor, besides localAhead local attempts
//	len(sends) <= 1   if borrows
//	i < window()   when an attempt of sends[i] starts, unless it is in exempt
type stream struct {
	id    streamID
	sends []*outgoingSend
	// exempt has those of them that may be beyond the window, and need not wait for it.
	exempt []*outgoingSend
	// tail has the later sends, for which there was no memory; nil if there are none.
	tail *tail
	// bytes is the stream's part of Outbox.usage.
	bytes int
	// done is the number up to which all sends are delivered. reported is the value of done in the newest entry.
	done, reported uint64
	// beforeGap has the unreported deliveries before a gap in the numbers. reported is then the end of that gap.
	beforeGap []*messages.Delivered
	// inFlight counts the attempts without an answer. rejected is the size of the rejections that the receiver
	// keeps until done passes them.
	inFlight, rejected int
	// paused is the tick until which nothing is sent: the route to the partition is overloaded, or a borrowed attempt has failed.
	paused uint64
	// lastTried is the number of the send that was tried last. The next pump starts after it, so that no send starves.
	lastTried uint64
	// hasMessages is set once the stream has had a topic's message. checkedAt is the tick of the last search for failing
	// ones that are in the way.
	hasMessages bool
	checkedAt   uint64
	// credit is the number of sends up to which the stream may use the reserve, and creditBytes what it uses; see credit.go.
	credit, creditBytes int
	pace                pace
	// discards maps two actors to the number up to which an operator has discarded their sends, if they fail.
	discards map[pair]uint64
	// wakeAt is the tick at which the stream becomes ready, or 0.
	wakeAt uint64
	// queues has the queues that the stream is in. borrows is set while it has a loan.
	queues  queueID
	borrows bool
}

// destination is an actor that gets sends from the partition at an offset.
type destination struct {
	from  uint32
	actor actors.ActorID
	// overtakes selects the lane of guard.BusyReceiver.
	overtakes bool
}

func (st *stream) destinationOf(s *outgoingSend) destination {
	return destination{st.id.from, s.pair().to, guard.BusyReceiver.OvertakenBy(s.class)}
}

// pair is the sender and the receiver of a send.
type pair struct {
	from, to actors.ActorID
	// overtakes selects the lane of guard.SendOrder.
	overtakes bool
}

// outgoingSend is one send on its way.
type outgoingSend struct {
	// send has only its actors, method and numbers if onDisk is set; see Outbox.whole. bytes is the size of
	// its payloads, and compensated is set if it has IfRejected.
	send        *messages.Send
	bytes       int
	onDisk      bool
	compensated bool
	class       guard.Class
	// index is that of the send's entry, or inStore.
	index uint64

	after *outgoingSend // the previous send between the same actors
	// followsSender is set while the send may have to wait for earlier ones of its sender, such as awaited.
	followsSender bool
	awaited       *outgoingSend
	// queued is the tick at which this master queued the send, and triedAt that of its first attempt or last recall.
	queued    uint64
	triedAt   uint64
	attempts  uint32
	inFlight  bool
	delivered bool
	// startedAs is the number of the send's newest attempt in Outbox.attempts. refusedAt is the value of that counter when the
	// send was last refused or failed ahead of its predecessor, or 0.
	startedAs, refusedAt uint64
	// failure is nil until an attempt fails. discard is set if the attempt in flight discards the
	// send.
	failure *failing.Record
	discard bool
	// earlierFailures counts the failures before the send last returned to its tail.
	earlierFailures int
	// unknown is set if the receiver's node lacks the kind or the method.
	unknown bool
	// blocks is set once a topic's failing message is in the way, and takenBack once it has failed again; see take_back.go.
	blocks, takenBack bool
	// backsOff is set if its subscriber then backs off. pausedUntil is the tick at which the pause after its failure ends.
	backsOff    bool
	pausedUntil uint64
	// followsBackoff is set if the send repeats a message after such a pause.
	followsBackoff bool
	// recalled is set once a slow subscriber's message is in the way, and recalling during Outbox.interrupt.
	recalled, recalling bool
	// rejected is the send's share of stream.rejected.
	rejected int
	retryAt  uint64
	// weight is the send's share of stream.bytes, and creditBytes that of stream.creditBytes.
	weight, creditBytes int
}

func (s *outgoingSend) pair() pair {
	return pair{
		from:      actors.ActorID{Kind: s.send.GetFromKind(), Key: s.send.GetFromKey()},
		to:        actors.ActorID{Kind: s.send.GetKind(), Key: s.send.GetKey()},
		overtakes: guard.SendOrder.OvertakenBy(s.class),
	}
}

// hasPredecessor reports whether the previous send between the same actors is undelivered.
func (s *outgoingSend) hasPredecessor() bool { return s.after != nil && !s.after.delivered }

// hasFailed reports whether an attempt has failed. A discard also gives records to the sends behind a failing one.
func (s *outgoingSend) hasFailed() bool { return s.failure.Reason() != "" }

// waitsForPredecessor reports whether the receiver would probably refuse a send, because the previous one is not ahead of it.
// After a refusal, a send follows the next attempt of its predecessor. If it waited for that delivery instead, each refused send
// would take a commit of its own.
func (s *outgoingSend) waitsForPredecessor() bool {
	if !s.hasPredecessor() {
		return false
	}
	p := s.after
	// A topic may be about to take the predecessor back.
	refused := s.refusedAt >= p.startedAs || (s.refusedAt != 0 && s.ofTopic())
	// The send after a discarded one is likely to fail too.
	likelyFails := p.hasFailed() || (p.after != nil && p.after.discard)
	return !p.inFlight || refused || likelyFails
}

func (st *stream) empty() bool { return len(st.sends) == 0 && st.tail == nil }

// trim forgets the delivered sends at the head.
func (o *Outbox) trim(st *stream) {
	for len(st.sends) > 0 && st.sends[0].delivered {
		st.advance(st.sends[0].send.GetSequence())
		o.earnCredit(st)
		st.pace.add(o.env.Tick)
		o.free(st, st.sends[0])
		if len(st.exempt) > 0 && st.exempt[0] == st.sends[0] {
			st.exempt[0], st.exempt = nil, st.exempt[1:]
		}
		st.sends[0] = nil
		o.setSends(st, st.sends[1:])
	}
}

// free returns the memory of a send that leaves stream.sends.
func (o *Outbox) free(st *stream, s *outgoingSend) {
	st.rejected -= s.rejected
	o.charge(st, -s.weight)
	o.setCreditBytes(st, s, 0)
}

// setSends shortens the sends that a stream has in memory.
func (o *Outbox) setSends(st *stream, sends []*outgoingSend) {
	st.sends = sends
	if len(sends) == 0 {
		st.sends = nil
		o.loaded--
	}
}

// advance moves done to the next send.
func (st *stream) advance(sequence uint64) {
	// A report names a range of rows, so it must not span the numbers that no send has.
	if sequence > st.done+1 {
		if st.done > st.reported {
			st.beforeGap = append(st.beforeGap, st.unreported())
		}
		st.reported = sequence - 1
	}
	st.done = sequence
}

// unreported returns the deliveries after reported, whose numbers are consecutive.
func (st *stream) unreported() *messages.Delivered {
	return &messages.Delivered{Offset: st.id.from, Partition: st.id.to, From: st.reported + 1, Sequence: st.done}
}
