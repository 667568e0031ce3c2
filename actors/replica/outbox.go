package replica

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// outbox delivers what the actors of a group send, from the commit of the sending turn
// until the receiving partition has it.
//
// The sends from one partition to another are a stream, numbered without gaps in the order of the log.
// The receiver treats the stream as a session, so that each send takes effect once, however
// often it is delivered; see streamClient. Several are in flight at a time, and a slow or
// full receiver delays only its own sends. Each send names the one before it between the
// same two actors, which keeps their order.
type outbox struct {
	m *master
	// next is the number of the newest send of each stream, speculation included. streams
	// has only those with sends whose delivery is not logged yet.
	next    map[streamID]uint64
	streams map[streamID]*stream
	// waiting counts the undelivered sends of each actor.
	waiting map[actors.ActorID]int
	// delivered are the streams whose newest delivery is not in an entry yet.
	delivered map[streamID]bool
	since     uint64 // tick at which the first of delivered was added
	// unknown are the commands that were logged as unsupported by their receivers' nodes.
	unknown map[string]bool
	// ready are the streams that may have something to send since the last pump.
	ready map[streamID]bool
}

// streamID has the offset of the sending partition and the number of the receiving one.
type streamID struct {
	from uint32
	to   uint64
}

func sortedStreams[V any](m map[streamID]V) []streamID {
	if len(m) == 0 {
		return nil
	}
	return slices.SortedFunc(maps.Keys(m), func(a, b streamID) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })
}

// stream has sends in the order of their numbers.
type stream struct {
	id    streamID
	sends []*outgoingSend
	// done is the number up to which all are delivered, reported the one that the log has.
	done, reported uint64
	undelivered    uint64
	// inFlight counts the attempts without an answer, rejected the bytes of the rejections that
	// the receiver keeps until done passes them.
	inFlight, rejected int
	// last is the newest undelivered send of each pair of actors.
	last map[pair]*outgoingSend
	// flying counts the sends in flight to each receiver.
	flying map[actors.ActorID]int
	// pausedReceivers is the tick until which a busy receiver gets nothing.
	pausedReceivers map[actors.ActorID]uint64
	// paused is the tick until which nothing is sent: the way to the partition is full.
	paused uint64
	// turn is the number of the send that was tried last. The next one goes first, so that
	// no send starves.
	turn uint64
}

type pair struct{ from, to actors.ActorID }

// outgoingSend is one send on its way.
type outgoingSend struct {
	send  *messages.Send
	after *outgoingSend // the previous send between the same actors
	// queued is the tick at which this master got it, attempts its attempts.
	queued    uint64
	attempts  uint32
	flying    bool
	delivered bool
	// waits: the receiver needs the one before it first.
	waits bool
	// failure is nil until an attempt fails. discard: the attempt in flight discards the send.
	failure *failure
	discard bool
	// unknown: the receiver's node lacks the kind or the method.
	unknown bool
	// rejected is its share of stream.rejected.
	rejected int
	retryAt  uint64
}

func (s *outgoingSend) pair() pair {
	return pair{actors.ActorID{Kind: s.send.GetFromKind(), Key: s.send.GetFromKey()}, actors.ActorID{Kind: s.send.GetKind(), Key: s.send.GetKey()}}
}

func newOutbox(m *master) outbox {
	return outbox{m: m, next: map[streamID]uint64{}, streams: map[streamID]*stream{}, waiting: map[actors.ActorID]int{}, delivered: map[streamID]bool{}, ready: map[streamID]bool{}}
}

// number assigns the sends of a turn to streams.
func (o *outbox) number(from uint32, sends []*messages.Send) {
	for _, s := range sends {
		s.Partition = o.m.r.env.Cfg.PartitionOf(s.GetKind(), s.GetKey())
		id := streamID{from, s.GetPartition()}
		o.next[id]++
		s.Sequence = o.next[id]
	}
}

