package replica

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/messages"
)

// A slow or busy actor delays only its own commands. A batch that still runs at a tick ends
// after its current turn, so replies, workers and the time limit are shared out turn by turn.

// drainTicks is how long a transfer or a split waits for handlers. All other actors of the
// group wait with it.
const drainTicks = 3

// checkSlowActors handles the batches that still run at a tick.
func (m *master) checkSlowActors() {
	asOne := m.r.env.Planted("queue-timed-as-one")
	for _, a := range slices.Clone(m.active.Running()) {
		run := a.running
		ran := a.Ran(&run.Batch, m.r.env.Tick)
		switch {
		case asOne && run.Begun():
			ran = m.r.env.Tick - a.Started
		case run.Begun():
			run.Yield()
			m.takeFinished(run)
		}
		if ran > m.turnTicks(a) {
			m.abortTurn(a)
		} else if m.slow(a) {
			m.freeQueries(a)
		}
	}
}

// takeFinished takes the results that a running batch has so far. A failed send stays for
// turnsDone, which holds back the sends behind it.
func (m *master) takeFinished(run *turnRun) {
	for end := run.Current(); run.taken < end && m.mode.Allows(mode.Record); run.taken++ {
		if done := &run.Turns[run.taken]; done.Err != nil && done.Delivery != nil {
			return
		}
		m.r.env.Reached("a turn was answered while its batch ran")
		m.takeResult(run, run.taken)
	}
}

// returnTurns sends the unfinished turns of all busy actors to the next master. Handlers change
// nothing outside their batch, so those that still run have no effect.
func (m *master) returnTurns() {
	for _, a := range slices.Clone(m.active.Running()) {
		m.r.env.Reached("a busy actor returned its turns")
		m.takeFinished(a.running)
		m.active.End(a)
		m.release(a)
		for _, t := range a.queue {
			m.abandon(t, &messages.Reply{Code: messages.Code_CODE_NOT_MASTER})
		}
		a.queue = nil
		m.idle(a)
	}
}

// queuedAtOthers counts the requests that wait for the other busy actors of a partition.
func (m *master) queuedAtOthers(pt *apply.Partition, id actors.ActorID) int {
	n := 0
	for _, a := range m.active.Running() {
		if a.pt == pt && a.ID != id && len(a.queue) > batchTurnsMax {
			n += len(a.queue)
		}
	}
	return n
}

// slow reports whether an activation runs a batch that began in an earlier tick.
func (m *master) slow(a *activation) bool {
	return a != nil && a.running != nil && a.Started < m.r.env.Tick
}

// queryCommitted answers a query without waiting for the slow turn of its actor.
func (m *master) queryCommitted(req *call.Request, method *actors.Method) {
	m.finished(req)
	m.r.reader.Query(req, method)
}

// freeQueries takes the queries out of the queue of a slow actor.
func (m *master) freeQueries(a *activation) {
	a.queue = slices.DeleteFunc(a.queue, func(t *turn) bool {
		if !t.Query() {
			return false
		}
		t.read.answered = true
		m.queryCommitted(t.req, t.Method)
		return true
	})
}
