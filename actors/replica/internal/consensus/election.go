package consensus

import (
	"cmp"

	"go.etcd.io/raft/v3"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// election decides when this replica stands for election.
type election struct {
	env       *shared.Env
	host      *Host
	roster    *roster
	raft      *machine
	transfers *transfers
	// heardAt is the tick of the newest message from a master.
	heardAt uint64
	// heardTime is the steady clock's time of that message, and tickedTime the time of the newest tick.
	heardTime, tickedTime int64
	// standAt is the tick at which to stand for election; 0: not planned.
	standAt uint64
	// campaigns counts the remaining ticks in which a replica that a split created stands for
	// election.
	campaigns int
	// credit accumulates the ticks of a distant replica; see isSkipped.
	credit uint64
}

// leavingSlowness slows down the election timer of a replica whose node must not have masterships,
// so that others are elected first. The replica still stands in the end, because there may be no
// other candidate.
const leavingSlowness = 4

// rankTicks separates the candidacies of the slaves after a master's link broke. It is time enough for
// a pre-vote and a vote with their syncs, so that the first candidate usually wins alone. Their round
// trips come on top.
const rankTicks = 3

// ticked handles a tick.
func (e *election) ticked() {
	e.tickRaft()
	e.campaign()
	if e.standAt > 0 && e.env.Tick >= e.standAt {
		e.standAt = 0
		// If an election has begun or ended since the plan, another candidate would only disturb it.
		if e.raft.lead == 0 && e.raft.role == raft.StateFollower && !e.transfers.leaving {
			e.stand()
		}
	}
}

func (e *election) tickRaft() {
	if e.heardAt == 0 {
		e.heardAt = e.env.Tick
	}
	if e.raft.role == raft.StateLeader {
		// All masters of a node send heartbeats at the same tick, so that they and their
		// answers share frames, which are most of what idle groups cost. On an idle
		// node raft's clock is slower for masters.
		if e.env.Tick%e.host.Network.HeartbeatTicks() == 0 {
			for range e.env.Cfg.Limits.HeartbeatTicks {
				e.raft.Tick()
			}
		}
		return
	}
	// heardAt may be ahead of the tick; see ticksArrived.
	if e.env.Tick <= e.heardAt || e.isSkipped() {
		return
	}
	silent := e.env.Tick - e.heardAt
	if !e.transfers.leaving || silent+1 < uint64(e.env.Cfg.Limits.ElectionTicks) {
		e.raft.Tick()
		return
	}
	if e.raft.lead != 0 {
		// Others may be elected from now on.
		if err := e.raft.ForgetLeader(); err != nil {
			e.env.Logger.Debug("raft did not forget its leader", "error", err)
		}
	}
	if silent%leavingSlowness == 0 {
		e.raft.Tick()
	}
}

// isSkipped reports whether raft misses this tick. That stretches its election timeout by the two round trips of
// a pre-vote and a vote. Otherwise a distant candidate would start again before its answers arrive.
func (e *election) isSkipped() bool {
	timeout := uint64(e.env.Cfg.Limits.ElectionTicks)
	stretched := timeout + e.env.TripTicks(2)
	e.credit = min(e.credit, stretched-1) + timeout
	if e.credit < stretched {
		return true
	}
	e.credit -= stretched
	return false
}

// ticksArrived places the newest message of a master between the ticks that arrived
// together: the ticks before it do not count against the master.
func (e *election) ticksArrived(t *call.Tick) {
	took, heard := t.Now-e.tickedTime, e.heardTime-e.tickedTime
	if e.heardAt == e.env.Tick && heard > 0 && heard <= took {
		e.heardAt += uint64(heard) * (t.Number - e.env.Tick) / uint64(took)
	}
	e.tickedTime = t.Now
}

// plan makes the slaves that have a vote stand for election in the order of their zones and replica IDs.
func (e *election) plan(dead uint64) {
	if !e.roster.conf.isVoter(e.env.ID) {
		return
	}
	rank := uint64(0)
	for _, id := range e.roster.conf.voters() {
		if id != dead && cmp.Or(e.roster.rank(id)-e.roster.rank(e.env.ID), cmp.Compare(id, e.env.ID)) < 0 {
			rank++
		}
	}
	e.standAt = e.env.Tick + 1 + (rankTicks+e.env.TripTicks(2))*rank
	e.env.Reached("a slave planned an election because a link broke")
	// The first in line has nobody to wait for, so the failover need not lose a tick.
	if rank == 0 && !e.transfers.leaving {
		e.standAt = 0
		e.raft.advance()
		e.stand()
	}
}

// campaign repeats the first election of a new group: the other replicas may not exist yet.
func (e *election) campaign() {
	// A candidate has won its pre-vote, so a majority exists. Standing again would discard its votes.
	if e.campaigns == 0 || e.raft.lead != 0 || e.raft.role == raft.StateCandidate {
		e.campaigns = 0
		return
	}
	e.campaigns--
	e.stand()
}

func (e *election) stand() {
	if !e.roster.conf.isVoter(e.env.ID) {
		return
	}
	e.env.At("replica.campaign")
	if err := e.raft.Campaign(); err != nil {
		e.env.Logger.Debug("raft did not start an election", "error", err)
	}
}
