package replica

import (
	"go.etcd.io/raft/v3"

	"github.com/ringmaster/ringmaster/actors/internal/call"
)

// election decides when this replica stands for election.
type election struct {
	r *Replica
	// heardAt is the tick of the newest message from a master.
	heardAt uint64
	// heardTime is the steady clock's time then, tickedTime at the newest tick.
	heardTime, tickedTime int64
	// standAt is the tick at which to stand for election; 0: not planned.
	standAt uint64
	// campaigns is how many more ticks a replica that a split created stands for election.
	campaigns int
}

// partingSlowness is how much slower a replica stands for election that must not have
// masterships: others are elected first. It still does, because there may be no other
// candidate.
const partingSlowness = 4

// ticked passes a tick to raft.
func (e *election) ticked() {
	r := e.r
	if e.heardAt == 0 {
		e.heardAt = r.env.Tick
	}
	if r.role == raft.StateLeader {
		// All masters of a node send heartbeats at the same tick, so that they and their
		// answers share frames, which are most of what idle partitions cost. On an idle
		// node raft's clock is slower for masters.
		if r.env.Tick%r.host.heartbeatTicks() == 0 {
			for range r.env.Cfg.Limits.HeartbeatTicks {
				r.rn.Tick()
			}
		}
		return
	}
	if r.env.Tick <= e.heardAt {
		return
	}
	silent := r.env.Tick - e.heardAt
	if !r.transfers.leaving || silent+1 < uint64(r.env.Cfg.Limits.ElectionTicks) {
		r.rn.Tick()
		return
	}
	if r.lead != 0 {
		// Others may be elected from now on.
		if err := r.rn.ForgetLeader(); err != nil {
			r.env.Logger.Debug("raft did not forget its leader", "error", err)
		}
	}
	if silent%partingSlowness == 0 {
		r.rn.Tick()
	}
}

// adjustHeard places the newest message of a master between the ticks that arrived
// together: the ticks before it do not count against the master.
func (e *election) adjustHeard(t *call.Tick) {
	took, heard := t.Now-e.tickedTime, e.heardTime-e.tickedTime
	if e.heardAt == e.r.env.Tick && heard > 0 && heard <= took {
		e.heardAt += uint64(heard) * (t.Number - e.r.env.Tick) / uint64(took)
	}
}

// plan makes the slaves that have a vote stand for election in the order of their replica
// ids.
func (e *election) plan(dead uint64) {
	r := e.r
	if !r.conf.isVoter(r.env.ID) {
		return
	}
	rank := uint64(0)
	for _, id := range r.conf.voters() {
		if id < r.env.ID && id != dead {
			rank++
		}
	}
	e.standAt = r.env.Tick + 1 + 3*rank
	r.env.Reached("a slave planned an election because a link broke")
	if rank == 0 && !r.transfers.leaving {
		e.standAt = 0
		r.ready()
		e.stand()
	}
}

// campaign repeats the first election of a new group: the other replicas may not exist yet.
func (e *election) campaign() {
	r := e.r
	if e.campaigns == 0 || r.lead != 0 || r.role == raft.StateCandidate {
		e.campaigns = 0
		return
	}
	e.campaigns--
	e.stand()
}

func (e *election) stand() {
	r := e.r
	if !r.conf.isVoter(r.env.ID) {
		return
	}
	r.env.At("replica.campaign")
	if err := r.rn.Campaign(); err != nil {
		r.env.Logger.Debug("raft did not start an election", "error", err)
	}
}
