package master

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// Atomic sends bypass the outbox. Its windows and its order would let an ordinary send that waits for a locked
// actor block the send that unlocks it, and an operator could discard them.

// atomicSend is the delivery of a prepared turn's next send.
type atomicSend struct {
	// loaded is set if an earlier master prepared the turn. unsure is set once an attempt of this master may have
	// reached the receiver. While neither is set, the master may discard the turn on its own, so that a partition
	// without a majority locks no further actors.
	loaded, unsure bool
	// hurried is set once something older may wait for the transaction, and sentPatient once an attempt was patient.
	hurried, sentPatient bool
	// giveUp is the answer that the receiver is to log; nil while the send may run.
	giveUp *messages.Rejection
	// retryAt is the tick of the next attempt, or 0. reason is why the last attempt got no decision.
	retryAt uint64
	reason  string
}

// atomicRetryTicks is the pause after an attempt that got no decision.
const atomicRetryTicks = 2

// nextCall returns the call of the turn's next atomic send.
func (p *preparedTurn) nextCall() *messages.Call {
	sends := p.row.GetSends()
	next := sends[0]
	locked := p.turn.Atomic.GetLocked()
	cause := &messages.AtomicSend{
		FromKind: next.GetFromKind(), FromKey: next.GetFromKey(), ReplyTo: next.GetReplyTo(), CorrelationId: next.GetCorrelationId(),
		Locked: append(slices.Clip(locked), nameOf(p.act.ID)), Rest: sends[1:], Began: p.row.GetBegan(), GiveUp: p.giveUp,
		Forward: next.GetForward(), Overtakes: next.GetOvertakes(), InOrder: p.turn.inOrder,
	}
	cause.ForClient = p.forClient && !p.unsure
	return &messages.Call{
		Kind: next.GetKind(), Key: next.GetKey(), Method: next.GetMethod(), Payload: next.GetPayload(),
		Request: p.row.GetRequest(), Cause: &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: cause}}, Trace: p.row.GetTrace(),
		Elsewhere: true, // the actor is locked, so the wait for a master is short
	}
}

// deliver makes one attempt.
func (ts *transactions) deliver(p *preparedTurn) {
	ts.env.At("replica.deliverAtomic")
	c := p.nextCall()
	cause := c.GetCause().GetAtomic()
	cause.After = &messages.LogPosition{Partition: p.act.pt.Number, Index: ts.state.Applied}
	cause.Patient = !p.hurried && ts.env.Writes(feature.PatientSends)
	cause.WaitMs = ts.nextWaitMs(p)
	p.sentPatient = p.sentPatient || cause.GetPatient()
	p.retryAt = 0
	ended := &atomicAttempt{transactions: ts, prepared: p}
	ts.env.Cfg.Submit(c, func(reply *messages.Reply) {
		ended.reply = reply
		ts.env.Post(ended)
	})
}

// atomicAttempt brings the reply to an atomic send back to the loop.
type atomicAttempt struct {
	transactions *transactions
	prepared     *preparedTurn
	reply        *messages.Reply
}

// Deliver implements Result.
func (a *atomicAttempt) Deliver() {
	ts, p, reply := a.transactions, a.prepared, a.reply
	ts.env.At("replica.atomicEnded")
	if ts.runner.closed {
		ts.env.Reached("an atomic send ended after its mastership")
		return
	}
	switch reply.GetCode() {
	case messages.Code_CODE_OK, messages.Code_CODE_REJECTED:
		ts.runner.crowds.report(p.turn, reply.GetCrowded()...)
		after := &messages.LogPosition{Partition: reply.GetPartition(), Index: reply.GetIndex()}
		ts.decide(p, &decision{rejection: ts.withOrigin(p, reply.GetRejection()), after: after, answer: reply})
	case messages.Code_CODE_SESSION_EXPIRED, messages.Code_CODE_CONFLICT:
		// Either a successor has finished the transaction, and this decision never commits. Or 'ringmaster recover' has lost
		// this group's entry with the decision, and later ones.
		why := abortOf(messages.Abort_ABORT_FAILED, "its decision was lost with a majority of replicas")
		ts.decide(p, &decision{rejection: why, lost: true})
	default:
		ts.undelivered(p, reply)
	}
}

