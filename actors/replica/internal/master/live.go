package master

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// Evaluate implements live.Master.
func (m *Master) Evaluate(req *call.Request) {
	if m.serves(req) {
		m.admitCall(req)
	}
}

// Check implements live.Master.
func (m *Master) Check(req *call.Request) {
	if m.serves(req) {
		m.ledger.started(req)
		m.reads.arriveQuestion(req, func() { m.ledger.answer(req, &messages.Reply{Code: messages.Code_CODE_OK}) })
	}
}

// TimersUnchanged implements live.Master.
func (m *Master) TimersUnchanged(id actors.ActorID, from uint64) bool {
	a := m.active.pool.Get(id)
	if a == nil || !a.warm || a.activatedAt >= from {
		return false
	}
	b := a.timersChanged
	return b == nil || (b.index != 0 && b.index < from)
}

// tickLiveQueries ends the waits of live queries. A master without a majority learns of no more changes,
// so it sends their subscribers elsewhere.
func (m *Master) tickLiveQueries() {
	if !m.liveQueries.Idle() && m.mode.Is(shared.BlockIsolated) {
		m.liveQueries.Redirect(m.ledger.masterElsewhere())
	}
	m.liveQueries.Tick()
}

// arriveEvaluation registers the evaluation of a live query. With a min_index, its subscribers accept
// any committed value that is new enough, so it needs no majority.
func (rs *reads) arriveEvaluation(c *messages.Call) *read {
	if c.GetMinIndex() == 0 {
		return rs.arrive()
	}
	return rs.arriveConfirmed()
}

// holdValue is holdReply for the value of a live query. Its index is exact, so that subscribers can
// order values. changed is the newest batch that may have a turn of the actor, or nil.
func (rs *reads) holdValue(rd *read, g heldReply, id actors.ActorID, changed *batch) {
	if b := rs.pipeline.open; changed == b && !plantedLiveInexactIndex(rs.env) {
		b.seal(id)
	}
	rd.executed = true
	rd.held = g
	rd.saw = changed
	rd.exact = rs.state.Applied
	rs.tryAnswer(rd)
}

// makeWay is called before an actor's turn is recorded. If a live query has seen the actor's turns in the open
// batch, the new turn needs a new entry. Otherwise no log index would have the query's value.
func (p *pipeline) makeWay(id actors.ActorID) {
	if len(p.open.sealed) > 0 && p.open.sealed[id] {
		p.open.partial = true
		p.closeOpen()
	}
}