// load reads the undelivered sends from the store.
func (o *outbox) load(pt *apply.Partition) error {
	for _, d := range pt.Base.GetLastSends() {
		o.next[streamID{pt.Offset, d.GetPartition()}] = d.GetSequence()
	}
	from, to := rows.SendSpan(pt.Space)
	return o.m.r.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		s := &messages.Send{}
		if err := proto.Unmarshal(value, s); err != nil {
			return rows.Corrupt("send", key, err)
		}
		o.add(pt.Offset, s)
		return nil
	})
}

// recall adds the effects of an entry that is committed and not in the rows.
func (o *outbox) recall(e *messages.Entry) {
	for _, t := range e.GetTurns() {
		if !o.m.r.rows.Serves(t.GetOffset()) {
			continue
		}
		for _, s := range t.GetSends() {
			id := streamID{t.GetOffset(), s.GetPartition()}
			o.next[id] = max(o.next[id], s.GetSequence())
			o.add(id.from, apply.SendOf(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}, s))
		}
	}
	for _, d := range e.GetDelivered() {
		st := o.streams[streamID{d.GetOffset(), d.GetPartition()}]
		if st == nil {
			continue
		}
		for _, s := range st.sends {
			if s.send.GetSequence() <= d.GetSequence() {
				o.markDelivered(st, s)
			}
		}
		st.trim()
		o.logged(st, d.GetSequence())
	}
}

// logged records that the log has the deliveries of a stream up to a number.
func (o *outbox) logged(st *stream, sequence uint64) {
	st.reported = max(st.reported, sequence)
	if len(st.sends) == 0 {
		delete(o.streams, st.id)
	}
}

// add queues a committed send.
func (o *outbox) add(from uint32, s *messages.Send) {
	id := streamID{from, s.GetPartition()}
	st := o.streams[id]
	if st == nil {
		st = &stream{
			id: id, done: s.GetSequence() - 1, reported: s.GetSequence() - 1,
			last: map[pair]*outgoingSend{}, flying: map[actors.ActorID]int{}, pausedReceivers: map[actors.ActorID]uint64{},
		}
		o.streams[id] = st
	}
	g := &outgoingSend{send: s, queued: o.m.r.env.Tick}
	p := g.pair()
	g.after = st.last[p]
	st.last[p] = g
	st.sends = append(st.sends, g)
	o.ready[st.id] = true
	o.waiting[p.from]++
	st.undelivered++
}

// full reports whether an actor has so many undelivered sends that it takes no commands of
// clients.
func (o *outbox) full(id actors.ActorID) bool {
	return o.waiting[id] >= o.m.r.env.Cfg.Limits.SendsWaiting
}

// count is the number of undelivered sends.
func (o *outbox) count() int {
	n := 0
	for _, waiting := range o.waiting {
		n += waiting
	}
	return n
}

// pump delivers the sends that are ready.
func (o *outbox) pump() {
	limits := &o.m.r.env.Cfg.Limits
	if o.m.r.env.Cfg.Submit == nil {
		return
	}
	if len(o.ready) == 0 {
		return
	}
	stirred := sortedStreams(o.ready)
	clear(o.ready)
	for _, p := range stirred {
		st := o.streams[p]
		if st == nil || st.paused > o.m.r.env.Tick {
			continue
		}
		inWindow := st.sends
		if n := st.done + st.window(limits); len(inWindow) > 0 && inWindow[len(inWindow)-1].send.GetSequence() > n {
			o.m.r.env.Reached("the window of a stream was full")
			inWindow = inWindow[:n-st.done]
		}
		first, _ := slices.BinarySearchFunc(inWindow, st.turn+1, func(s *outgoingSend, n uint64) int { return cmp.Compare(s.send.GetSequence(), n) })
		for _, part := range [][]*outgoingSend{inWindow[first:], inWindow[:first]} {
			for _, s := range part {
				if o.mayGo(st, s) {
					o.deliver(st, s)
				}
			}
		}
	}
}

const (
	// failingWindow widens the window of a stream while its oldest send fails, so that other
	// actors' sends continue until an operator acts.
	failingWindow = 16
	// rejectedMax limits the rejections that a wide window makes the receiver keep, in bytes.
	rejectedMax = 1 << 20
)

