package outbox

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// failingWindow widens the window of a stream while its oldest send fails, so that other
	// actors' sends continue until an operator acts. It does the same behind a topic's slow subscriber.
	failingWindow = 16
	// rejectedMax limits the rejections that a wide window makes the receiver keep, in bytes.
	rejectedMax = 1 << 20
	// busyTicks is the shortest pause after a receiver, or the way to it, was overloaded.
	busyTicks = 2
	// lostTicks is the pause after an attempt that found no master. An election takes a few ticks.
	lostTicks = 4
	// bytesPerSlot of a request cost about as much as a small turn.
	bytesPerSlot = 4 << 10
)

// Pump delivers the sends that are ready, as far as the node's throttle allows.
func (o *Outbox) Pump() {
	if o.env.Cfg.Submit == nil {
		return
	}
	o.continueLoad()
	o.pumpReady()
	if o.lend() {
		o.pumpReady()
	}
	o.unthrottled = 0
}

func (o *Outbox) pumpReady() {
	o.ready.drain(func(st *stream) {
		if o.throttled.has(st) {
			return
		}
		// A stream must not take the slots that others already wait for. Unthrottled sends take none.
		if (o.throttled.len() > 0 && o.unthrottled == 0) || !o.pump(st) {
			o.throttled.push(st)
		}
	})
	for o.throttled.len() > 0 {
		st := o.throttled.streams[0]
		before := st.inFlight
		finished := o.pump(st)
		if !finished && st.inFlight == before {
			break // it stays the first
		}
		o.throttled.pop()
		if !finished {
			o.throttled.push(st)
		}
	}
}

// pump refills a stream, and delivers its ready sends. It returns false if the quota ran out first.
func (o *Outbox) pump(st *stream) bool {
	if err := o.refill(st); err != nil {
		o.wakeSoon(st)
		o.checkRead(err)
	}
	switch {
	case o.waitsUntil(st, st.paused):
	case len(st.sends) == 0:
		o.awaitLoan(st)
	case !o.deliverWindow(st):
		return false
	}
	o.repayIfStalled(st)
	if len(st.sends) > 0 && o.tailIsInWindow(st) {
		o.roomQueue.push(st)
	}
	return true
}

// deliverWindow is pump for the sends in memory.
func (o *Outbox) deliverWindow(st *stream) bool {
	o.takeBackBlockers(st)
	o.recallBlocker(st)
	inWindow := st.sends
	if n := st.window(&o.env.Cfg.Limits); uint64(len(inWindow)) > n {
		o.env.Reached("the window of a stream was full")
		inWindow = inWindow[:n]
	}
	first, _ := slices.BinarySearchFunc(inWindow, st.lastTried+1, func(s *outgoingSend, n uint64) int {
		return cmp.Compare(s.send.GetSequence(), n)
	})
	for _, part := range [][]*outgoingSend{st.exempt, inWindow[first:], inWindow[:first]} {
		for _, s := range part {
			if !o.mayDeliver(st, s) {
				continue
			}
			slot, ok := o.takeSlot(s)
			if !ok {
				return false
			}
			o.deliver(st, s, slot)
		}
	}
	return true
}

// takeSlot reports whether the throttle lets an attempt start.
func (o *Outbox) takeSlot(s *outgoingSend) (shared.Slot, bool) {
	if o.unthrottled > 0 {
		o.unthrottled--
		return shared.Slot{}, true
	}
	return o.quota.TakeMany(1 + s.bytes/bytesPerSlot)
}

// window is how far deliveries may run ahead of the oldest undelivered send.
func (st *stream) window(l *shared.Limits) uint64 {
	mayBeStuck := len(st.sends) > 0 && (st.sends[0].hasFailed() || st.sends[0].ofTopic())
	if mayBeStuck && st.rejected < rejectedMax {
		return failingWindow * uint64(l.SendWindow)
	}
	return uint64(l.SendWindow)
}