// undelivered handles an attempt that got no decision.
func (ts *transactions) undelivered(p *preparedTurn, reply *messages.Reply) {
	p.reason = actors.ErrorText(reply.GetMessage(), turns.ReasonBytes)
	why := abortFor(reply.GetCode())
	// A send that has failed in its handler could succeed as a duplicate, so only the receiver can end it.
	didNotRun := why == messages.Abort_ABORT_BUSY
	neverSent := !p.loaded && !p.unsure
	ts.plantedAbortThoughSent(&neverSent)
	if didNotRun && neverSent {
		ts.env.Reached("a transaction ended without reaching its next actor")
		ts.decide(p, &decision{rejection: abortOf(why, reply.GetMessage())})
		return
	}
	p.unsure, p.retryAt = true, ts.env.Tick+atomicRetryTicks
	// An unavailable receiver may have passed the transaction on, in an entry that 'ringmaster recover' then loses. If
	// it runs again, it learns the decision of the later actors. A refusal would ignore that decision.
	if why != messages.Abort_ABORT_UNSPECIFIED && reply.GetCode() != messages.Code_CODE_UNAVAILABLE && p.giveUp == nil {
		ts.env.Reached("a transaction gave up an atomic send")
		p.giveUp = p.abortOfSend(why, reply.GetMessage())
		ts.deliver(p)
	}
}

// abortFor returns why an error of an atomic send ends its transaction; ABORT_UNSPECIFIED if another attempt may help.
func abortFor(code messages.Code) messages.Abort {
	switch code {
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_OVERLOADED:
		return messages.Abort_ABORT_BUSY
	case messages.Code_CODE_FAILED, messages.Code_CODE_NOT_FOUND:
		return messages.Abort_ABORT_FAILED
	case messages.Code_CODE_INVALID:
		return messages.Abort_ABORT_INVALID
	}
	return messages.Abort_ABORT_UNSPECIFIED
}

// abortOfSend returns the abort after an error of the turn's next send.
func (p *preparedTurn) abortOfSend(why messages.Abort, reason string) *messages.Rejection {
	sends := p.row.GetSends()
	ranEarly := sends[0].GetOvertakes() && why != messages.Abort_ABORT_BUSY
	// The receiver's own sends may clash with those that an early actor has added.
	mayClash := why == messages.Abort_ABORT_INVALID && slices.ContainsFunc(sends, (*messages.Send).GetOvertakes)
	if ranEarly || mayClash {
		return abortOf(messages.Abort_ABORT_OUT_OF_ORDER, "a command that ran early did not succeed")
	}
	return abortOf(why, reason)
}

// abortTextBytes limits the reason of an abort, which every actor of the transaction logs.
const abortTextBytes = 1024

func abortOf(why messages.Abort, reason string) *messages.Rejection {
	return &messages.Rejection{Code: "aborted", Abort: why, Message: actors.ErrorText(reason, abortTextBytes)}
}

// abortReply returns the error that the caller of an aborted transaction gets.
func abortReply(t *turn, why *messages.Rejection) *messages.Reply {
	reply := &messages.Reply{Message: fmt.Sprintf("%s of %s at %s had no effect: %s",
		errtext.Transaction, t.Name(), t.actor(), why.GetMessage())}
	switch why.GetAbort() {
	case messages.Abort_ABORT_FAILED:
		reply.Code = messages.Code_CODE_FAILED
	case messages.Abort_ABORT_INVALID:
		reply.Code = messages.Code_CODE_INVALID
	default:
		reply.Code, reply.RetryAfterMs = messages.Code_CODE_OVERLOADED, shared.QueueRetryMs
	}
	return reply
}
