package committed

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// streamID identifies the sends from one partition to another.
type streamID struct{ from, to uint64 }

// sendStream is the sequence of sends from one partition to another.
type sendStream struct {
	sends []*sendRecord
	// numbers are those of sends. newest may belong to a send that only a backup's original cluster knew.
	numbers []uint64
	newest  uint64
	// delivered counts the sends whose delivery the sender's log confirms.
	delivered int
	// queues hold the undelivered sends of each pair of actors.
	queues map[[2]actors.ActorID][]*sendRecord
	open   int
}

func (st *sendStream) add(s *sendRecord) {
	st.sends = append(st.sends, s)
	st.numbers = append(st.numbers, s.send.GetSequence())
	st.newest = max(st.newest, s.send.GetSequence())
}

// find returns the index of a number in sends. st may be nil.
func (st *sendStream) find(number uint64) (int, bool) {
	if st == nil {
		return 0, false
	}
	return slices.BinarySearch(st.numbers, number)
}

// sendRecord is one committed send.
type sendRecord struct {
	by    *Turn
	send  *messages.Send
	taken *Turn
	// removed is set if its row went before those of earlier sends.
	removed bool
}

// Place describes where a turn is in the log.
func (r *Turn) Place() string {
	return fmt.Sprintf("turn %d (%s of %s) of entry %d, term %d, partition %d",
		r.number, cmp.Or(r.Message.GetPrepared().GetTurn(), r.Message).GetMethod(), r.Actor, r.Index, r.Term, r.Partition)
}

// sent records a committed send. The numbers of a stream have no gaps within an era.
func (l *Log) sent(r *Turn, s *messages.Send) {
	id := streamID{r.Partition, s.GetPartition()}
	st := l.streams[id]
	if st == nil {
		st = &sendStream{queues: map[[2]actors.ActorID][]*sendRecord{}}
		l.streams[id] = st
	}
	if !history.Follows(st.newest, s.GetSequence()) {
		l.World.Violate("sends are numbered without gaps", "%s makes number %d to partition %d; it has to be %d",
			r.Place(), s.GetSequence(), s.GetPartition(), st.newest+1)
		return
	}
	l.sends++
	rec := &sendRecord{by: r, send: s}
	st.add(rec)
	pair := rec.pair()
	st.queues[pair] = append(st.queues[pair], rec)
	st.open++
}

// pair returns sender and receiver.
func (s *sendRecord) pair() [2]actors.ActorID {
	return [2]actors.ActorID{s.by.Actor, {Kind: s.send.GetKind(), Key: s.send.GetKey()}}
}

// firstInLane returns the oldest undelivered send that an undelivered one must follow, or that one itself.
func (st *sendStream) firstInLane(s *sendRecord) *sendRecord {
	lane := func(q *sendRecord) bool {
		return protocol.IsOfDepartures(q.send.GetMethod(), q.send.GetCorrelationId())
	}
	queue := st.queues[s.pair()]
	return queue[slices.IndexFunc(queue, func(q *sendRecord) bool { return lane(q) == lane(s) })]
}

