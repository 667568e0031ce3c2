package master

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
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
	// An actor without a readable state takes only turns that need none; see guard.Unreadable. An expiry is not among them.
	if !shared.Expires(a.Behavior) || a.damaged || (run.Start != nil && run.Start.Unreadable) {
		return
	}
	if len(run.requests) == 1 && run.requests[0].Fired.GetName() == protocol.ExpiryTimer {
		return // the batch is the expiry itself
	}
	for i, due := range rn.env.OverdueExpiry(a.Behavior, a.timers, run.Now.UnixNano()) {
		if rn.hasTimelyCommand(run, due) {
			return
		}
		// If this turn fails, the queue of timers retries and reports it.
		t := rn.ledger.startFiring(a.pt.Number, a.ID, &messages.Fired{Name: protocol.ExpiryTimer, Due: due}, func(*messages.Reply) {})
		run.requests = slices.Insert(run.requests, i, t)
	}
}

// noteArrival notes the time of a turn that will restart its actor's period. A timer has its due time instead.
func (rn *runner) noteArrival(a *activation, t *turn) {
	// Only the handler of a command restarts the period. A turn that is queued again keeps its first time.
	if shared.Expires(a.Behavior) && t.arrived == 0 && t.Fired == nil && t.NeedsState() && !t.Method.Query {
		t.arrived = rn.clock.Now()
	}
}

// holdsExpiry reports whether the turn of an expiry must wait for earlier work.
func (rn *runner) holdsExpiry(run *turnRun, t *turn, due int64) bool {
	return t.subjectTo(guard.TimelyWork) && (shared.PrecedeExpiry(run.act.timers, due) || rn.hasTimelyCommand(run, due))
}

// hasTimelyCommand reports whether a command that arrived before an expiry has yet to run. It may have waited for answers,
// a lock, a slow turn or a gate. Later commands don't count, so they can't put off the expiry without succeeding.
func (rn *runner) hasTimelyCommand(run *turnRun, due int64) bool {
	a := run.act
	among := func(list []*turn) bool {
		return slices.ContainsFunc(list, func(t *turn) bool { return t.arrived != 0 && t.arrived < due })
	}
	if a.crowd.waits() && slices.ContainsFunc(rn.crowds.visits, func(v *visit) bool { return v.act == a && among(v.turns) }) {
		return true
	}
	asking := slices.ContainsFunc(rn.asks.expiring[a.ID], func(w *askWait) bool { return among(w.turns) })
	return asking || among(run.requests) || among(a.queue)
}

// hasExpired reports whether an active actor's next batch may start with its deletion.
func (rn *runner) hasExpired(a *activation) bool {
	return shared.Expires(a.Behavior) && rn.env.OverdueExpiry(a.Behavior, a.timers, rn.clock.Now()) != nil
}

// answerAfterExpiry calls answer once the committed state has no expired actor for a question to read. An actor
// whose deletion fails stays readable.
func (m *Master) answerAfterExpiry(req *call.Request, answer func()) {
	id, dues := m.reader.OverdueExpiry(req)
	pt := m.ledger.partOf(req).Partition
	// A newer version may have a longer period, so this program must not delete its actors.
	if dues == nil || m.kinds.newer.versionOf(pt, id) > 0 {
		answer()
		return
	}
	if !m.mode.Allows(shared.ActivityBackground) {
		// The deletion is a new turn, which a pause, a transfer or a split would have to wait for.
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