// exemptFromWindow takes a send that is about to join its stream. A topic's probes are not urgent, and would use up the exemptions.
func (o *Outbox) exemptFromWindow(st *stream, s *outgoingSend) {
	window := o.env.Cfg.Limits.SendWindow
	urgent := !guard.SendWindow.AppliesTo(s.class) && !s.ofTopic()
	if urgent && len(st.sends) >= window && len(st.exempt) < failingWindow*window {
		st.exempt = append(st.exempt, s)
	}
}

// mayDeliver reports whether a send may be tried now.
func (o *Outbox) mayDeliver(st *stream, s *outgoingSend) bool {
	if s.inFlight || s.delivered || s.waitsForPredecessor() || o.waitsUntil(st, s.retryAt) {
		return false
	}
	if o.env.Fails("replica.holdSend") {
		o.wakeSoon(st)
		return false
	}
	if s.followsSender && st.waitsForSender(s) {
		return false
	}
	to := st.destinationOf(s)
	limits := &o.env.Cfg.Limits
	if s.onDisk && st.inFlight > 0 && o.reread > o.env.PerGroup(limits.UnwrittenBytes) {
		o.wakeSoon(st)
		return false // a receiver that does not answer would bring its whole backlog into memory
	}
	if st.inFlight >= limits.SendWindow {
		return false
	}
	if o.waitsUntil(st, o.pausedReceivers[to]) {
		return s.backsOff || (s.recalled && s == st.sends[0]) // these end without their actor
	}
	return o.inFlightTo[to] < o.sendsToOne(st)
}

// deliver makes one attempt.
func (o *Outbox) deliver(st *stream, s *outgoingSend, slot shared.Slot) {
	attempt := &Attempt{outbox: o, stream: st, send: s, slot: slot}
	st.lastTried = s.send.GetSequence()
	s.attempts++
	s.triedAt = cmp.Or(s.triedAt, o.env.Tick)
	send, err := o.whole(st, s)
	if err != nil && !s.failure.Discarding() { // a discard needs no payload, so it can end a damaged send
		o.attemptFailed(st, s, actors.ToReply(rows.ReadError(err)))
		o.settleLoan(st, s.retryAt)
		o.wakeSoon(st)
		return
	}
	attempt.correlationID = send.GetCorrelationId()
	o.resumeFailure(attempt)
	if s.onDisk {
		attempt.reread = s.bytes
		o.reread += s.bytes
	}
	o.countInFlight(st, s)
	o.env.At("replica.deliver")
	s.discard = s.failure.Discarding()
	c := o.callOf(st, s, send)
	if o.env.Planted("outbox-dropped") {
		o.markDelivered(st, s)
		o.noteDelivered(st)
	}
	o.env.Cfg.Submit(c, func(reply *messages.Reply) {
		attempt.reply = reply
		o.env.Post(attempt)
	})
}

func (o *Outbox) countInFlight(st *stream, s *outgoingSend) {
	o.attempts++
	s.inFlight, s.startedAs = true, o.attempts
	st.inFlight++
	o.inFlightTo[st.destinationOf(s)]++
}

// callOf returns the call that delivers a send. send is the result of Outbox.whole.
func (o *Outbox) callOf(st *stream, s *outgoingSend, send *messages.Send) *messages.Call {
	c := o.newCall(st.id, send, st.done+1)
	d := c.GetCause().GetDelivery()
	if s.hasPredecessor() {
		d.After = s.after.send.GetSequence()
	}
	switch {
	case s.discard:
		d.GiveUp = s.reasonOfDiscard()
	case s.backsOff:
		d.GiveUp = protocol.TakenBackForPause
	case s.givesUp(&o.env.Cfg.Limits):
		d.GiveUp = s.failure.Reason()
	case s.endsRecalled():
		d.GiveUp = cmp.Or(s.failure.Reason(), "the subscriber was busy")
	}
	return c
}

