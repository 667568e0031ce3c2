package outbox

import (
	"errors"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// tail holds the end of a stream while memory is short. Its sends wait in their rows, and return to memory in order.
//
// Refusing turns instead would let one broken receiver stop all senders of a node.
type tail struct {
	// count sends have numbers from next to newest.
	count        int
	next, newest uint64
	// unwritten are the last of them, whose rows the store may not have yet. Limits.UnwrittenBytes bounds their entries.
	unwritten []unwrittenSend
	// senders is the tail's part of Outbox.waiting. uncounted is set once there was no memory to count a send.
	senders   map[actors.ActorID]int
	uncounted bool
	// The sends up to the number marked have waited since the tick markedAt, or longer.
	marked, markedAt uint64
	// kind is that of the receiver of its first send, or of an earlier one.
	kind string
	// attempts and failures are those of its first send, if a loan has returned it.
	attempts, failures uint32
}

// unwrittenSend is a send with the index of its entry.
type unwrittenSend struct {
	send  *messages.Send
	index uint64
}

func senderOf(s *messages.Send) actors.ActorID {
	return actors.ActorID{Kind: s.GetFromKind(), Key: s.GetFromKey()}
}

// addToTail appends a send to the tail of its stream.
func (o *Outbox) addToTail(st *stream, s *messages.Send, index uint64) {
	if st.tail == nil {
		st.tail = &tail{next: s.GetSequence(), marked: s.GetSequence(), markedAt: o.env.Tick, kind: s.GetKind()}
	}
	t := st.tail
	t.count++
	t.newest = s.GetSequence()
	if index != inStore {
		t.unwritten = append(t.unwritten, unwrittenSend{s, index})
	}
	o.countSender(st, senderOf(s))
}

// countSender counts a send in a tail for its sender, if there is memory. A stream with sends in memory can always
// count one sender.
func (o *Outbox) countSender(st *stream, from actors.ActorID) {
	t := st.tail
	if t.senders[from] == 0 {
		if (len(t.senders) > 0 || len(st.sends) == 0) && !o.hasRoomForSender() {
			t.uncounted = true
			return
		}
		if t.senders == nil {
			t.senders = map[actors.ActorID]int{}
			o.charge(st, sendersBytes)
		}
		o.charge(st, senderBytes+len(from.Key))
	}
	t.senders[from]++
	o.waiting[from]++
}

// written drops the sends up to an entry.
func (t *tail) written(index uint64) {
	t.unwritten = slices.DeleteFunc(t.unwritten, func(u unwrittenSend) bool { return u.index <= index })
	if len(t.unwritten) == 0 {
		t.unwritten = nil
	}
}

// wantsMore reports whether a stream could deliver the first send of its tail, and has memory for it.
func (o *Outbox) wantsMore(st *stream) bool {
	return st.tail != nil && uint64(len(st.sends)) < st.window(&o.env.Cfg.Limits) && o.hasRoom(st)
}

// refill moves sends from the tail of a stream into memory.
func (o *Outbox) refill(st *stream) error {
	for o.wantsMore(st) {
		t := st.tail
		if t.count > len(t.unwritten) {
			return o.readTail(st)
		}
		first := t.unwritten[0]
		t.unwritten[0], t.unwritten = unwrittenSend{}, t.unwritten[1:]
		o.takeFromTail(st, first.send, first.index)
	}
	return nil
}

// readTail is refill for the sends that only the store has.
func (o *Outbox) readTail(st *stream) error {
	t := st.tail
	space := o.state.Partitions()[st.id.from].Space
	budget := o.env.Budget()
	from := rows.SendKey(space, st.id.to, t.next)
	to := rows.SendKey(space, st.id.to, t.newest+1)
	err := o.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		s := &messages.Send{}
		if err := proto.Unmarshal(value, s); err != nil {
			return rows.Corrupt("send", key, err)
		}
		if o.removed[sendID{st.id, s.GetSequence()}] {
			return nil
		}
		o.takeFromTail(st, s, inStore)
		budget.Spend(len(value))
		if t.count == len(t.unwritten) || budget.Spent() || !o.wantsMore(st) {
			return rows.ErrStop
		}
		return nil
	})
	switch {
	case err == nil: // the last stored send would have stopped the scan
		return rows.Corrupt("send", from, errors.New("it is missing"))
	case errors.Is(err, rows.ErrStop):
		return nil
	}
	return err
}

// takeFromTail moves the first send of a tail into memory.
func (o *Outbox) takeFromTail(st *stream, s *messages.Send, index uint64) {
	t := st.tail
	from := senderOf(s)
	// A tail has no memory for the age of each send. All that it has now are at least as old as this tick.
	if s.GetSequence() > t.marked {
		t.marked, t.markedAt = t.newest, o.env.Tick
	}
	out := o.keep(st, s, index)
	out.queued, out.attempts, out.earlierFailures = t.markedAt, t.attempts, int(t.failures)
	t.kind = s.GetKind()
	t.attempts, t.failures = 0, 0
	if t.senders[from] > 0 {
		o.waiting[from]--
		t.senders[from]--
		if t.senders[from] == 0 {
			delete(t.senders, from)
			o.charge(st, -senderBytes-len(from.Key))
		}
		if len(t.senders) == 0 {
			t.senders = nil
			o.charge(st, -sendersBytes)
		}
	}
	t.count--
	t.next = s.GetSequence() + 1
	if t.count == 0 {
		st.tail = nil
	}
}

// mayHave reports whether the tail may have a send of an actor. The worker of a map stands for all workers, and
// a reserved actor for all topics.
func (t *tail) mayHave(from actors.ActorID) bool {
	return t.uncounted || t.senders[from] > 0 || protocol.IsMapWorker(from.Key) || actors.ReservedKind(from.Kind)
}

// NewestInTails yields the receiving partition and the newest number of each tail that may have a send of an actor,
// in no particular order. offset is that of the actor's partition.
func (o *Outbox) NewestInTails(offset uint32, from actors.ActorID) iter.Seq2[uint64, uint64] {
	return func(yield func(uint64, uint64) bool) {
		for id, st := range o.streams {
			matches := id.from == offset && st.tail != nil && st.tail.mayHave(from)
			if matches && !yield(id.to, st.tail.newest) {
				return
			}
		}
	}
}
