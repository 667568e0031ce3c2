package outbox

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// A send is local if its receiver is in the sender's group. The receiver's turn then follows the sender's in one log, and
// can't commit without it. So the first attempt need not wait for the sender's commit.
//
// That attempt goes straight to this master, and ends with its speculation. A coordinator might take it to the next
// master, whose log may lack the send. At the commit, the send joins its stream like any other, with one attempt in
// flight. So retries, failures and reports concern only committed sends. docs/model/sends.pml has a model.

// localAhead limits the local sends that run before their commit. A chain of them occupies the loop, and delays the proposal
// of its first turn, until it reaches the limit.
const localAhead = 64

// localSend is a local send until its commit.
type localSend struct {
	id   streamID
	turn *messages.Turn
	send *messages.Send
	// pair and attempt are set if the send has started.
	pair    pair
	attempt *Attempt
}

// Recorded takes the numbered sends of a turn that joins the open entry.
func (o *Outbox) Recorded(t *messages.Turn) {
	for _, s := range t.GetSends() {
		if o.state.PartitionAt(s.GetPartition()) != nil {
			o.local = append(o.local, localSend{id: streamID{t.GetOffset(), s.GetPartition()}, turn: t, send: s})
		}
	}
}

// HasLocal reports whether StartLocal has anything to try. A backlog goes first.
func (o *Outbox) HasLocal() bool {
	return o.localTried < min(len(o.local), localAhead) && o.throttled.len() == 0 && o.env.Writes(feature.LocalSends)
}

// StartLocal passes the first attempts of uncommitted local sends to their master. The others wait for their commit.
func (o *Outbox) StartLocal(admit func(*call.Request)) (started bool) {
	for o.HasLocal() {
		req := o.tryLocal(&o.local[o.localTried], o.local[:o.localTried])
		o.localTried++
		if req != nil {
			o.env.Reached("a send ran before its commit")
			admit(req)
			started = true
		}
	}
	return started
}

// tryLocal returns the first attempt of a send, or nil if it must wait. earlier are the uncommitted local sends before it.
func (o *Outbox) tryLocal(l *localSend, earlier []localSend) *call.Request {
	if !o.mayRunAhead(l) {
		return nil
	}
	s := apply.SendOf(actors.ActorID{Kind: l.turn.GetKind(), Key: l.turn.GetKey()}, l.send)
	l.pair = pair{from: senderOf(s), to: actors.ActorID{Kind: s.GetKind(), Key: s.GetKey()}}
	after, lowWater, ok := o.placeOf(l, earlier)
	if !ok {
		return nil
	}
	slot, ok := o.quota.TakeMany(1 + payloadBytes(s)/bytesPerSlot)
	if !ok {
		return nil
	}
	if o.env.Planted("local-send-mark-raised") {
		lowWater = s.GetSequence()
	}
	c := o.newCall(l.id, s, lowWater)
	if !o.env.Planted("local-send-unordered") {
		c.GetCause().GetDelivery().After = after
	}
	l.attempt = &Attempt{outbox: o, slot: slot}
	return &call.Request{Call: c, Partition: l.id.to, Done: l.attempt.answeredLocally}
}

// mayRunAhead reports whether a send is of a sort that may run before its commit.
func (o *Outbox) mayRunAhead(l *localSend) bool {
	s := l.send
	// The runtime's own sends have further rules of order, and the proposal completes some of them.
	if guard.OfSend(s.GetKind(), s.GetMethod(), s.GetCorrelationId()) != guard.Send || actors.ReservedKind(l.turn.GetKind()) {
		return false
	}
	// A receiver that ends the process must not keep its sender from committing.
	return !o.env.Cfg.Crashes.Concerns(s.GetKind()) && !o.env.Fails("replica.holdSend")
}

// placeOf returns the predecessor and the low-water mark of a local send. It returns false if its stream is held up.
func (o *Outbox) placeOf(l *localSend, earlier []localSend) (after, lowWater uint64, ok bool) {
	to := destination{from: l.id.from, actor: l.pair.to}
	toReceiver := o.inFlightTo[to]
	inStream := 0
	lowWater = l.send.GetSequence()
	if o.search.mayFind(l.id) { // the rows may have the predecessor
		return 0, 0, false
	}
	if st := o.stream(l.id); st != nil {
		if st.tail != nil { // it may have the predecessor
			return 0, 0, false
		}
		lowWater = st.done + 1
		inStream = len(st.sends)
		if last := o.last[l.pair]; last != nil {
			if !last.inFlight { // the receiver would refuse the send
				return 0, 0, false
			}
			after = last.send.GetSequence()
		}
	}
	for i := range earlier {
		e := &earlier[i]
		if e.id != l.id {
			continue
		}
		if e.attempt == nil { // it may be the predecessor
			return 0, 0, false
		}
		inStream++
		lowWater = min(lowWater, e.send.GetSequence())
		if e.pair.to.Key != l.pair.to.Key {
			continue
		}
		toReceiver++
		if e.pair == l.pair {
			after = e.send.GetSequence()
		}
	}
	limits := &o.env.Cfg.Limits
	return after, lowWater, inStream < limits.SendWindow && toReceiver < limits.SendsToOne && o.pausedReceivers[to] <= o.env.Tick
}

// answeredLocally takes the reply to a local attempt, on the loop. A reply that precedes the send's commit waits for adopt.
func (a *Attempt) answeredLocally(reply *messages.Reply) {
	a.reply = reply
	if a.send != nil {
		a.outbox.env.Post(a)
	}
}

// takeLocal forgets a local send at its commit. It returns the send's attempt, or nil.
func (o *Outbox) takeLocal(s *messages.Send) *Attempt {
	if len(o.local) == 0 || o.local[0].send != s {
		return nil
	}
	a := o.local[0].attempt
	o.local[0], o.local = localSend{}, o.local[1:]
	o.localTried = max(o.localTried-1, 0)
	return a
}

// adopt makes a local attempt that of the newest send of a stream.
func (o *Outbox) adopt(st *stream, a *Attempt) {
	if st.tail != nil {
		// The send has no memory. The receiver recognizes its later attempt, as after a failover.
		o.quota.Release(a.slot)
		return
	}
	s := st.sends[len(st.sends)-1]
	a.stream, a.send = st, s
	s.attempts, s.triedAt = 1, o.env.Tick
	o.countInFlight(st, s)
	if a.reply != nil {
		o.env.Post(a)
	}
}
