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
// An Outbox lasts as long as its master's speculation. The next Outbox loads the rows and delivers again
// whatever step 4 has not logged.
package outbox

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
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
//	st.done > st.reported implies delivered[st.id]
//	st.throttled == (st is in throttled)
//	st.awaitsLoan == (st is in loanQueue)
type Outbox struct {
	env     *shared.Env
	state   *apply.State
	failing *failing.List
	closed  bool
	// numbers has the streams with recent sends, and numbered lists them, oldest first. The applied row has the others.
	numbers  map[streamID]numbers
	numbered []streamID
	// streams holds the streams with sends whose delivery is not logged yet.
	streams map[streamID]*stream
	// era is the time at which this outbox gave its first number.
	era int64
	// last maps each pair of actors to its newest undelivered send in memory.
	last map[pair]*outgoingSend
	// inFlightTo counts the sends in flight to each receiver.
	inFlightTo map[destination]int
	// pausedReceivers maps a busy receiver to the tick until which it gets nothing.
	pausedReceivers map[destination]uint64
	// waiting counts the undelivered sends of each actor; see tail.uncounted for the exception.
	waiting map[actors.ActorID]int
	// delivered marks the streams whose newest delivery is not in an entry yet.
	delivered map[streamID]bool
	since     uint64 // tick at which the first of delivered was added
	// unknown are the commands that were logged as unsupported by their receivers' nodes.
	unknown map[string]bool
	// ready marks the streams that may have had something to deliver since the last Pump.
	ready map[streamID]bool
	// throttled are the streams that wait for the quota, in order.
	throttled []*stream
	quota     *shared.Quota
	// loaded counts the streams with sends in memory, and loans those that have borrowed it. loanQueue has the
	// streams that wait for a loan, in order.
	loaded, loans int
	loanQueue     []*stream
	// unthrottled counts the sends of clients' calls that Pump has not seen yet. They need no slot: they are part of
	// their calls, and would pile up if they had to yield to further calls.
	unthrottled int
	// local has the uncommitted local sends in the order of the log. StartLocal has tried the first localTried.
	local      []localSend
	localTried int
	// count is the number of undelivered sends.
	count int
	// unstored lists the large sends whose rows are not written. reread is the
	// size of the payloads in flight that were read from rows.
	unstored []*outgoingSend
	reread   int
	topics   Topics
	// removals are the reports of erased actors' sends for the next entry. removed has the sends of earlier masters' reports,
	// whose rows may still exist.
	removals []*messages.Delivered
	removed  map[sendID]bool
	// usage is the memory of the streams.
	usage shared.Usage
}

// New returns an empty outbox.
func New(env *shared.Env, state *apply.State, failures *failing.List) *Outbox {
	return &Outbox{
		env: env, state: state, failing: failures,
		last: map[pair]*outgoingSend{}, inFlightTo: map[destination]int{}, pausedReceivers: map[destination]uint64{},
		numbers: map[streamID]numbers{}, streams: map[streamID]*stream{}, waiting: map[actors.ActorID]int{},
		delivered: map[streamID]bool{}, ready: map[streamID]bool{}, quota: env.NewQuota(),
		removed: map[sendID]bool{}, topics: newTopics(env, failures),
	}
}

// Close makes the outbox ignore the replies to its attempts in flight, and returns its part of the node's memory.
func (o *Outbox) Close() {
	o.closed = true
	o.usage.Set(&o.env.Sends, 0)
	o.topics.close()
}

// Load reads the undelivered sends from the store.
func (o *Outbox) Load(pt *apply.Partition) error {
	o.topics.loadedAt = o.env.Tick
	from, to := rows.SendSpan(pt.Space)
	return o.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		s := &messages.Send{}
		if err := proto.Unmarshal(value, s); err != nil {
			return rows.Corrupt("send", key, err)
		}
		o.add(pt.Offset, s, inStore)
		return nil
	})
}

// Replay adds the effects of an entry that is committed and not in the rows.
func (o *Outbox) Replay(e *messages.Entry, index uint64) error {
	for _, t := range e.GetTurns() {
		if !o.state.Serves(t.GetOffset()) {
			continue
		}
		for _, s := range t.GetSends() {
			o.replayNumber(t.GetOffset(), s)
			o.addOfTurn(t, s, index)
		}
	}
	for _, d := range e.GetDelivered() {
		st := o.streams[streamID{d.GetOffset(), d.GetPartition()}]
		if st == nil || d.OnlySender != nil {
			continue // a removal says nothing about the earlier sends of other actors
		}
		if err := o.skipDelivered(st, d.GetSequence()); err != nil {
			return err
		}
		o.logged(st, d.GetSequence())
	}
	return nil
}

