package replica

import (
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
)

// at passes a fault point, fails returns whether an injected fault fails a step, and
// reached records a state in which guarantees are easily broken: for simulations, see
// package fault.
func (r *Replica) at(point string) { fault.Here(r.host.cfg.Faults, point) }

func (r *Replica) fails(point string) bool { return fault.Fails(r.host.cfg.Faults, point) }

func (r *Replica) reached(state string) { fault.Reached(r.host.cfg.Faults, state) }

func (r *Replica) reachedIf(there bool, state string) {
	if there {
		r.reached(state)
	}
}

// noteInherited records what a new master found pending.
func (m *master) noteInherited() {
	r := m.r
	r.reachedIf(len(m.rows.byActor) > 0, "a new master found committed effects that were not in the rows")
	r.reachedIf(m.outbox.count() > 0, "a new master found sends to deliver")
	r.reachedIf(len(m.tasks.open) > 0, "a new master found works to do")
}

// noteEnded records what was pending when a mastership ended.
func (m *master) noteEnded() {
	waiting := 0
	for _, b := range m.inFlight {
		waiting += len(b.replies)
	}
	r := m.r
	r.reachedIf(len(m.queue)+len(m.open.entry.GetTurns()) > 0, "a mastership ended with effects that were not proposed")
	r.reachedIf(len(m.inFlight) > 0, "a mastership ended with pending proposals")
	r.reachedIf(waiting > 0, "a mastership ended with replies behind the gate")
	r.reachedIf(len(m.reads.asked)+len(m.reads.arrived) > 0, "a mastership ended with queries to confirm")
	r.reachedIf(len(m.active.Running()) > 0, "a mastership ended with turns that ran")
}

// noteUnready records why a replica that is the master rejects a request.
func (r *Replica) noteUnready() {
	switch m := r.master; {
	case m == nil:
	case m.mode.Is(mode.Loading):
		r.reached("a request came to a master that was not ready")
	case m.mode.Is(mode.Transferring):
		r.reached("a request came to a master that handed over")
	case m.mode.Is(mode.Resetting):
		r.reached("a request came while a refused proposal was got over")
	default:
		r.reached("a request came to a master without a majority")
	}
}