// window is how far deliveries may run ahead of the oldest undelivered send.
func (st *stream) window(l *Limits) uint64 {
	if len(st.sends) > 0 && st.sends[0].failure.reason() != "" && st.rejected < rejectedMax {
		return failingWindow * uint64(l.SendWindow)
	}
	return uint64(l.SendWindow)
}

// mayGo reports whether a send may be tried now.
func (o *outbox) mayGo(st *stream, s *outgoingSend) bool {
	if s.flying || s.delivered || s.retryAt > o.m.r.env.Tick || o.m.r.env.Fails("replica.holdSend") {
		return false
	}
	if (s.waits || s.failure != nil) && s.after != nil && !s.after.delivered {
		return false // the receiver would refuse it
	}
	to, limits := s.pair().to, &o.m.r.env.Cfg.Limits
	return st.pausedReceivers[to] <= o.m.r.env.Tick && st.flying[to] < limits.SendsToOne && st.inFlight < limits.SendWindow
}

// ticked checks all streams again: a pause may have ended.
func (o *outbox) ticked() {
	for p, st := range o.streams {
		if len(st.sends) > 0 {
			o.ready[p] = true
		}
	}
}

// deliver makes one attempt.
func (o *outbox) deliver(st *stream, s *outgoingSend) {
	m, source := o.m, o.m.r.env.Group.First()+uint64(st.id.from)
	s.flying, st.turn = true, s.send.GetSequence()
	s.attempts++
	st.inFlight++
	st.flying[s.pair().to]++
	m.r.env.At("replica.deliver")
	d := &messages.Delivery{
		Source: source, Sequence: s.send.GetSequence(), LowWater: st.done + 1,
		FromKind: s.send.GetFromKind(), FromKey: s.send.GetFromKey(), IfRejected: s.send.GetIfRejected(),
		ReplyTo: s.send.GetReplyTo(), CorrelationId: s.send.GetCorrelationId(),
	}
	if s.after != nil && !s.after.delivered {
		d.After = s.after.send.GetSequence()
	}
	if s.discard = s.failure.discarding(); s.discard {
		d.GiveUp = discarded
	} else if s.givesUp(&m.r.env.Cfg.Limits) {
		d.GiveUp = s.failure.reason()
	}
	c := &messages.Call{
		Kind: s.send.GetKind(), Key: s.send.GetKey(), Method: s.send.GetMethod(), Payload: s.send.GetPayload(),
		Request: &messages.RequestID{Client: rows.SendSession(source), Sequence: s.send.GetSequence(), LowWater: st.done + 1},
		Cause:   &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: d}},
		Trace:   s.send.GetTrace(),
	}
	if m.r.env.Planted("outbox-dropped") {
		o.markDelivered(st, s)
		o.noteDelivered(st.id)
	}
	root, self, generation := m.r.env.Cfg.System.Root, m.r.env.PID, m.generation
	m.r.env.Cfg.Submit(c, func(reply *messages.Reply) {
		root.Send(self, &sendEnded{master: m, generation: generation, stream: st, send: s, reply: reply})
	})
}

// sendEnded is the answer to one attempt.
type sendEnded struct {
	master     *master
	generation uint64
	stream     *stream
	send       *outgoingSend
	reply      *messages.Reply
}

func (r *Replica) sendEnded(e *sendEnded) {
	m := r.master
	r.env.At("replica.sendEnded")
	if m == nil || m != e.master || m.generation != e.generation {
		r.env.Reached("a delivery ended after its mastership")
		return
	}
	m.outbox.ended(e.stream, e.send, e.reply)
}