// delivery checks that a send takes effect once, after it was committed, at its receiver,
// and in order for its pair of actors. A rejection must be answered as the sender
// requested.
func (l *Log) delivery(r *Turn, d *messages.Delivery) {
	if r.preparedRow().GetCommitted() {
		return // a restore into other partitions has dropped the send
	}
	st := l.streams[streamID{d.GetSource(), r.Partition}]
	i, found := st.find(d.GetSequence())
	if !found {
		l.World.Violate("nothing is delivered that was not sent",
			"%s takes send %d of partition %d, which is not committed", r.Place(), d.GetSequence(), d.GetSource())
		return
	}
	s := st.sends[i]
	pair := s.pair()
	method := s.send.GetMethod()
	if pair[0].Kind == protocol.TopicKind || protocol.IsNotice(s.send) || protocol.IsDeparture(s.send) {
		method = cmp.Or(r.Method, method) // the receiver may have replaced the command
	}
	if r.Actor != pair[1] || d.GetFromKind() != pair[0].Kind ||
		d.GetFromKey() != pair[0].Key || (r.Method != "" && r.Method != method) {
		l.World.Violate("sends arrive at their receiver", "%s takes %s of %s, sent by %s", r.Place(), s.send.GetMethod(), pair[1], pair[0])
	}
	if s.taken != nil {
		l.World.Violate("a send takes effect once", "send %d of partition %d: %s, and before %s",
			d.GetSequence(), d.GetSource(), r.Place(), s.taken.Place())
		return
	}
	s.taken, r.Origin = r, s.by
	st.open--
	queue := st.queues[pair]
	if first := st.firstInLane(s); first != s {
		l.World.Violate("sends keep their order", "%s takes send %d of partition %d; send %d of %s comes first",
			r.Place(), d.GetSequence(), d.GetSource(), first.send.GetSequence(), pair[0])
	}
	st.queues[pair] = slices.DeleteFunc(queue, func(q *sendRecord) bool { return q == s })
	r.Method = method
	r.payload = s.send.GetPayload()
	r.known, r.request = true, s.send
	if d.GetGiveUp() != "" {
		r.Method = ""
		l.World.Reached(ProbeGaveUp)
	}
	l.compensation(r, s)
	l.reply(r, s)
	l.internal(r)
	if l.World.MasterSince(s.by.Partition, s.by.At) {
		l.World.Reached(ProbeDeliveredLater)
		if r.Message.GetRejection() != nil && s.send.GetIfRejected() != nil {
			l.World.Reached(ProbeCompensatedLater)
		}
	}
}

// compensation checks that the sender of a rejected message gets the reply that it
// requested for this case.
func (l *Log) compensation(r *Turn, s *sendRecord) {
	want := s.send.GetIfRejected()
	if r.Message.GetRejection() == nil {
		return
	}
	if want == nil {
		if n := len(r.Message.GetSends()); n > 0 {
			l.World.Violate("a rejection has no effects", "%s sends %d messages", r.Place(), n)
		}
		return
	}
	from := s.by.Actor
	sends := r.Message.GetSends()
	if len(sends) != 1 || sends[0].GetKind() != from.Kind || sends[0].GetKey() != from.Key || sends[0].GetMethod() != want.GetMethod() ||
		string(sends[0].GetPayload()) != string(want.GetPayload()) {
		l.World.Violate("a rejected send is compensated",
			"%s rejects a send of %s, which is to get %s, and sends %v", r.Place(), from, want.GetMethod(), sends)
	} else if why := r.Message.GetRejection(); !proto.Equal(sends[0].GetRejection(), why) {
		l.World.Violate("the sender learns why its send was rejected",
			"%s rejects with {%v}, and sends {%v}", r.Place(), why, sends[0].GetRejection())
	}
}

// LosesRejection reports whether the turn rejects a send whose sender never learns of it.
func (r *Turn) LosesRejection() bool {
	t := r.Message
	return r.request != nil && t.GetRejection() != nil && r.request.GetIfRejected() == nil && t.GetCause().GetAtomic() == nil
}

// reply checks that the sender of what took effect is sent the reply, if it asked for it.
func (l *Log) reply(r *Turn, s *sendRecord) {
	to := s.send.GetReplyTo()
	if to == "" || r.Message.GetRejection() != nil {
		return
	}
	from := s.by.Actor
	sends := r.Message.GetSends()
	if n := len(sends); n == 0 || sends[n-1].GetKind() != from.Kind || sends[n-1].GetKey() != from.Key || sends[n-1].GetMethod() != to ||
		sends[n-1].GetCorrelationId() != s.send.GetCorrelationId() {
		l.World.Violate("the reply to a send reaches its sender",
			"%s handles a send of %s, whose %s gets the reply, and sends %v", r.Place(), from, to, sends)
	}
}

// cause is the cause of the turn, with the correlation ID of the send, which the log does not
// repeat.
func (r *Turn) cause() *messages.Cause {
	id := r.request.GetCorrelationId()
	if id == "" || r.Message.GetCause().GetDelivery() == nil {
		return r.Message.GetCause()
	}
	c := proto.CloneOf(r.Message.GetCause())
	c.GetDelivery().CorrelationId = id
	return c
}

