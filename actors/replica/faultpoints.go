package replica

import "github.com/ringmaster/ringmaster/actors/replica/internal/mode"

// noteInherited records what a new master found pending.
func (m *master) noteInherited() {
	r := m.r
	r.env.ReachedIf(len(m.rows.byActor) > 0, "a new master found committed effects that were not in the rows")
	r.env.ReachedIf(m.outbox.count() > 0, "a new master found sends to deliver")
	r.env.ReachedIf(len(m.tasks.open) > 0, "a new master found works to do")
}

// noteEnded records what was pending when a mastership ended.
func (m *master) noteEnded() {
	waiting := 0
	for _, b := range m.inFlight {
		waiting += len(b.replies)
	}
	r := m.r
	r.env.ReachedIf(len(m.queue)+len(m.open.entry.GetTurns()) > 0, "a mastership ended with effects that were not proposed")
	r.env.ReachedIf(len(m.inFlight) > 0, "a mastership ended with pending proposals")
	r.env.ReachedIf(waiting > 0, "a mastership ended with replies behind the gate")
	r.env.ReachedIf(len(m.reads.asked)+len(m.reads.arrived) > 0, "a mastership ended with queries to confirm")
	r.env.ReachedIf(len(m.active.Running()) > 0, "a mastership ended with turns that ran")
}

// noteUnready records why a replica that is the master rejects a request.
func (r *Replica) noteUnready() {
	switch m := r.master; {
	case m == nil:
	case m.mode.Is(mode.Loading):
		r.env.Reached("a request came to a master that was not ready")
	case m.mode.Is(mode.Transferring):
		r.env.Reached("a request came to a master that handed over")
	case m.mode.Is(mode.Resetting):
		r.env.Reached("a request came while a refused proposal was got over")
	default:
		r.env.Reached("a request came to a master without a majority")
	}
}