// skipDelivered forgets the sends of a stream up to a number.
func (o *Outbox) skipDelivered(st *stream, sequence uint64) error {
	for {
		for _, s := range st.sends {
			if s.send.GetSequence() <= sequence {
				o.markDelivered(st, s)
			}
		}
		o.trim(st)
		if st.tail == nil || len(st.sends) > 0 {
			o.settleLoan(st, 0)
			return nil
		}
		if !o.hasRoom(st) {
			o.borrow(st) // only the row says whether the next send is delivered too
		}
		if err := o.refill(st); err != nil {
			return err
		}
	}
}

// logged records that the log has the deliveries of a stream up to a number.
func (o *Outbox) logged(st *stream, sequence uint64) {
	st.reported, st.beforeGap = max(st.reported, sequence), nil
	if st.empty() {
		o.charge(st, -st.bytes)
		delete(o.streams, st.id)
	}
}

// Committed queues the sends of a turn whose entry was just committed.
func (o *Outbox) Committed(t *messages.Turn, index uint64) {
	for _, s := range t.GetSends() {
		o.addOfTurn(t, s, index)
		if a := o.takeLocal(s); a != nil {
			o.adopt(o.streams[streamID{t.GetOffset(), s.GetPartition()}], a)
		} else if t.GetCause() == nil {
			o.unthrottled++
		}
	}
}

func (o *Outbox) addOfTurn(t *messages.Turn, s *messages.Send, index uint64) {
	o.add(t.GetOffset(), apply.SendOf(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}, s), index)
}

// inStore replaces the index of a send's entry if the store has its row.
const inStore = 0

// add queues a committed send. index is that of its entry, or inStore.
func (o *Outbox) add(from uint32, s *messages.Send, index uint64) {
	id := streamID{from, s.GetPartition()}
	if o.removed[sendID{id, s.GetSequence()}] {
		return
	}
	st := o.streams[id]
	if st == nil {
		st = &stream{id: id, done: s.GetSequence() - 1, reported: s.GetSequence() - 1}
		o.streams[id] = st
		o.charge(st, streamBytes)
	}
	o.ready[st.id] = true
	st.undelivered++
	o.count++
	if st.tail == nil && o.hasRoom(st) { // a send must not overtake the tail
		o.keep(st, s, index)
	} else {
		o.addToTail(st, s, index)
	}
}

// keep appends a send to those of its stream that are in memory.
func (o *Outbox) keep(st *stream, s *messages.Send, index uint64) *outgoingSend {
	out := &outgoingSend{send: s, index: index, bytes: payloadBytes(s), compensated: s.GetIfRejected() != nil, queued: o.env.Tick}
	out.class = guard.OfSend(s.GetKind(), s.GetMethod(), s.GetCorrelationId())
	out.followsSender = erasesFromTopics(s)
	o.exemptFromWindow(st, out)
	p := out.pair()
	out.after = o.last[p]
	o.last[p] = out
	if len(st.sends) == 0 {
		o.loaded++
	}
	st.sends = append(st.sends, out)
	o.waiting[p.from]++
	out.weight = weightOf(s)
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

// EachStored visits the committed sends whose rows remain after the entries that ReportDelivered has
// completed, in no particular order. NewestInTails covers those that are not in memory.
func (o *Outbox) EachStored(visit func(*messages.Send)) {
	for _, st := range o.streams {
		for _, s := range st.sends {
			visit(s.send)
		}
	}
}

// Idle reports whether every send is delivered, and every delivery is logged.
func (o *Outbox) Idle() bool {
	for _, st := range o.streams {
		if !st.empty() {
			return false
		}
	}
	return len(o.delivered) == 0 && o.topics.idle()
}

// Count is the number of undelivered sends.
func (o *Outbox) Count() int { return o.count }

// congestedFrom is the number of undelivered sends from which an outbox may be congested. It fills the throttle's largest window.
const congestedFrom = 4096

// Congested reports whether many sends wait, and the node's throttle delays some of them.
func (o *Outbox) Congested() bool { return o.count > congestedFrom && len(o.throttled) > 0 }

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
	st.undelivered--
	o.count--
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

// noteDelivered records that the next entry must report the progress of a stream.
func (o *Outbox) noteDelivered(id streamID) {
	if len(o.delivered) == 0 {
		o.since = o.env.Tick
	}
	o.delivered[id] = true
}

// ReportDelivered adds the progress of the streams to an entry.
func (o *Outbox) ReportDelivered(e *messages.Entry) {
	for _, p := range sortedStreams(o.delivered) {
		if st := o.streams[p]; st != nil && st.done > st.reported {
			e.Delivered = append(append(e.Delivered, st.beforeGap...), st.unreported())
			o.logged(st, st.done)
		}
	}
	clear(o.delivered)
	e.Delivered = append(e.Delivered, o.removals...)
	o.removals = nil
}

// Unreported reports whether ReportDelivered has anything to add.
func (o *Outbox) Unreported() bool { return len(o.delivered) > 0 }

// Overdue reports whether deliveries have waited so long to be logged that they need an
// entry of their own.
func (o *Outbox) Overdue() bool {
	return o.Unreported() && o.env.Tick-o.since >= o.env.Cfg.Limits.TellTicks
}