// newCall is callOf for a send that has no predecessor and has not failed.
func (o *Outbox) newCall(id streamID, send *messages.Send, lowWater uint64) *messages.Call {
	source := o.env.Group.Partition(id.from)
	d := &messages.Delivery{
		Source: source, Sequence: send.GetSequence(), LowWater: lowWater,
		FromKind: send.GetFromKind(), FromKey: send.GetFromKey(), IfRejected: send.GetIfRejected(),
		ReplyTo: send.GetReplyTo(), CorrelationId: send.GetCorrelationId(), Rejection: send.GetRejection(),
	}
	return &messages.Call{
		Kind: send.GetKind(), Key: send.GetKey(), Method: send.GetMethod(), Payload: send.GetPayload(),
		Request: &messages.RequestID{Client: rows.SendSession(source), Sequence: send.GetSequence(), LowWater: lowWater},
		Cause:   &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: d}},
		Trace:   send.GetTrace(),
	}
}

// Attempt is the message that brings the reply to a delivery back to the loop.
type Attempt struct {
	outbox *Outbox
	stream *stream
	send   *outgoingSend
	slot   shared.Slot
	// reread is the attempt's share of Outbox.reread.
	reread        int
	correlationID string
	reply         *messages.Reply
}

// Deliver handles the reply.
func (a *Attempt) Deliver() {
	o := a.outbox
	o.env.At("replica.sendEnded")
	if o.closed {
		o.env.Reached("a delivery ended after its mastership")
		return
	}
	o.quota.Release(a.slot)
	o.reread -= a.reread
	if a.needsReceipt() {
		o.topics.addReceipt(a)
		return
	}
	a.end()
}

func (a *Attempt) end() {
	o := a.outbox
	if a.isDiscardedLag() {
		o.failureOf(a.stream, a.send).Discard()
	}
	o.topics.awaitRedelivery(a)
	o.attemptEnded(a.stream, a.send, a.reply)
	o.settleLoan(a.stream, o.nextAttemptAt(a.stream, a.send))
}

// attemptEnded handles the answer to one attempt.
func (o *Outbox) attemptEnded(st *stream, s *outgoingSend, reply *messages.Reply) {
	to := st.destinationOf(s)
	s.inFlight = false
	st.inFlight--
	o.ready.push(st)
	o.inFlightTo[to]--
	if o.inFlightTo[to] <= 0 {
		delete(o.inFlightTo, to)
	}
	if o.numberReused(st, s, reply) {
		reply = numberReusedReply()
	}
	if failing.Fails(reply) {
		o.attemptFailed(st, s, reply)
		return
	}
	switch reply.GetCode() {
	case messages.Code_CODE_OK, messages.Code_CODE_REJECTED, messages.Code_CODE_SESSION_EXPIRED:
		// An expired number is that of a send which an earlier master has delivered.
		if o.env.Observed() {
			o.env.Observe(shared.EventDeliver, s.send.GetSequence(), to.actor.String(), reply.GetCode().String())
		}
		s.rejected = len(reply.GetRejection().GetMessage())
		st.rejected += s.rejected
		o.failing.Ended(s.failure, s.discard)
		o.markDelivered(st, s)
		o.trim(st)
		o.noteDelivered(st)
	case messages.Code_CODE_TOO_EARLY:
		o.env.Reached("a send overtook its predecessor")
		s.refusedAt = o.attempts
	case messages.Code_CODE_OVERLOADED:
		if reply.GetTerm() == 0 {
			st.paused = o.env.Tick + busyTicks // it did not reach the receiver's master
			break
		}
		o.env.Reached("the receiver of a send was busy")
		s.retryAt = o.env.Tick + 1 // a recalled send ignores the pause
		o.pausedReceivers[to] = o.env.Tick + failing.PauseOf(o.env, reply, busyTicks)
	default:
		s.retryAt = o.env.Tick + lostTicks
	}
	o.env.Wake()
}
