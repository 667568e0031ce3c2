// Package outbox delivers what the actors of a group send, from the commit of the sending turn until the
// receiving partition has it.
//
// # Guarantees
//
// A committed send takes effect once, and sends between the same two actors take effect in order. A slow or
// full receiver delays only its own sends.
//
// The sends from one partition to another are a stream, numbered in the order of the log. The numbers of one
// master are consecutive, and the next master starts with a gap; see package history. The receiver treats the
// stream as a session, so it recognizes a repeated delivery. Several sends are in flight at a time; the type
// [Outbox] explains how they stay in order.
//
// # Order
//
//  1. [Outbox.Number] numbers the sends of a turn, which become part of its entry.
//  2. [Outbox.Committed] queues them once that entry is committed.
//  3. [Outbox.Pump] submits them as calls when the node's throttle allows, and an [Attempt] brings each reply back.
//  4. [Outbox.ReportDelivered] adds the progress to a later entry, which deletes their rows.
//
// Within a group, [Outbox.StartLocal] makes the first attempt before step 2.
//
// An Outbox lasts as long as its master's speculation. The next Outbox finds the rows (load.go), and delivers again
// whatever step 4 has not logged.
//
// # Cost
//
// A start, a tick and a delivery cost the same with any number of waiting sends (load.go, ticks.go). Sends beyond the
// node's memory wait in their rows (tail.go), and stuck streams neither stop nor slow the others (loans.go, credit.go).
package outbox

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// Outbox holds the undelivered sends of one master.
//
// A send must take effect once and in order, although masters on both sides may fail, and calls may be lost,
// repeated and reordered. Delivering one send at a time would guarantee that, but a stream would then carry
// only one send per commit of the receiver. Delivering many and letting the receiver take them strictly by
// number would be faster, but one slow or failing actor would block the sends to all other actors of its
// partition. So the two guarantees use separate mechanisms.
//
// Once: the stream is a session at the receiving partition, and a send's sequence number is its request
// number. The numbers are in the sender's log, so every later master repeats a send under the same number. The
// low-water mark is stream.done+1. These sessions never expire, because a send may wait for any length of
// time.
//
// In order: a delivery names its predecessor, which is the previous send between the same two actors, unless
// the predecessor is known to be delivered. The receiver admits the send only if the predecessor is below the
// low-water mark, has an answer, or is already queued at the actor. Otherwise it answers CODE_TOO_EARLY, and
// the outbox holds the send back until the predecessor is delivered. If a queued predecessor fails, the
// receiver returns the sends behind it in the same way. So the sends between two actors can share one entry of
// the receiver, and other pairs of actors overtake them freely.
//
// The receiver keeps an answer for each delivered send above the low-water mark. To bound these answers,
// deliveries run at most a window ahead of the oldest undelivered send. A limited number of the runtime's own sends go further.
//
// For each stream st, whose own invariants are at its type:
//
//	st.done + len(st.sends) <= numbers[st.id].newest   the difference is the uncommitted sends, the tail and the gaps
//	count == sum of st.undelivered >= sum of waiting
//	st.done > st.reported implies unreported.has(st)
type Outbox struct {
	env     *shared.Env
	state   *apply.State
	failing *failing.List
	closed  bool
	topics  Topics

	// partitions has the streams of each sending partition, by its offset.
	partitions []partition
	// numbers has the streams with recent sends, and numbered lists them, oldest first. The applied row has the others.
	numbers  map[streamID]numbers
	numbered []streamID
	// era is the time at which this outbox gave its first number.
	era int64
	// streamCount counts the streams, and count their undelivered sends.
	streamCount, count int
	// last maps each pair of actors to its newest undelivered send in memory.
	last map[pair]*outgoingSend
	// waiting counts the undelivered sends of each actor; see tail.senders for the exception.
	waiting map[actors.ActorID]int
	stalled stalledSends

	// search is nil once all stored streams are known. uncounted has the streams with an inheritance. loadIsDue is set until
	// the tick's part of that work is done.
	search    *search
	uncounted streamQueue
	loadIsDue bool

	// ready has the streams that may have something to deliver, and throttled those that wait for the quota.
	ready, throttled streamQueue
	quota            *shared.Quota
	// wakeups has the streams that have asked for a tick. level is the feature level as of the newest tick.
	wakeups shared.Agenda[*stream]
	level   uint32
	// unthrottled counts the sends of clients' calls that Pump has not seen yet. They need no slot: they are part of
	// their calls, and would pile up if they had to yield to further calls.
	unthrottled int
	// attempts numbers the attempts, and inFlightTo counts those in flight to each receiver.
	attempts   uint64
	inFlightTo map[destination]int
	// pausedReceivers maps a busy receiver to the tick until which it gets nothing.
	pausedReceivers map[destination]uint64
	// unknown are the commands that were logged as unsupported by their receivers' nodes.
	unknown map[string]bool
	// local has the uncommitted local sends in the order of the log. StartLocal has tried the first localTried.
	local      []localSend
	localTried int

	// unreported has the streams whose newest delivery is not in an entry yet. The oldest news is from the tick since.
	unreported streamQueue
	since      uint64
	// removals are the reports of erased actors' sends for the next entry. removed has the sends of earlier masters' reports,
	// whose rows may still exist.
	removals []*messages.Delivered
	removed  map[sendID]bool

	memory
}

