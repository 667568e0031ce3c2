package master

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// A client that stopped waiting can ask for the outcome of its request. If the session knows the request, the
// master returns its answer once that is committed. If the request is running, the question waits. If the
// request is unknown, the master fences it: an entry takes its number without running a handler, so that the
// request can never run. The client gets its answer when that entry is committed.
//
// Why a fence is safe: the request and its fence have the same number in the same session of the same
// partition, so one of them is first in the log. The master of a term has seen all earlier entries: it runs no
// turn until all entries of earlier terms are applied, it looks up a number before it runs the turn, and what
// an older master computes and does not commit is void. If the fence comes first, the request is answered
// CODE_FENCED; if the request comes first, tryOutcome finds its answer.
//
// The partition can forget a fence in two ways. The client's own low-water mark may pass the number: then the
// request is refused as already answered, and does not run either. Or the session ends, at the earliest
// Limits.SessionTTL after the fence, which counts as a use of the session. A duplicate of the request that is
// still in flight by then would run. No such duplicate exists: coordinators send a request only until its
// deadline, which coordinator.Limits.TimeoutMax keeps far below that time, and a link without progress for
// minutes is closed. Deduplication of requests relies on the same assumption.
//
// Conversely, a session may have ended before the outcome is requested: the request may have run and been
// forgotten. A number after the first of its session shows that there was a session; for the first number,
// only the client knows the request's age (AskOutcome.age_ms). An unknown request that is older than a
// session's lifetime is not fenced but reported as forgotten.

// askOutcome answers with the outcome of a request, now or when it is committed.
func (d *dedup) askOutcome(req *call.Request) {
	if !d.tryOutcome(req, false) {
		d.outcomes = append(d.outcomes, req)
	}
}

// tryOutcomes answers the questions whose requests have ended. It is called whenever turns
// may have ended or were committed, before anything new is proposed.
func (d *dedup) tryOutcomes() {
	waiting := d.outcomes
	d.outcomes = nil
	for _, req := range waiting {
		if !d.tryOutcome(req, true) {
			d.outcomes = append(d.outcomes, req)
		}
	}
}

// dropOutcomes sends the waiting questions to another master.
func (d *dedup) dropOutcomes() {
	for _, req := range d.outcomes {
		d.ledger.redirect(req)
	}
	d.outcomes = nil
}

// tryOutcome answers a question for an outcome. It returns false while the request runs, or while its answer
// or fence is uncommitted. again is set if it has returned false before.
func (d *dedup) tryOutcome(req *call.Request, again bool) bool {
	ask := req.Call.GetQuestion().GetOutcome()
	pt := d.ledger.partOf(req).Partition
	id := d.sessions.knownID(pt, ask.GetRequest(), ask.GetKeyAlias())
	s := d.sessions.get(pt, id.GetClient())
	a, err := knownAnswer(pt, s, id, again)
	if err != nil {
		d.ledger.answer(req, actors.ToReply(rows.ReadError(err)))
		return true
	}
	if a != nil {
		if a.Batch == 0 {
			d.sendOutcome(req, pt, s.Client, d.sessions.left(pt, a))
		}
		return a.Batch == 0
	}
	if t := s.running.Get(id.GetSequence()); t != nil {
		d.env.Reached("an outcome was asked for while the request ran")
		refusal := d.active.pool.Get(t.actor()).refusalOfStalled(d.env)
		// A stalled transaction may last as long as an outage, and waiting questions would fill the partition's queue.
		if refusal != nil {
			d.ledger.answer(req, refusal)
		}
		return refusal != nil
	}
	unknown := s.Touched == 0 && !s.seen
	passed := id.GetSequence() != 0 && id.GetSequence() < max(s.LowWater, id.GetLowWater())
	tooOld := ask.GetAgeMs() > uint64(d.env.Cfg.Limits.SessionTTL)/1e6
	// The request may have run although its answer is gone, and a fence would claim that it has not.
	if passed || (unknown && id.GetLowWater() > 1) || tooOld {
		// A master that was cut off may not know what its successor does.
		d.reads.arriveQuestion(req, func() {
			forgotten := &messages.OutcomeOf{State: messages.OutcomeState_OUTCOME_STATE_FORGOTTEN}
			d.ledger.answer(req, query.Encode(forgotten, d.state.Applied))
		})
		return true
	}
	if d.plantedFenceForgotten(req) {
		return true
	}
	if s.full() {
		// A fence takes the place of an answer.
		d.ledger.answer(req, s.fullReply())
		return true
	}
	d.fence(pt, s, id)
	return false
}

// knownAnswer finds the answer to a request. The row of an expired session is kept for a
// while and is still valid.
func knownAnswer(pt *apply.Partition, s *session, id *messages.RequestID, again bool) (*apply.Answer, error) {
	if a := s.Answers.Get(id.GetSequence()); a != nil || s.unreadable != nil {
		return a, s.unreadable
	}
	if again && s.running.Get(id.GetSequence()) != nil {
		return nil, nil // the row lacked the answer at first, and decoding it in each pass would starve the running requests
	}
	old, err := pt.StoredSession(s.Client)
	if old == nil {
		return nil, err
	}
	return old.Answers.Get(id.GetSequence()), nil
}

// sendOutcome returns a committed outcome.
func (d *dedup) sendOutcome(req *call.Request, pt *apply.Partition, client string, a *apply.Answer) {
	a, err := d.withReply(pt, client, a)
	if err != nil {
		d.ledger.answer(req, actors.ToReply(rows.ReadError(err)))
		return
	}
	out := &messages.OutcomeOf{
		State: messages.OutcomeState_OUTCOME_STATE_COMMITTED, Reply: a.Reply, ReplyDropped: a.Dropped, Index: a.Index,
		Method: a.Method,
	}
	switch {
	case a.Fenced:
		out.State = messages.OutcomeState_OUTCOME_STATE_FENCED
	case a.Rejection != nil:
		out.State, out.Rejection = messages.OutcomeState_OUTCOME_STATE_REJECTED, a.Rejection
	}
	d.ledger.answer(req, query.Encode(out, d.state.Applied))
}

// fence takes a request's number, so that the request can never run.
func (d *dedup) fence(pt *apply.Partition, s *session, id *messages.RequestID) {
	d.env.At("replica.fence")
	d.env.ObserveAt(pt.Number, shared.EventFence, 0, "", "")
	e := &messages.Turn{Request: id, Fenced: true, Offset: pt.Offset}
	b := d.pipeline.open
	s.seen = true
	d.sessions.addUncommitted(s, e, b)
	d.pipeline.addTurn(e)
	b.bytes += turnOverhead
	d.env.Wake()
}

// fencedReply answers a request that arrives after its fence.
func fencedReply(a *apply.Answer) *messages.Reply {
	return &messages.Reply{
		Code: messages.Code_CODE_FENCED, Index: a.Index,
		Message: "the request is fenced and never runs: its outcome was requested before it arrived; retry with a new number or key",
	}
}
