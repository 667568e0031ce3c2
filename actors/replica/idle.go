package replica

import "go.etcd.io/raft/v3"

// Roused reports to the node's root actor that a replica needs its next tick on time.
type Roused struct{}

// Resting reports whether the node is idle: no replica has entries to write as rows, a
// timer that is due soon, a pending call, a group that changes, or a silent master. It is
// called on the loop.
//
// An idle node wakes up less often: it gets its ticks a few at a time, and each replica
// handles all of them. New work in any replica ends that.
func (h *Host) Resting() bool {
	for _, r := range h.present {
		if !r.idle() {
			return false
		}
	}
	return h.write == nil && h.masters.Rounds.Idle()
}

// Rest sets, at each tick, whether the node is idle.
func (h *Host) Rest(is bool) { h.idle, h.ticked = is, true }

func (h *Host) endIdle() {
	h.idle = false
	h.node.ToParent(&Roused{})
}

// RestTicks is the number of ticks between two heartbeats of the masters on an idle node,
// and the most that it gets at once: half an election timeout.
func (h *Host) RestTicks() uint64 {
	beat, election := h.node.Cfg.Limits.HeartbeatTicks, h.node.Cfg.Limits.ElectionTicks
	return uint64(max(beat, min(2*beat, election/2)))
}

// heartbeatTicks is the current number of ticks between two heartbeats.
func (h *Host) heartbeatTicks() uint64 {
	if h.idle {
		return h.RestTicks()
	}
	return uint64(h.node.Cfg.Limits.HeartbeatTicks)
}

func (r *Replica) idle() bool {
	switch {
	case r.rn == nil, r.removal.muted, r.transfers.leaving, r.removal.due(), r.splitDue():
		return false
	case r.lead == 0, r.election.standAt != 0, r.transfers.current != nil:
		return false
	case r.rows.Waiting()+len(r.snapshots.outgoing)+len(r.snapshots.trailing) > 0, r.reader.Watching(), r.snapshots.incoming != nil:
		return false
	case r.role == raft.StateLeader:
		return r.leading != nil && r.leading.moves.possible() && r.leading.moves.progress.step.kind == stepNone && r.leading.master.Idle()
	}
	return r.env.Tick-r.election.heardAt <= r.host.RestTicks()+uint64(r.env.Cfg.Limits.HeartbeatTicks) && !r.reader.Reading()
}