// partition has the streams from one partition whose deliveries are not all logged, by receiving partition.
type partition struct {
	streams     map[uint64]*stream
	undelivered int
}

// New returns an empty outbox.
func New(env *shared.Env, state *apply.State, failures *failing.List) *Outbox {
	o := &Outbox{
		env: env, state: state, failing: failures, topics: newTopics(env, failures), quota: env.NewQuota(),
		partitions: make([]partition, state.Count()), numbers: map[streamID]numbers{},
		last: map[pair]*outgoingSend{}, waiting: map[actors.ActorID]int{}, removed: map[sendID]bool{},
		inFlightTo: map[destination]int{}, pausedReceivers: map[destination]uint64{},
	}
	o.ready.id, o.throttled.id, o.unreported.id = inReady, inThrottled, inUnreported
	o.uncounted.id, o.unwritten.id = inUncounted, inUnwritten
	o.loanQueue.id, o.roomQueue.id = inLoanQueue, inRoomQueue
	return o
}

// Close makes the outbox ignore the replies to its attempts in flight, and returns its part of the node's memory.
func (o *Outbox) Close() {
	o.closed = true
	o.release(o.env)
	o.topics.close()
}

// stream returns a stream, or nil if the outbox knows of no sends in it.
func (o *Outbox) stream(id streamID) *stream { return o.partitions[id.from].streams[id.to] }

// allStreams yields the streams in no particular order.
func (o *Outbox) allStreams(yield func(*stream) bool) {
	for _, p := range o.partitions {
		for _, st := range p.streams {
			if !yield(st) {
				return
			}
		}
	}
}

// openStream returns a stream. If that is new, its sends before the number first are delivered.
func (o *Outbox) openStream(id streamID, first uint64) *stream {
	p := &o.partitions[id.from]
	st := p.streams[id.to]
	if st == nil {
		if p.streams == nil {
			p.streams = map[uint64]*stream{}
		}
		st = &stream{id: id, done: first - 1, reported: first - 1}
		p.streams[id.to] = st
		o.streamCount++
		o.charge(st, streamBytes)
	}
	return st
}

// removeIfDone forgets a stream whose deliveries are all logged.
func (o *Outbox) removeIfDone(st *stream) {
	if st.empty() && st.done == st.reported {
		o.charge(st, -st.bytes)
		delete(o.partitions[st.id.from].streams, st.id.to)
		o.streamCount--
	}
}

// Committed queues the sends of a turn whose entry was just committed.
func (o *Outbox) Committed(t *messages.Turn, index uint64) {
	for _, s := range t.GetSends() {
		st := o.add(t, s, index)
		if a := o.takeLocal(s); a != nil {
			o.adopt(st, a)
		} else if t.GetCause() == nil {
			o.unthrottled++
		}
	}
}

// add queues a send of a committed turn, behind those of earlier masters.
func (o *Outbox) add(t *messages.Turn, s *messages.Send, index uint64) *stream {
	id := streamID{t.GetOffset(), s.GetPartition()}
	o.claim(id)
	st := o.openStream(id, s.GetSequence())
	o.append(st, apply.SendOf(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}, s), index)
	return st
}

// inStore replaces the index of a send's entry if the store has its row.
const inStore = 0

// append puts a send at the end of a stream. index is that of its entry, or inStore.
func (o *Outbox) append(st *stream, s *messages.Send, index uint64) {
	o.ready.push(st)
	o.countUndelivered(st, 1)
	if st.tail == nil && o.mayKeep(st) { // a send must not overtake the tail
		o.keep(st, s, index)
	} else {
		o.addToTail(st, s, index)
	}
}

func (o *Outbox) countUndelivered(st *stream, n int) {
	o.partitions[st.id.from].undelivered += n
	o.count += n
}

