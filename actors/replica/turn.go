package replica

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// turn is a request to an actor, with what the master needs to answer it.
type turn struct {
	turns.Request
	req     *call.Request
	pt      *apply.Partition
	digest  uint64
	session *session
	again   []*call.Request // the same request, repeated while it runs
	read    *read           // for queries
	took    time.Duration
	slow    bool // it ran on a worker
}

func (m *master) newTurn(req *call.Request) *turn {
	return &turn{req: req, pt: m.partOf(req).Partition, Request: turns.Request{Payload: req.Call.GetPayload(), Delivery: req.Call.GetCause().GetDelivery()}}
}

// turnRun is a batch of turns on its way to an activation and back.
type turnRun struct {
	turns.Batch
	act        *activation
	master     *master
	generation uint64
	requests   []*turn // in the order of Batch.Turns
	// taken counts the turns whose results the master took while the batch still ran.
	taken int
}

// batchTurnsMax limits the turns of a batch, because a slow actor returns most of them unrun.
const batchTurnsMax = 256

// spareRuns keeps finished batches for reuse. New ones would not be in the processor's cache.
type spareRuns []*turnRun

// spareRunsMax limits the batches that are kept after a burst.
const spareRunsMax = 1024

func (s *spareRuns) get() *turnRun {
	last := len(*s) - 1
	if last < 0 {
		return &turnRun{}
	}
	run := (*s)[last]
	(*s)[last], *s = nil, (*s)[:last]
	return run
}

func (s *spareRuns) put(run *turnRun) {
	if len(*s) < spareRunsMax {
		*run = turnRun{}
		*s = append(*s, run)
	}
}

// abandon answers a turn whose effects are dropped.
func (m *master) abandon(t *turn, reply *messages.Reply) {
	m.endRunning(t)
	if t.read != nil {
		t.read.answered = true
	}
	for _, again := range t.again {
		m.answer(again, cloneReply(reply))
	}
	t.again = nil
	m.answer(t.req, reply)
}

func (m *master) endRunning(t *turn) {
	if t.session != nil {
		t.session.running.Remove(t.req.Call.GetRequest().GetSequence())
		t.session = nil
	}
}

func cloneReply(r *messages.Reply) *messages.Reply {
	return &messages.Reply{
		Code: r.GetCode(), Payload: r.GetPayload(), Rejection: r.GetRejection(), Message: r.GetMessage(),
		MasterNode: r.GetMasterNode(), RetryAfterMs: r.GetRetryAfterMs(), NeedsProgram: r.GetNeedsProgram(), Replayed: true,
	}
}

// start sends the queued turns to the activation, if it is free.
func (m *master) start(a *activation) {
	if a.running != nil || len(a.queue) == 0 {
		return
	}
	if left := a.backoff.Left(m.r.env.Tick); left > 0 {
		if m.refuseBackingOff(a, left); len(a.queue) == 0 {
			m.idle(a)
			return
		}
	}
	if !a.warm && m.awaitsState(a) {
		return
	}
	run := m.r.host.spareRuns.get()
	run.act, run.master, run.generation = a, m, m.generation
	run.Now, run.Seed = time.Unix(0, m.clock.now()), m.r.env.Cfg.Rand.Uint64()
	if !a.warm {
		m.warm(a, run)
	}
	run.requests, a.queue = a.queue, nil
	if len(run.requests) > batchTurnsMax {
		run.requests, a.queue = slices.Clip(run.requests[:batchTurnsMax]), run.requests[batchTurnsMax:]
	}
	m.resolveTimers(a, run)
	if len(run.requests) == 0 {
		a.warm = a.warm && run.Start == nil // its start was not sent
		m.next(a)
		return
	}
	run.Make(len(run.requests))
	for i, t := range run.requests {
		run.Turns[i].Request, run.Turns[i].Span = t.Request, t.req.Span
	}
	a.running = run
	m.active.Start(a, m.r.env.Tick)
	m.r.host.turns.Run(&a.Activation, run, m.r.env.PID)
}

// resolveTimers looks up the methods of the timers in a batch. Timers that are no longer
// set are answered here.
func (m *master) resolveTimers(a *activation, run *turnRun) {
	run.requests = slices.DeleteFunc(run.requests, func(t *turn) bool {
		if t.Fired == nil || t.Method != nil {
			return false
		}
		change := findTimer(a.timers, t.Fired)
		timer := change.GetTimer()
		if timer == nil {
			m.r.env.Reached("a timer was changed just before it fired")
			m.abandon(t, &messages.Reply{Code: messages.Code_CODE_OK})
			return true
		}
		method, ok := a.Behavior.Method(timer.GetMethod())
		if !ok && !t.Fired.GetGiveUp() {
			m.abandon(t, &messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: fmt.Sprintf(
				"%s has no method %q, which its timer %q calls", a.ID.Kind, timer.GetMethod(), t.Fired.GetName())})
			return true
		}
		t.Method, t.Payload = method, timer.GetPayload()
		if trace := change.GetTrace(); trace != nil && t.req.Span == nil {
			t.req.Call.Method, t.req.Call.Trace = timer.GetMethod(), trace
			m.r.env.Trace(t.req)
		}
		return false
	})
}

