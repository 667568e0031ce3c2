package master

import (
	"fmt"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

// countFailure counts a handler that panicked or timed out.
func (rn *runner) countFailure(a *activation, t *turn, timeout bool, reason string) {
	limits := &rn.env.Cfg.Limits
	a.backoff.Failed(rn.env.Tick, limits.Tick, limits.PanicsBeforeBackoff)
	rn.failures.Add(rn.env.Tick, a.ID, timeout, reason)
	rn.verdicts.turnFailed(t, reason, false)
	// The outbox, the timers and the tasks count their own failures, and report them as failing work.
	if t.limitedBy(guard.Quarantine) {
		rn.failures.AddRequest(rn.env.Tick, a.ID, quarantineKey(t.req.Call))
	}
}

// handlePanic answers the request that made the handler panic. The actor is activated again
// from its newest recorded state.
func (rn *runner) handlePanic(a *activation, t *turn, p *turns.Panic) {
	text := fmt.Sprint(p.Value)
	rn.env.LoggerOf(t.req.Call).Error("handler panicked; effects discarded",
		"actor", a.ID.String(), "method", t.Name(), "panic", text, "stack", string(p.Stack))
	rn.env.ObserveAt(a.pt.Number, shared.EventPanic, 0, a.ID.String(), text)
	if f := rn.env.Cfg.Panicked; f != nil {
		f(a.ID, p.Stack)
	}
	// An earlier send may reject the transaction that has made this one run early. If not, the next run counts.
	if !t.Atomic.GetOvertakes() {
		rn.countFailure(a, t, false, fmt.Sprintf("%s %s: %s", t.Name(), errtext.Panicked, text))
	}
	rn.active.release(a)
	rn.reads.answerError(t, &messages.Reply{
		Code: messages.Code_CODE_FAILED,
		Message: fmt.Sprintf("%s of %s %s: %s; nothing was changed",
			t.Name(), a.ID, errtext.Panicked, actors.ErrorText(text, actors.ErrorTextBytesMax)),
	})
}

// logSlowTurn logs a handler that returned after the loop had continued without it, unless it
// took less than a tick.
func (rn *runner) logSlowTurn(a *activation, run *turnRun) {
	if ticks := rn.env.Tick - a.Started; ticks > 1 {
		slow := run.requests[run.Current()]
		rn.env.LoggerOf(
			slow.req.Call,
		).Warn("slow handler; queries and other actors did not wait for it: do what takes time in a task (actors.Do)",
			"actor", a.ID.String(), "method", slow.Name(), "took_about", time.Duration(ticks)*rn.env.Cfg.Limits.Tick)
	}
}

// abortTurn answers the turn that does not return. The turns of its batch whose results were not
// taken run again. The handler keeps running, but can change only its batch, which is discarded.
func (rn *runner) abortTurn(a *activation) {
	run := a.running
	run.Yield()
	culprit := run.requests[run.Current()]
	rn.env.LoggerOf(culprit.req.Call).Error("handler timed out; turn aborted", "actor", a.ID.String(), "method", culprit.Name())
	rn.env.ObserveAt(a.pt.Number, shared.EventOverstay, 0, a.ID.String(), "")
	rn.countFailure(a, culprit, true, culprit.Name()+" did not return")
	rn.host.Turns.CountTimeout(&run.Batch, rn.turnTime(a))
	a.running = nil
	rn.active.pool.End(a)
	rn.active.release(a)
	a.requeue(slices.DeleteFunc(slices.Clone(run.open()), func(t *turn) bool { return t == culprit }))
	rn.reads.answerError(culprit, &messages.Reply{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf(
		"%s of %s timed out after %v; its effects were discarded", culprit.Name(), a.ID, rn.turnTime(a))})
	if culprit.Delivery != nil {
		rn.returnSendsBehind(a, culprit)
	}
	rn.startOrIdle(a)
}

// backsOffFrom reports whether an actor's backoff concerns a turn. It spares what may end the failures.
func (a *activation) backsOffFrom(t *turn) bool {
	runsHandler := t.subjectTo(guard.Backoff) && t.NeedsState()
	// A watcher's send may repair the actor. A message that an operator has discarded ends even if its handler fails again.
	// A transaction that runs again in order must get the error that its first run has caused, or its caller would retry forever.
	return runsHandler && !a.watchedBy(t) && !t.discardsIfFailing() && !t.Atomic.GetInOrder()
}

// refuseBackingOff answers the queued requests of an actor that backs off for some ticks.
func (rn *runner) refuseBackingOff(a *activation, left uint64) {
	for _, t := range a.takeRefused(a.backsOffFrom) {
		code := messages.Code_CODE_FAILED
		if t.req.Call.GetCause() != nil {
			code = messages.Code_CODE_OVERLOADED // it is retried, and did not cause the failures
		} else {
			rn.countRefusedCall(t)
		}
		rn.reads.answerError(t, &messages.Reply{
			Code: code, RetryAfterMs: uint32(left * uint64(rn.env.Cfg.Limits.Tick/time.Millisecond)),
			Message: fmt.Sprintf("%s is backing off after %d panics or timeouts; see the node's log", a.ID, a.backoff.Failures()),
		})
	}
}

// countRefusedCall counts a call that fails because of earlier panics or timeouts.
func (rn *runner) countRefusedCall(t *turn) {
	rn.host.Turns.Watch.Of(t.Method).Count(turnwatch.Call, turnwatch.Failed, 0)
}

// quarantineKey identifies a request together with its caller or sender, on whom a handler's failure may depend.
func quarantineKey(c *messages.Call) uint64 {
	if send := c.GetCause().GetAtomic(); send != nil {
		return digestOf(c) ^ protocol.ActorHash(send.GetFromKind(), send.GetFromKey())
	}
	if c.GetCaller() == "" && c.GetClaims() == nil {
		return digestOf(c)
	}
	// The attachment differs in each attempt to join.
	claims := &messages.CallerClaims{EndUser: c.GetClaims().GetEndUser(), Claims: c.GetClaims().GetClaims()}
	return digestOf(c) ^ xxhash.Sum64(encode(&messages.Call{Caller: c.GetCaller(), Claims: claims}))
}

// quarantined returns the reply that refuses a request whose handler has failed repeatedly, or nil.
func (rn *runner) quarantined(id actors.ActorID, t *turn) *messages.Reply {
	if !rn.failures.Any() || !t.limitedBy(guard.Quarantine) {
		return nil
	}
	n := rn.failures.Quarantined(rn.env.Tick, quarantineKey(t.req.Call))
	if n == 0 {
		return nil
	}
	if t.Atomic == nil {
		rn.countRefusedCall(t)
	}
	return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf(
		"request quarantined for %v: %s of %s %s or timed out on it %d times; nothing was changed, fix the handler",
		turns.QuarantineTime, t.Name(), id, errtext.Panicked, n)}
}