// keep appends a send to those of its stream that are in memory.
func (o *Outbox) keep(st *stream, s *messages.Send, index uint64) *outgoingSend {
	out := &outgoingSend{send: s, index: index, bytes: payloadBytes(s), compensated: s.GetIfRejected() != nil, queued: o.env.Tick}
	out.class = guard.OfSend(s.GetKind(), s.GetMethod(), s.GetCorrelationId())
	out.followsSender = erasesFromTopics(s)
	out.weight = weightOf(s)
	if st.credit > 0 && !o.hasRoom(st) {
		o.setCreditBytes(st, out, out.weight)
	}
	o.exemptFromWindow(st, out)
	p := out.pair()
	out.after = o.last[p]
	o.last[p] = out
	if len(st.sends) == 0 {
		o.loaded++
	}
	st.sends = append(st.sends, out)
	st.hasMessages = st.hasMessages || out.isMessage()
	o.waiting[p.from]++
	o.charge(st, out.weight)
	switch {
	case out.bytes <= smallPayload:
	case index == inStore:
		out.dropPayloads()
	default:
		o.unstored = append(o.unstored, out)
	}
	return out
}

// Topics returns what the outbox has to tell topics.
func (o *Outbox) Topics() *Topics { return &o.topics }

// Waiting is the number of an actor's undelivered sends.
func (o *Outbox) Waiting(id actors.ActorID) int { return o.waiting[id] }

// EachStored visits the committed sends of a partition whose rows remain after the entries that ReportDelivered has
// completed, in no particular order. Call NewestInTails first: it finds all streams, and covers the sends that are not in memory.
func (o *Outbox) EachStored(offset uint32, visit func(*messages.Send)) {
	for _, st := range o.partitions[offset].streams {
		for _, s := range st.sends {
			visit(s.send)
		}
	}
}

// Idle reports whether every send is delivered, and every delivery is logged.
func (o *Outbox) Idle() bool {
	return o.streamCount == 0 && o.search == nil && !o.Unreported() && o.topics.idle()
}

// Count is the number of undelivered sends. It rises for a while after a failover, as long as inherited sends are counted.
func (o *Outbox) Count() int { return o.count }

// congestedFrom is the number of undelivered sends from which an outbox may be congested. It fills the throttle's largest window.
const congestedFrom = 4096

// Congested reports whether many sends wait, and the node's throttle delays some of them.
func (o *Outbox) Congested() bool { return o.count > congestedFrom && o.throttled.len() > 0 }

// CongestedBy is Congested for the sends of one actor.
func (o *Outbox) CongestedBy(id actors.ActorID) bool {
	return o.waiting[id] > congestedFrom && o.Congested()
}

// markDelivered records that a send took effect.
func (o *Outbox) markDelivered(st *stream, s *outgoingSend) {
	if s.delivered {
		return
	}
	s.delivered, s.after = true, nil
	o.countUndelivered(st, -1)
	o.unlist(s)
}

// unlist removes a send from the maps of its actors.
func (o *Outbox) unlist(s *outgoingSend) {
	p := s.pair()
	if o.last[p] == s {
		delete(o.last, p)
	}
	o.waiting[p.from]--
	if o.waiting[p.from] <= 0 {
		delete(o.waiting, p.from)
	}
}

// noteReport precedes each addition to what the next entry must report.
func (o *Outbox) noteReport() {
	if !o.Unreported() {
		o.since = o.env.Tick
	}
}

// noteDelivered records that the next entry must report the progress of a stream.
func (o *Outbox) noteDelivered(st *stream) {
	o.noteReport()
	o.unreported.push(st)
}

// ReportDelivered adds the progress of the streams to an entry.
func (o *Outbox) ReportDelivered(e *messages.Entry) {
	o.unreported.drain(func(st *stream) {
		if st.done > st.reported {
			e.Delivered = append(append(e.Delivered, st.beforeGap...), st.unreported())
			st.reported, st.beforeGap = st.done, nil
			o.removeIfDone(st)
		}
	})
	e.Delivered = append(e.Delivered, o.removals...)
	o.removals = nil
}

// Unreported reports whether ReportDelivered may have anything to add.
func (o *Outbox) Unreported() bool { return o.unreported.len()+len(o.removals) > 0 }

// Overdue reports whether deliveries have waited so long to be logged that they need an
// entry of their own.
func (o *Outbox) Overdue() bool {
	return o.Unreported() && o.env.Tick-o.since >= o.env.Cfg.Limits.TellTicks
}