// handled is the turn as its handler left it: the engine moves a reply that the sender requested
// into a send after those of the handler.
func (r *Turn) handled() *messages.Turn {
	n := len(r.Message.GetSends())
	moved := r.request.GetReplyTo() != "" && r.Message.GetRejection() == nil && n > 0
	if !moved && !r.hidesReply() {
		return r.Message
	}
	t := proto.CloneOf(r.Message)
	if moved {
		t.Reply = t.GetSends()[n-1].GetPayload()
		t.Sends = t.GetSends()[:n-1]
	}
	if r.hidesReply() {
		t.Reply = nil
	}
	return t
}

// markDelivered checks that the sender's log forgets only delivered sends.
func (l *Log) markDelivered(e *Entry, d *messages.Delivered) {
	st := l.streams[streamID{e.Partition, d.GetPartition()}]
	if d.OnlySender != nil {
		l.markRemoved(e, st, d)
		return
	}
	last, found := st.find(d.GetSequence())
	if !found {
		l.World.Violate("only what was sent is delivered", "entry %d of partition %d marks send %d to partition %d as delivered",
			e.Index, e.Partition, d.GetSequence(), d.GetPartition())
		return
	}
	for i := st.delivered; i <= last; i++ {
		if st.sends[i].taken == nil {
			l.World.Violate("no send is lost", "entry %d of partition %d marks send %d to partition %d as delivered, but it is not",
				e.Index, e.Partition, st.numbers[i], d.GetPartition())
		}
	}
	st.delivered = max(st.delivered, last+1)
}

// markRemoved is markDelivered for the sends of an erased actor.
func (l *Log) markRemoved(e *Entry, st *sendStream, d *messages.Delivered) {
	for n := d.GetFrom(); n <= d.GetSequence(); n++ {
		switch i, found := st.find(n); {
		case found && i < st.delivered: // the same entry has reported it in order
		case found && st.sends[i].taken != nil:
			st.sends[i].removed = true
		default:
			l.World.Violate("no send is lost", "entry %d of partition %d removes send %d to partition %d, which is not delivered",
				e.Index, e.Partition, n, d.GetPartition())
		}
	}
}

// handlesRejection reports whether all undelivered sends of a command between two actors have IfRejected.
func (l *Log) handlesRejection(from, to actors.ActorID, method string) bool {
	for _, st := range l.streams {
		for _, s := range st.queues[[2]actors.ActorID{from, to}] {
			if s.send.GetMethod() == method && s.send.GetIfRejected() == nil {
				return false
			}
		}
	}
	return true
}

// openSends describes an undelivered send; "" if there is none.
func (l *Log) openSends() string {
	for _, id := range sortedStreams(l.streams) {
		st := l.streams[id]
		if st.open == 0 {
			continue
		}
		for _, s := range st.sends {
			if s.taken == nil && !l.stranded(st.firstInLane(s).work()) { // later sends wait behind a stranded one
				return fmt.Sprintf("send %d of partition %d to %d, %s for %s, is not delivered",
					s.send.GetSequence(), id.from, id.to, s.send.GetMethod(), s.pair()[1])
			}
		}
	}
	return ""
}

func sortedStreams[V any](m map[streamID]V) []streamID {
	return slices.SortedFunc(maps.Keys(m), func(a, b streamID) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })
}

// undelivered visits the rows that a partition must have in its outbox.
func (l *Log) undelivered(partition uint64, visit func(to uint64, s *messages.Send)) {
	for _, id := range sortedStreams(l.streams) {
		if id.from != partition {
			continue
		}
		st := l.streams[id]
		for _, s := range st.sends[st.delivered:] {
			if s.removed {
				continue
			}
			row := proto.CloneOf(s.send)
			row.FromKind, row.FromKey = s.by.Actor.Kind, s.by.Actor.Key
			visit(id.to, row)
		}
	}
}