// ended handles the answer to one attempt.
func (o *outbox) ended(st *stream, s *outgoingSend, reply *messages.Reply) {
	to := s.pair().to
	s.flying = false
	st.inFlight--
	o.ready[st.id] = true
	if st.flying[to]--; st.flying[to] <= 0 {
		delete(st.flying, to)
	}
	r := o.m.r
	if fails(reply) {
		o.failed(st, s, reply)
		return
	}
	switch reply.GetCode() {
	case messages.Code_CODE_OK, messages.Code_CODE_REJECTED, messages.Code_CODE_SESSION_EXPIRED:
		// This partition itself reported an expired number as delivered.
		if r.env.Observed() {
			r.env.Observe(EventDeliver, s.send.GetSequence(), to.String(), reply.GetCode().String())
		}
		s.rejected = len(reply.GetRejection().GetMessage())
		st.rejected += s.rejected
		o.m.failing.ended(s.failure, s.discard)
		o.markDelivered(st, s)
		st.trim()
		o.noteDelivered(st.id)
	case messages.Code_CODE_TOO_EARLY:
		r.env.Reached("a send came before one that has to be first")
		s.waits = true
	case messages.Code_CODE_OVERLOADED:
		if reply.GetTerm() == 0 {
			st.paused = r.env.Tick + 2 // it did not reach the receiver's master
			break
		}
		r.env.Reached("the receiver of a send was busy")
		st.pausedReceivers[to] = r.env.Tick + r.pauseOf(reply, 2)
	default:
		s.retryAt = r.env.Tick + 4
	}
	r.env.Wake()
}

// pauseOf is how many ticks to wait after a refusal, at least so many.
func (r *Replica) pauseOf(reply *messages.Reply, least uint64) uint64 {
	return max(least, uint64(reply.GetRetryAfterMs())/uint64(r.env.Cfg.Limits.Tick/time.Millisecond))
}

// markDelivered records that a send took effect.
func (o *outbox) markDelivered(st *stream, s *outgoingSend) {
	if s.delivered {
		return
	}
	s.delivered, s.after = true, nil
	st.undelivered--
	p := s.pair()
	if st.last[p] == s {
		delete(st.last, p)
	}
	if o.waiting[p.from]--; o.waiting[p.from] <= 0 {
		delete(o.waiting, p.from)
	}
}

// trim forgets the delivered sends at the head.
func (st *stream) trim() {
	for len(st.sends) > 0 && st.sends[0].delivered {
		st.done = st.sends[0].send.GetSequence()
		st.rejected -= st.sends[0].rejected
		st.sends[0] = nil
		st.sends = st.sends[1:]
	}
}

// noteDelivered records that the next entry must report the progress of a stream.
func (o *outbox) noteDelivered(id streamID) {
	if len(o.delivered) == 0 {
		o.since = o.m.r.env.Tick
	}
	o.delivered[id] = true
}

// reportDelivered adds the progress of the streams to an entry.
func (o *outbox) reportDelivered(e *messages.Entry) {
	for _, p := range sortedStreams(o.delivered) {
		if st := o.streams[p]; st != nil && st.done > st.reported {
			e.Delivered = append(e.Delivered, &messages.Delivered{Offset: p.from, Partition: p.to, Sequence: st.done, From: st.reported + 1})
			o.logged(st, st.done)
		}
	}
	clear(o.delivered)
}

// overdue reports whether deliveries have waited so long to be logged that they need an
// entry of their own.
func (o *outbox) overdue() bool {
	return len(o.delivered) > 0 && o.m.r.env.Tick-o.since >= o.m.r.env.Cfg.Limits.TellTicks
}

// admitDelivery checks an incoming send. False means that it was answered.
func (m *master) admitDelivery(t *turn, d *messages.Delivery) bool {
	after := d.GetAfter()
	if after == 0 || m.r.env.Planted("sends-overtake") {
		return true
	}
	s := m.session(t.pt, t.req.Call.GetRequest().GetClient())
	if after < s.LowWater || s.Answers.Get(after) != nil || s.running.Get(after) != nil {
		return true
	}
	m.answer(t.req, turns.TooEarly(after))
	return false
}

// delayFrom returns the queued sends of one actor behind one that failed: they are
// delivered again, in order.
func (m *master) delayFrom(a *activation, from actors.ActorID) {
	kept := a.queue[:0]
	for _, t := range a.queue {
		if d := t.Delivery; d != nil && d.GetFromKind() == from.Kind && d.GetFromKey() == from.Key {
			m.abandon(t, turns.TooEarly(d.GetAfter()))
			continue
		}
		kept = append(kept, t)
	}
	clear(a.queue[len(kept):])
	a.queue = kept
}