// turnsDone takes the results of a batch. Those of an earlier mastership, or of before a
// reset, are dropped: their requests were answered.
func (r *Replica) turnsDone(run *turnRun) {
	m, a := run.master, run.act
	r.env.At("replica.turnsDone")
	if r.master != m || run.generation != m.generation || a.running != run {
		r.env.Reached("turns ended after their mastership")
		return
	}
	a.running = nil
	m.active.End(a)
	if run.Detached {
		m.slowTurn(a, run)
	}
	if run.Detached || run.NotActivated {
		m.release(a)
	}
	if r.env.Planted("turns-reordered") {
		slices.Reverse(run.requests[run.taken:])
		slices.Reverse(run.Turns[run.taken:])
	}
	var unrun, failed []*turn
	for i := run.taken; i < len(run.requests); i++ {
		t, done := run.requests[i], &run.Turns[i]
		switch {
		case !done.Ran:
			unrun = append(unrun, t)
		case done.Panic != nil:
			m.panicked(a, t, done.Panic)
			failed = append(failed, t)
		default:
			m.takeResult(run, i)
			if done.Err != nil {
				failed = append(failed, t)
			}
		}
	}
	if len(unrun) > 0 {
		a.requeue(unrun)
	}
	for _, t := range failed {
		if t.Delivery != nil {
			m.delayFrom(a, t.From())
		}
	}
	if a.Started < r.env.Tick && len(a.queue) > 0 {
		m.freeQueries(a)
	}
	if !run.Detached { // the watchdog may still read that one
		r.host.spareRuns.put(run)
	}
	m.next(a)
}

// takeResult takes the result of a turn whose handler returned.
func (m *master) takeResult(run *turnRun, i int) {
	t, done := run.requests[i], &run.Turns[i]
	t.slow = run.OnWorker
	m.effects(run.act, t, done)
	if !t.Query() && done.Err == nil && m.r.env.Planted("turns-repeated") {
		m.record(run.act, t, &done.Effects, &messages.Reply{})
	}
}

// requeue puts turns that did not run back at the head of the queue.
func (a *activation) requeue(unrun []*turn) {
	for _, t := range unrun {
		if t.Fired != nil {
			t.Method, t.Payload = nil, nil // the timer is looked up again
		}
	}
	a.queue = append(unrun, a.queue...)
}

// next runs what is queued at a free activation.
func (m *master) next(a *activation) {
	if len(a.queue) > 0 {
		m.start(a)
	} else {
		m.idle(a)
	}
}

// effects adds the effects of a turn to the open entry. The reply waits for its commit.
func (m *master) effects(a *activation, t *turn, done *turns.Turn) {
	if m.r.env.Observed() {
		m.r.env.ObserveAt(a.pt.Number, EventTurn, 0, a.ID.String(), t.Name())
	}
	if t.req.Span != nil {
		t.req.Span.Phase(waitAfter(t, done))
	}
	reply := &messages.Reply{Code: messages.Code_CODE_OK, Payload: done.Effects.Reply}
	if done.Effects.Rejection != nil {
		reply.Code, reply.Rejection = messages.Code_CODE_REJECTED, done.Effects.Rejection
	}
	if done.Err != nil {
		reply = actors.ToReply(done.Err)
	}
	if t.read != nil {
		m.reads.executed(t.read, gated{t.req, reply})
		return
	}
	switch {
	case done.Err != nil:
		m.refused(t, reply)
	case done.Effects.Stale:
		m.abandon(t, reply) // the timer was no longer set: nothing happened
	default:
		t.took = done.Took
		m.record(a, t, &done.Effects, reply)
	}
}

// refused answers a failed send, timer or task. An uncommitted state may have caused the
// failure, so the answer waits for its commit.
func (m *master) refused(t *turn, reply *messages.Reply) {
	if t.req.Call.GetCause() == nil {
		m.conclude(t, reply)
		return
	}
	m.endRunning(t)
	b := m.partOf(t.req).newest
	for _, req := range append([]*call.Request{t.req}, t.again...) {
		g := gated{req, cloneReply(reply)}
		if b == nil {
			m.answer(g.req, g.reply)
		} else {
			b.replies = append(b.replies, g)
		}
	}
}
