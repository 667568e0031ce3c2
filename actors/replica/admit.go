package replica

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/messages"
)

// started and finished count a request, from when it is taken until it is answered.
func (m *master) started(req *call.Request) {
	m.requests++
	*m.pendingLike(req)++
	m.r.env.Trace(req)
}

func (m *master) finished(req *call.Request) {
	m.requests--
	*m.pendingLike(req)--
}

// pendingLike returns the counter of a request. Each partition has one for clients, and one for
// what actors, timers and tasks cause: neither must block the other.
func (m *master) pendingLike(req *call.Request) *int {
	part := m.partOf(req)
	if req.Call.GetCause() != nil {
		return &part.caused
	}
	return &part.called
}

func (m *master) take(req *call.Request) {
	m.started(req)
	c := req.Call
	id := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
	if m.r.env.Observed() {
		m.r.env.ObserveAt(m.r.env.PartitionOf(req), EventRequest, 0, id.String(), c.GetMethod())
	}
	t := m.newTurn(req)
	if d := t.Delivery; d.GetGiveUp() != "" {
		m.endSend(id, t, d)
		return
	}
	b, method, problem := m.r.env.Method(c)
	t.Method = method
	query := t.Query()
	// A repeated request gets its first answer, whatever this node's program knows.
	if !query && !c.GetQuery() && c.GetRequest() != nil && !m.admit(t) {
		return
	}
	if b == nil && m.r.env.Cfg.Behaviors[id.Kind] == nil && m.serveElsewhere(t) {
		return
	}
	if c.GetDelete() && m.r.env.Cfg.Behaviors[id.Kind] == nil {
		b, problem = m.standIn(t.pt, id, problem)
	}
	if problem == nil {
		problem = misuse(c, method)
	}
	if problem != nil {
		if version := m.newer.versionOf(t.pt, id); version > 0 {
			m.refuseNewer(t, id, version) // that version may have the method
		} else {
			m.conclude(t, problem)
		}
		return
	}
	// After admit: a repetition of a running request must not be told that the request did
	// not run.
	if problem := m.overLimit(id, t); problem != nil {
		m.endRunning(t)
		m.answer(req, problem)
		return
	}
	if problem := m.quarantined(id, t); problem != nil {
		m.conclude(t, problem)
		return
	}
	if query && m.slow(m.active.Get(id)) {
		m.queryCommitted(req, method)
		return
	}
	if query {
		t.read = m.reads.arrive()
	}
	a := m.activation(t.pt, id, b)
	a.queue = append(a.queue, t)
	m.start(a)
}

// overLimit refuses a request over a limit.
func (m *master) overLimit(id actors.ActorID, t *turn) *messages.Reply {
	if problem := m.refuseForSpace(id, t); problem != nil {
		return problem
	}
	alike, limit := *m.pendingLike(t.req), m.r.env.Cfg.Limits.QueuedRequests
	switch {
	case alike > limit && alike > limit+min(limit, m.queuedAtOthers(t.pt, id)) || m.r.env.Fails("replica.refuseRequest"):
		m.r.env.Reached("a partition had too many requests")
		return &messages.Reply{
			Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 50,
			Message: fmt.Sprintf("partition %d has too many pending requests (%d); retry later", t.pt.Number, alike-1),
		}
	case !t.Query() && t.Delivery == nil && m.outbox.full(id):
		m.r.env.Reached("an actor had too many pending sends")
		// Sends from other actors are still accepted: otherwise two actors that wait for
		// each other would block forever.
		return &messages.Reply{
			Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 200,
			Message: fmt.Sprintf("%s has too many undelivered sends (%d); receivers are slow or unreachable, retry later", id, m.outbox.waiting[id]),
		}
	}
	return nil
}

// endSend ends a send that was discarded, or that failed its receiver's handler too often.
func (m *master) endSend(id actors.ActorID, t *turn, d *messages.Delivery) {
	if m.admit(t) {
		m.recordEnd(id, t, &messages.Rejection{Code: "failed", Message: d.GetGiveUp()})
	}
}

