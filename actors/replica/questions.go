package replica

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
)

// question handles a question on the master.
func (m *master) question(req *call.Request) {
	m.started(req)
	q := req.Call.GetQuestion()
	m.r.env.ObserveAt(m.r.env.PartitionOf(req), EventRequest, 0, "", query.Name(q))
	if err := query.Check(q); err != nil {
		m.answer(req, actors.ToReply(err))
		return
	}
	if problem := m.overLimit(actors.ActorID{}, m.newTurn(req)); problem != nil {
		m.answer(req, problem)
		return
	}
	if q.GetOutcome() != nil {
		m.askOutcome(req)
		return
	}
	m.reads.arriveQuestion(req, func() {
		if q.GetFailing() != nil {
			m.failing.operate(req)
			return
		}
		if reply := m.r.reader.Answer(req); reply != nil {
			m.answer(req, reply)
			return
		}
		m.finished(req) // an open watch does not delay a transfer
	})
}
