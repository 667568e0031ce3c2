package master

import (
	"fmt"
	"math"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/live"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Request handles a call or a question.
func (m *Master) Request(req *call.Request) {
	switch {
	case m.queueEarly(req):
	case !m.serves(req):
	case readsForSubscription(req):
		m.eventReads.waiting = append(m.eventReads.waiting, req)
		m.admitEventReads()
	case req.Call.GetQuestion().GetEnterGate() != nil:
		m.gates.enter(req)
	case req.Call.GetQuestion().GetLeaveGate() != nil:
		m.gates.leave(req)
	case req.Call.GetQuestion() != nil:
		m.admitQuestion(req, func() {})
	case live.IsLongPoll(req.Call):
		m.liveQueries.Add(req)
	default:
		m.admitCall(req)
	}
}

// serves reports whether the master takes a request now. If not, the request is answered or left to
// the reader.
func (m *Master) serves(req *call.Request) bool {
	if m.reader.Reject(req) {
		return false
	}
	if !m.mode.Allows(shared.ActivityServe) {
		m.noteBlocked()
		m.reader.WithoutMaster(req)
		return false
	}
	return true
}

// noteBlocked records why the master does not take a request.
func (m *Master) noteBlocked() {
	switch {
	case m.mode.Is(shared.BlockLoading):
		m.env.Reached("a request reached a master that was not ready")
	case m.mode.Is(shared.BlockTransferring):
		m.env.Reached("a request reached a master during a mastership transfer")
	case m.mode.Is(shared.BlockResetting):
		m.env.Reached("a request arrived during the recovery from a refused proposal")
	default:
		m.env.Reached("a request reached a master without a majority")
	}
}

// Pending is the number of unanswered requests, without those that wait for a transaction, for answers or for room. These
// may need this group to serve again.
func (m *Master) Pending() int {
	// A question for an outcome may concern one of the waiting requests, and would then wait as long.
	waiting := m.transactions.waitingRequests() + m.crowds.waitingRequests() + m.asks.waitingRequests() +
		m.ledger.congestion.waitingRequests()
	if waiting > 0 {
		return m.ledger.pending - waiting - len(m.dedup.outcomes)
	}
	return m.ledger.pending
}

// ReturnTurns sends the unfinished turns of all busy actors to the next master.
func (m *Master) ReturnTurns() {
	m.runner.endReadLocks(math.MaxUint64)
	m.runner.returnTurns()
}

// admitCall answers a call that must not run, or queues it at its actor.
func (m *Master) admitCall(req *call.Request) {
	m.ledger.started(req)
	m.admitTurn(m.ledger.newTurn(req))
}

// admitTurn is admitCall for a request that the ledger counts.
func (m *Master) admitTurn(t *turn) {
	req := t.req
	c := req.Call
	id := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
	if m.env.Observed() {
		m.env.ObserveRequest(req, shared.Event{
			Name: shared.EventRequest, Partition: m.env.PartitionOf(req), Actor: id.String(), Detail: c.GetMethod(),
		})
	}
	// These four cases run no handler. They come first, because they must work even if the program lacks the method.
	if d := t.Delivery; d.GetGiveUp() != "" {
		why := rejectionOfGivenUp(d)
		if why.GetCode() == protocol.TakenBack {
			m.runner.recall(t)
		}
		m.endSend(id, t, why)
		return
	}
	if why := t.Atomic.GetGiveUp(); why != nil {
		m.endSend(id, t, why)
		return
	}
	if t.Delivery != nil && apply.ErasesAnswers(id.Kind, c.GetMethod()) {
		m.eraseAnswers(t)
		return
	}
	if t.Delivery != nil && id.Kind == actors.SubscriptionKind && c.GetMethod() == protocol.EraseFromTopicsMethod {
		m.eraseFromTopics(t)
		return
	}
	b, method, problem := m.env.Method(c)
	t.Method = method
	isQuery := t.Query()
	// A repeated request gets its first answer, whatever this node's program knows.
	if !isQuery && !c.GetQuery() && c.GetRequest() != nil && !m.dedup.check(t) {
		return
	}
	if b == nil && m.env.Cfg.Behaviors[id.Kind] == nil && m.kinds.serveElsewhere(t) {
		return
	}
	if t.Delivery != nil && (problem != nil || m.verdicts.actors[id] != nil) { // other sends are spared the read
		if receiver, current := m.active.currentCommand(t); current != nil {
			b, method, problem = receiver, current, nil
			t.Method = current
		}
	}
	// An operator must be able to delete the actors of a kind that the program has dropped.
	if c.GetDelete() && m.env.Cfg.Behaviors[id.Kind] == nil {
		b, problem = m.active.standIn(t, id, problem)
	}
	if problem == nil {
		problem = misuse(c, b, method)
	}
	if problem == nil && messages.IsBuiltin(c.GetMethod()) {
		if err := m.kinds.programs.builtins(); err != nil {
			m.reads.answerError(t, actors.ToReply(err))
			return
		}
	}
	if problem == nil && t.Erase && !m.env.Writes(feature.Erasures) {
		problem = actors.ToReply(m.host.programs.require(feature.Erasures, "erasures"))
	}
	if problem != nil {
		if version := m.kinds.newer.versionOf(t.pt, id); version > 0 {
			m.kinds.refuseNewer(t, id, version) // that version may have the method
		} else {
			m.reads.answerError(t, problem)
		}
		return
	}
	// After dedup: a repetition of a running request must not be told that the request did
	// not run.
	if problem := m.overLimit(id, t); problem != nil {
		t.leaveSession()
		m.ledger.answer(req, problem)
		return
	}
	if problem := m.runner.quarantined(id, t); problem != nil {
		m.verdicts.turnFailed(t, problem.GetMessage(), false)
		m.reads.answerError(t, problem)
		return
	}
	if !m.ledger.congestion.holds(t, b) {
		m.queueTurn(t, b)
	}
}

// queueTurn passes a turn that may run to its actor.
func (m *Master) queueTurn(t *turn, b *actors.Behavior) {
	req := t.req
	id := t.actor()
	isQuery := t.Query()
	if t.mayOvertake(guard.Busy) {
		if a := m.active.pool.Get(id); m.runner.overtakes(a, req) {
			m.runner.queryCommitted(a, req, t.Method)
			return
		}
	}
	if req.Evaluation {
		t.read = m.reads.arriveEvaluation(req.Call)
	} else if isQuery && t.readLock() != nil {
		t.read = m.reads.arriveConfirmed() // the end of the lock asks the majority
	} else if isQuery {
		t.read = m.reads.arrive()
	}
	m.runner.enqueue(t, id, b)
}

// admitQuestion answers a question once a majority has confirmed the master, and everything committed by then
// is applied. So the answer shows every command that was answered before. admitQuestion calls read just before
// it reads the answer.
func (m *Master) admitQuestion(req *call.Request, read func()) {
	m.ledger.started(req)
	q := req.Call.GetQuestion()
	m.env.ObserveAt(m.env.PartitionOf(req), shared.EventRequest, 0, "", query.Name(q))
	// Permits, unlocks and hurries skip the limits: they let waiting work continue, so a refusal would prolong an overload.
	if q.GetPermits() != nil && m.limiter != nil {
		m.limiter.ask(req)
		return
	}
	if unlock := q.GetUnlock(); unlock != nil {
		m.runner.unlock(req, unlock)
		return
	}
	if hurry := q.GetHurry(); hurry != nil {
		m.transactions.takeHurry(req, hurry.GetSend())
		return
	}
	if err := query.Check(q); err != nil {
		m.ledger.answer(req, actors.ToReply(err))
		return
	}
	if problem := m.overLimit(actors.ActorID{}, m.ledger.newTurn(req)); problem != nil {
		m.ledger.answer(req, problem)
		return
	}
	if q.GetOutcome() != nil {
		m.dedup.askOutcome(req)
		return
	}
	answer := func() {
		read()
		if q.GetFailing() != nil {
			m.failing.Operate(req)
			return
		}
		if reply := m.reader.Answer(req); reply != nil {
			m.ledger.answer(req, reply)
			return
		}
		m.ledger.finished(req) // an open watch does not delay a transfer
	}
	m.reads.arriveQuestion(req, func() { m.answerAfterExpiry(req, answer) })
}

// endSend ends a send that its sender has given up, unless it has an answer.
func (m *Master) endSend(id actors.ActorID, t *turn, why *messages.Rejection) {
	if m.dedup.check(t) {
		m.recorder.recordEnd(id, t, why)
	}
}

// misuse returns the error for a method that cannot be called in this way, or nil.
func misuse(c *messages.Call, b *actors.Behavior, method *actors.Method) *messages.Reply {
	switch {
	case c.GetQuery() && (method == nil || !method.Query):
		return &messages.Reply{
			Code: messages.Code_CODE_INVALID,
			Message: fmt.Sprintf("%s.%s is a command, but the call marks it as a query; the caller and this node have different contracts",
				c.GetKind(), c.GetMethod()),
		}
	case method == nil || !method.Internal || c.GetCause() != nil || c.GetClaims().GetAttachment() != nil: // only nodes attach
	case method == b.JoinMethod():
		return &messages.Reply{
			Code:    messages.Code_CODE_INVALID,
			Message: fmt.Sprintf("%s is internal: it runs when a client joins over a WebSocket (docs/concepts/presence.md)", method),
		}
	default:
		return &messages.Reply{
			Code:    messages.Code_CODE_INVALID,
			Message: fmt.Sprintf("%s is internal: only sends, timers and the results of tasks can call it", method),
		}
	}
	return nil
}