// misuse returns why a method cannot be called in this way; nil: it can.
func misuse(c *messages.Call, method *actors.Method) *messages.Reply {
	switch {
	case c.GetQuery() && (method == nil || !method.Query):
		return &messages.Reply{Code: messages.Code_CODE_INVALID, Message: fmt.Sprintf("%s.%s is a command, but the call marks it as a query; the caller and this node have different contracts", c.GetKind(), c.GetMethod())}
	case method != nil && method.Internal && c.GetCause() == nil:
		return &messages.Reply{Code: messages.Code_CODE_INVALID, Message: fmt.Sprintf("%s is internal: only sends, timers and the results of tasks can call it", method)}
	}
	return nil
}

// admit looks up a numbered command in its session. False means that it was answered here,
// or waits for the first attempt's answer.
func (m *master) admit(t *turn) bool {
	id := m.knownID(t.pt, t.req.Call.GetRequest(), t.req.Call.GetKeyAlias())
	t.digest = digestOf(t.req.Call)
	if m.r.env.Planted("no-dedup") || t.Delivery != nil && m.r.env.Planted("outbox-replayed") {
		return true
	}
	s := m.session(t.pt, id.GetClient())
	d := t.Delivery
	if d == nil && s.Touched == 0 && !s.seen && id.GetLowWater() > 1 {
		m.r.env.Reached("a session was not remembered")
		m.conclude(t, &messages.Reply{Code: messages.Code_CODE_SESSION_EXPIRED, Message: "session expired: earlier attempts of the request may have run; read the actor's state, then continue with a new session"})
		return false
	}
	s.seen = true
	s.Raise(id.GetLowWater())
	if a := s.Answers.Get(id.GetSequence()); a != nil {
		m.replay(t, a, id != t.req.Call.GetRequest())
		return false
	}
	if id.GetSequence() != 0 && id.GetSequence() < s.LowWater {
		m.r.env.Reached("a request came late whose answer its client had")
		m.conclude(t, &messages.Reply{Code: messages.Code_CODE_SESSION_EXPIRED, Message: "the client has already confirmed the answer to this request"})
		return false
	}
	if first := s.running.Get(id.GetSequence()); first != nil {
		if !t.repeats(first.digest, first.content()) {
			m.conclude(t, conflict())
			return false
		}
		m.r.env.Reached("a retry came while the first attempt ran")
		first.again = append(first.again, t.req)
		return false
	}
	if d != nil && !m.admitDelivery(t, d) {
		return false
	}
	if d == nil && s.full() {
		m.conclude(t, s.fullReply())
		return false
	}
	s.running.Add(id.GetSequence(), t)
	t.session = s
	return true
}

// replay repeats the stored answer, but not before the original is committed.
func (m *master) replay(t *turn, a *apply.Answer, byAlias bool) {
	if !a.Fenced && !t.repeats(a.Digest, a.Content) {
		m.conclude(t, conflict())
		return
	}
	reply := m.replyOf(a)
	reply.Replayed, reply.ByAlias = true, byAlias
	if a.Batch != 0 && !m.r.env.Planted("dup-ungated") {
		m.r.env.Reached("a retry came while the first attempt was not committed")
		b := m.batch(a.Batch)
		b.replies = append(b.replies, gated{t.req, reply})
		return
	}
	m.answer(t.req, reply)
}

func (m *master) replyOf(a *apply.Answer) *messages.Reply {
	if a.Fenced {
		m.r.env.Reached("a request came after its fence")
		return fencedReply(a)
	}
	reply := &messages.Reply{Code: messages.Code_CODE_OK, Payload: a.Reply, Index: a.Index}
	if a.Rejection != nil {
		reply.Code, reply.Rejection = messages.Code_CODE_REJECTED, a.Rejection
	}
	if a.Dropped {
		m.r.env.Reached("the answer to a retry was too large to be kept")
		reply.ReplyDropped = a.Rejection == nil
		reply.Message = "the request had already run; its reply was too large to be stored for retries"
	}
	return reply
}

func conflict() *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_CONFLICT, Message: "the request number or idempotency key was already used for another request; use a new one"}
}
