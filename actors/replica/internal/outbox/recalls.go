package outbox

import (
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The message of a slow subscriber stops its stream like a failing one; see take_back.go. But its attempt does not end, or the
// subscriber refuses attempts for a while. So the outbox recalls the message: it repeats the send at once, and gives it up. Unless the
// subscriber has handled it by then, the send ends with protocol.TakenBack. master/recalls.go has the receiver's side.

// recallTicks is how long a subscriber may take before that: half a second. It limits the rate of a message's repetitions.
const recallTicks = 10

// recallBlocker recalls the batch of a stream's first send, if that goes to a slow subscriber and others wait for it.
func (o *Outbox) recallBlocker(st *stream) {
	s := st.sends[0]
	toSubscriber := s.ofTopic() && s.send.GetKind() != protocol.TopicKind // a topic would not repeat its send to itself
	if !toSubscriber || s.recalling || o.waitsUntil(st, max(s.queued, s.triedAt)+recallTicks) {
		return
	}
	refused := o.pausedReceivers[st.destinationOf(s)] > o.env.Tick
	// A send that waits for a master or after a failure says nothing about its subscriber's speed.
	if (!s.inFlight && !refused) || !o.firstIsInTheWay(st) {
		return
	}
	for later := o.last[s.pair()]; later != nil; later = later.after {
		later.recalled = true
	}
	if s.inFlight {
		o.interrupt(st, s)
	}
}

// endsRecalled reports whether the next attempt gives a send up. The topic would count a predecessor that still runs as handled.
func (s *outgoingSend) endsRecalled() bool {
	return s.recalled && !s.hasPredecessor()
}

// interrupt gives a send up beside its attempt in flight. The receiver returns that attempt, and the next one gets the outcome.
func (o *Outbox) interrupt(st *stream, s *outgoingSend) {
	send, err := o.whole(st, s)
	if err != nil {
		s.triedAt = o.env.Tick // a repair may bring its row back
		o.wakeSoon(st)
		return
	}
	s.recalling = true
	o.env.Cfg.Submit(o.callOf(st, s, send), func(*messages.Reply) { o.env.Post(&interruption{o, st, s}) })
}

// interruption brings the end of that call back to the loop.
type interruption struct {
	outbox *Outbox
	stream *stream
	send   *outgoingSend
}

// Deliver allows another recall, because this one may not have arrived.
func (i *interruption) Deliver() {
	i.send.recalling = false
	i.send.triedAt = i.outbox.env.Tick
	i.outbox.wakeSoon(i.stream)
}
