package replica

import (
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/messages"
)

// A client that stopped waiting can ask for the outcome of its request. If the request is
// known, its answer is returned once it is committed. If it is running, the answer waits.
// If it is unknown, it is fenced: an entry without a turn takes its number, so that it can
// never run. The client gets its answer when that entry is committed.
//
// Why a fence is safe: the request and its fence have the same number in the same session
// of the same partition, so one of them is first in the log. The master of a term has seen
// everything before it: it runs no turn until all entries of earlier terms are applied, it
// looks up a number before it runs the turn, and what an older master computes and does not
// commit is void. If the fence comes first, the request is answered CODE_FENCED; if the
// request comes first, it is found here.
//
// That memory can end in two ways. The client's own low-water mark may pass the number:
// then the request is refused as already answered, and does not run either. Or the session
// ends, at the earliest Limits.SessionTTL after the fence, which counts as a use of the
// session. A duplicate of the request that is still in flight by then would run. There is
// none: coordinators send a request only until its deadline, which
// coordinator.Limits.TimeoutMax keeps far below that time, and a link without progress for
// minutes is closed. Deduplication of requests relies on the same assumption.
//
// Conversely, a session may have ended before the outcome is requested: the request may
// have run and been forgotten. A number after the first of its session shows that there was
// a session; for the first one only the client knows how old the request is
// (AskOutcome.age_ms). An unknown request that is older than a session's lifetime is not
// fenced but reported as forgotten.

// askOutcome answers with the outcome of a request, now or when it is committed.
func (m *master) askOutcome(req *call.Request) {
	if !m.tryOutcome(req) {
		m.outcomes = append(m.outcomes, req)
	}
}

// tryOutcomes answers the questions whose requests have ended. It is called whenever turns
// may have ended or were committed, before anything new is proposed.
func (m *master) tryOutcomes() {
	waiting := m.outcomes
	m.outcomes = nil
	for _, req := range waiting {
		m.askOutcome(req)
	}
}

// dropOutcomes sends the waiting questions to another master.
func (m *master) dropOutcomes(code messages.Code) {
	for _, req := range m.outcomes {
		m.answer(req, &messages.Reply{Code: code, MasterNode: m.hint()})
	}
	m.outcomes = nil
}

// tryOutcome answers unless the request runs, or its end is not committed yet.
func (m *master) tryOutcome(req *call.Request) bool {
	ask := req.Call.GetQuestion().GetOutcome()
	pt := m.partOf(req).Partition
	id := m.knownID(pt, ask.GetRequest(), ask.GetKeyAlias())
	s := m.session(pt, id.GetClient())
	if a := knownAnswer(pt, s, id); a != nil {
		if a.Batch == 0 {
			m.sendOutcome(req, a)
		}
		return a.Batch == 0
	}
	if s.running.Get(id.GetSequence()) != nil {
		m.r.env.Reached("an outcome was asked for while the request ran")
		return false
	}
	unknown := s.Touched == 0 && !s.seen
	passed := id.GetSequence() != 0 && id.GetSequence() < max(s.LowWater, id.GetLowWater())
	tooOld := ask.GetAgeMs() > uint64(m.r.env.Cfg.Limits.SessionTTL)/1e6
	if passed || unknown && id.GetLowWater() > 1 || tooOld {
		if unknown && s.running.Count == 0 {
			delete(m.sessions, sessionID{pt.Offset, s.Client}) // nothing to remember
		}
		// A master that was cut off may not know what its successor does.
		m.reads.arriveQuestion(req, func() {
			m.answer(req, query.Encode(&messages.OutcomeOf{State: messages.OutcomeState_OUTCOME_STATE_FORGOTTEN}, m.r.rows.Applied))
		})
		return true
	}
	if m.r.env.Planted("fence-forgotten") {
		m.answer(req, query.Encode(&messages.OutcomeOf{State: messages.OutcomeState_OUTCOME_STATE_FENCED}, m.r.rows.Applied))
		return true
	}
	if s.full() {
		m.answer(req, s.fullReply())
		return true
	}
	m.fence(pt, s, id)
	return false
}

// knownAnswer finds the answer to a request. The row of an expired session is kept for a
// while and is still valid.
func knownAnswer(pt *apply.Partition, s *session, id *messages.RequestID) *apply.Answer {
	if a := s.Answers.Get(id.GetSequence()); a != nil {
		return a
	}
	if old := pt.StoredSession(s.Client); old != nil {
		return old.Answers.Get(id.GetSequence())
	}
	return nil
}

// sendOutcome returns a committed outcome.
func (m *master) sendOutcome(req *call.Request, a *apply.Answer) {
	out := &messages.OutcomeOf{
		State: messages.OutcomeState_OUTCOME_STATE_COMMITTED, Reply: a.Reply, ReplyDropped: a.Dropped, Index: a.Index, Method: a.Method,
	}
	switch {
	case a.Fenced:
		out.State = messages.OutcomeState_OUTCOME_STATE_FENCED
	case a.Rejection != nil:
		out.State, out.Rejection = messages.OutcomeState_OUTCOME_STATE_REJECTED, a.Rejection
	}
	m.answer(req, query.Encode(out, m.r.rows.Applied))
}

// fence takes a request's number, so that the request can never run.
func (m *master) fence(pt *apply.Partition, s *session, id *messages.RequestID) {
	m.r.env.At("replica.fence")
	m.r.env.ObserveAt(pt.Number, EventFence, 0, "", "")
	e := &messages.Turn{Request: id, Fenced: true, Offset: pt.Offset}
	b := m.open
	s.seen = true
	a := s.Add(e, m.clock.sessionTime(), 0, m.r.env.Cfg.Limits.StoredReplyBytes)
	a.Batch = b.number
	b.answers = append(b.answers, a)
	m.addTurn(e)
	b.bytes += 96
	m.r.env.Wake()
}

// fencedReply answers a request that arrives after its fence.
func fencedReply(a *apply.Answer) *messages.Reply {
	return &messages.Reply{
		Code: messages.Code_CODE_FENCED, Index: a.Index,
		Message: "the request is fenced and never runs: its outcome was requested before it arrived; retry with a new number or key",
	}
}
