package outbox

import (
	"cmp"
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
	// count sends have numbers from next to newest, and so have those of inherited, unless that is nil.
	count        int
	next, newest uint64
	inherited    *inheritance
	// unwritten are the last of them, whose rows the store may not have yet. Limits.UnwrittenBytes bounds their entries.
	unwritten []unwrittenSend
	// senders is the tail's part of Outbox.waiting. lacksSenders is set once there was no memory to count a send.
	senders      map[actors.ActorID]int
	lacksSenders bool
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

// tailOf returns the tail of a stream. If that is new, it starts with a number, and a send to a kind.
func (o *Outbox) tailOf(st *stream, next uint64, kind string) *tail {
	if st.tail == nil {
		st.tail = &tail{next: next, marked: next, markedAt: o.env.Tick, kind: kind}
	}
	return st.tail
}

// addToTail appends a send to the tail of its stream.
func (o *Outbox) addToTail(st *stream, s *messages.Send, index uint64) {
	t := o.tailOf(st, s.GetSequence(), s.GetKind())
	t.count++
	t.newest = s.GetSequence()
	t.kind = cmp.Or(t.kind, s.GetKind())
	if index != inStore {
		t.unwritten = append(t.unwritten, unwrittenSend{s, index})
		o.unwritten.push(st)
	}
	o.countSender(st, senderOf(s))
}

// countSender counts a send in a tail for its sender, if there is memory. A stream with sends in memory can always
// count one sender.
func (o *Outbox) countSender(st *stream, from actors.ActorID) {
	t := st.tail
	if t.senders[from] == 0 {
		if (len(t.senders) > 0 || len(st.sends) == 0) && !o.hasRoomForSender() {
			t.lacksSenders = true
			return
		}
		if t.senders == nil {
			t.senders = map[actors.ActorID]int{}
			o.chargeSenders(sendersBytes)
		}
		o.chargeSenders(senderBytes + len(from.Key))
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

// stored is the number of counted sends at the front of a tail that only the store has.
func (t *tail) stored() int {
	if t.inherited != nil {
		return t.inherited.ahead
	}
	return t.count - len(t.unwritten)
}

// tailIsInWindow reports whether a stream could deliver the first send of its tail.
func (o *Outbox) tailIsInWindow(st *stream) bool {
	return st.tail != nil && uint64(len(st.sends)) < st.window(&o.env.Cfg.Limits)
}

// wantsMore reports whether a stream also has the memory for that send.
func (o *Outbox) wantsMore(st *stream) bool { return o.tailIsInWindow(st) && o.mayKeep(st) }

// refill moves sends from the tail of a stream into memory.
func (o *Outbox) refill(st *stream) error {
	for o.wantsMore(st) {
		t := st.tail
		switch {
		case t.stored() > 0:
			return o.readTail(st)
		case t.inherited != nil:
			budget := o.env.Budget()
			budget.Rows = min(budget.Rows, o.env.Cfg.Limits.SendWindow)
			if err := o.countTail(st, budget); err != nil {
				return err
			}
		default:
			first := t.unwritten[0]
			t.unwritten[0], t.unwritten = unwrittenSend{}, t.unwritten[1:]
			o.takeFromTail(st, first.send, first.index)
		}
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
		if t.stored() == 0 || budget.Spent() || !o.wantsMore(st) {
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
	if len(st.sends) == 0 && st.done == st.reported { // an inheritance may start long before its first row
		st.done = s.GetSequence() - 1
		st.reported = st.done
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
			o.chargeSenders(-senderBytes - len(from.Key))
		}
		if len(t.senders) == 0 {
			t.senders = nil
			o.chargeSenders(-sendersBytes)
		}
	}
	t.count--
	t.next = s.GetSequence() + 1
	if t.inherited != nil {
		t.inherited.ahead--
	} else if t.count == 0 {
		st.tail = nil
	}
}

// returnToTail moves the sends of a stream from a position on to the front of its tail. None may be in flight. The delivered ones
// are delivered again, as after a failover, and the receiver repeats their answers.
func (o *Outbox) returnToTail(st *stream, position int) {
	returned := st.sends[position:]
	if len(returned) == 0 {
		return
	}
	first := returned[0]
	sequence := first.send.GetSequence()
	t := o.tailOf(st, sequence, "")
	t.count += len(returned)
	t.next = sequence
	t.newest = max(t.newest, returned[len(returned)-1].send.GetSequence())
	t.kind = first.send.GetKind()
	t.marked, t.markedAt = max(t.marked, sequence), first.queued
	t.attempts, t.failures = first.attempts, uint32(first.earlierFailures)
	if first.failure != nil {
		t.failures = uint32(first.failure.Failures)
	}
	if t.inherited != nil {
		t.inherited.ahead += len(returned)
	}
	st.exempt = slices.DeleteFunc(st.exempt, func(s *outgoingSend) bool { return s.send.GetSequence() >= sequence })
	o.setSends(st, st.sends[:position])
	var unwritten []unwrittenSend
	for _, s := range slices.Backward(returned) {
		o.withdraw(st, s)
		o.countSender(st, senderOf(s.send))
		if s.index > o.state.Stored {
			unwritten = append(unwritten, unwrittenSend{s.send, s.index})
			o.unwritten.push(st)
		}
	}
	slices.Reverse(unwritten)
	t.unwritten = slices.Insert(t.unwritten, 0, unwritten...)
	clear(returned)
}

// withdraw undoes keep, for the newest send between two actors.
func (o *Outbox) withdraw(st *stream, s *outgoingSend) {
	o.free(st, s)
	if s.delivered {
		o.countUndelivered(st, 1)
		return
	}
	o.unlist(s)
	o.failing.Forget(s.failure)
	if s.hasPredecessor() {
		o.last[s.pair()] = s.after
	}
}

// knowsSenders reports whether tail.senders is complete.
func (t *tail) knowsSenders() bool { return !t.lacksSenders && t.inherited == nil }

// mayHave reports whether the tail may have a send of an actor. The worker of a map stands for all workers, and
// a reserved actor for all topics.
func (t *tail) mayHave(from actors.ActorID) bool {
	return !t.knowsSenders() || t.senders[from] > 0 || protocol.IsMapWorker(from.Key) || actors.ReservedKind(from.Kind)
}

// NewestInTails yields the receiving partition and the newest number of each tail that may have a send of an actor,
// in no particular order. offset is that of the actor's partition.
func (o *Outbox) NewestInTails(offset uint32, from actors.ActorID) iter.Seq2[uint64, uint64] {
	return func(yield func(uint64, uint64) bool) {
		o.findStreams(offset)
		for to, st := range o.partitions[offset].streams {
			if st.tail != nil && st.tail.mayHave(from) && !yield(to, st.tail.newest) {
				return
			}
		}
	}
}
