package master

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// After downtime or in a backlog, a request can reach an actor before its overdue expiry timer does. The master then
// fires that timer ahead of the request. The log gets the same turn as from the queue of timers, whose own firing later
// finds the timer gone.
//
// Only hiding the state would not do: a pause or a release with a longer period would bring the actor back.

// expireFirst puts the deletion of an expired actor at the head of its batch.
func (rn *runner) expireFirst(a *activation, run *turnRun) {
	if !shared.Expires(a.Behavior) || a.damaged || (run.Start != nil && run.Start.Unreadable) {
		return
	}
	if len(run.requests) == 1 && run.requests[0].Fired.GetName() == protocol.ExpiryTimer {
		return
	}
	for i, due := range rn.env.OverdueExpiry(a.Behavior, a.timers, run.Now.UnixNano()) {
		// If this turn fails, the queue of timers retries and reports it.
		t := rn.ledger.startFiring(a.pt.Number, a.ID, &messages.Fired{Name: protocol.ExpiryTimer, Due: due}, func(*messages.Reply) {})
		run.requests = slices.Insert(run.requests, i, t)
	}
}

// hasExpired reports whether an active actor's next batch starts with its deletion.
func (rn *runner) hasExpired(a *activation) bool {
	return shared.Expires(a.Behavior) && rn.env.OverdueExpiry(a.Behavior, a.timers, rn.clock.Now()) != nil
}

// answerAfterExpiry calls answer once the committed state has no expired actor for a question to read. An actor
// whose deletion fails stays readable.
func (m *Master) answerAfterExpiry(req *call.Request, answer func()) {
	id, dues := m.reader.OverdueExpiry(req)
	pt := m.ledger.partOf(req).Partition
	if dues == nil || m.kinds.newer.versionOf(pt, id) > 0 {
		answer()
		return
	}
	if !m.mode.Allows(shared.ActivityBackground) {
		m.ledger.redirect(req)
		return
	}
	t := m.ledger.startFiring(pt.Number, id, &messages.Fired{Name: protocol.ExpiryTimer, Due: dues[0]}, func(reply *messages.Reply) {
		switch reply.GetCode() {
		case messages.Code_CODE_NOT_MASTER, messages.Code_CODE_OUTCOME_UNKNOWN:
			m.ledger.redirect(req)
		case messages.Code_CODE_OK: // perhaps because an uncommitted turn has changed the timer
			m.reads.arriveQuestion(req, func() { m.answerAfterExpiry(req, answer) }).saw = m.pipeline.newest[pt.Offset]
		default:
			m.reads.arriveQuestion(req, answer)
		}
	})
	m.runner.enqueue(t, id, m.env.Cfg.Behaviors[id.Kind])
}
