package replica

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// failed counts a handler that panicked or timed out.
func (m *master) failed(a *activation, t *turn, timeout bool, reason string) {
	limits := &m.r.env.Cfg.Limits
	a.backoff.Failed(m.r.env.Tick, limits.Tick, limits.PanicsBeforeBackoff)
	m.failures.Add(m.r.env.Tick, a.ID, timeout, reason)
	if !t.Query() && t.req.Call.GetCause() == nil { // a cause is counted where it comes from
		m.failures.AddRequest(m.r.env.Tick, a.ID, digestOf(t.req.Call))
	}
}

// panicked answers the request that made the handler panic. The actor is activated again
// from its newest recorded state.
func (m *master) panicked(a *activation, t *turn, p *turns.Panic) {
	text := fmt.Sprint(p.Value)
	m.r.env.LoggerOf(t.req.Call).Error("handler panicked; effects discarded", "actor", a.ID.String(), "method", t.Name(), "panic", text, "stack", string(p.Stack))
	m.r.env.ObserveAt(a.pt.Number, EventPanic, 0, a.ID.String(), text)
	if f := m.r.env.Cfg.Panicked; f != nil {
		f(a.ID, p.Stack)
	}
	m.failed(a, t, false, fmt.Sprintf("%s panicked: %s", t.Name(), text))
	m.release(a)
	m.conclude(t, &messages.Reply{
		Code:    messages.Code_CODE_FAILED,
		Message: fmt.Sprintf("%s of %s panicked: %s; nothing was changed", t.Name(), a.ID, actors.ErrorText(text, actors.ErrorTextBytesMax)),
	})
}

// slowTurn logs a handler that returned after the loop had continued without it, unless it
// took less than a tick.
func (m *master) slowTurn(a *activation, run *turnRun) {
	if ticks := m.r.env.Tick - a.Started; ticks > 1 {
		slow := run.requests[run.Current()]
		m.r.env.LoggerOf(slow.req.Call).Warn("slow handler; queries and other actors did not wait for it: do what takes time in a task (actors.Do)",
			"actor", a.ID.String(), "method", slow.Name(), "took_about", time.Duration(ticks)*m.r.env.Cfg.Limits.Tick)
	}
}

// abortTurn answers the turn that does not return. The turns of its batch whose results were not
// taken run again. The handler that still runs has only the batch.
func (m *master) abortTurn(a *activation) {
	run := a.running
	run.Yield()
	culprit := run.requests[run.Current()]
	m.r.env.LoggerOf(culprit.req.Call).Error("handler timed out; turn aborted", "actor", a.ID.String(), "method", culprit.Name())
	m.r.env.ObserveAt(a.pt.Number, EventOverstay, 0, a.ID.String(), "")
	m.failed(a, culprit, true, culprit.Name()+" did not return")
	a.running = nil
	m.active.End(a)
	m.release(a)
	a.requeue(slices.DeleteFunc(slices.Clone(run.requests[run.taken:]), func(t *turn) bool { return t == culprit }))
	m.conclude(culprit, &messages.Reply{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf(
		"%s of %s timed out after %v; its effects were discarded", culprit.Name(), a.ID, m.turnTime(a))})
	if culprit.Delivery != nil {
		m.delayFrom(a, culprit.From())
	}
	m.next(a)
}

// refuseBackingOff answers the queued requests of an actor that backs off for some ticks,
// except those that run no handler.
func (m *master) refuseBackingOff(a *activation, left uint64) {
	a.queue = slices.DeleteFunc(a.queue, func(t *turn) bool {
		if !t.NeedsState() {
			return false
		}
		code := messages.Code_CODE_FAILED
		if t.req.Call.GetCause() != nil {
			code = messages.Code_CODE_OVERLOADED // it is retried, and did not cause the failures
		}
		m.conclude(t, &messages.Reply{
			Code: code, RetryAfterMs: uint32(left * uint64(m.r.env.Cfg.Limits.Tick/time.Millisecond)),
			Message: fmt.Sprintf("%s is backing off after %d panics or timeouts; see the node's log", a.ID, a.backoff.Failures()),
		})
		return true
	})
}

// quarantined refuses a request that repeatedly failed its handler; nil: it may run.
func (m *master) quarantined(id actors.ActorID, t *turn) *messages.Reply {
	if !m.failures.Any() || t.Query() || t.req.Call.GetCause() != nil {
		return nil
	}
	n := m.failures.Quarantined(m.r.env.Tick, digestOf(t.req.Call))
	if n == 0 {
		return nil
	}
	return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf(
		"request quarantined for %v: %s of %s panicked or timed out on it %d times; nothing was changed, fix the handler", turns.QuarantineTime, t.Name(), id, n)}
}

// backoffOf is how many ticks an actor still backs off.
func (m *master) backoffOf(id actors.ActorID) uint64 {
	if a := m.active.Get(id); a != nil {
		return a.backoff.Left(m.r.env.Tick)
	}
	return 0
}
