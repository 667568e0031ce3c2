package ringowner

import (
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// joinPatience is how much longer than Limits.JoinStable a node may wait while no group moves or
// splits. A registration and a split take seconds.
const joinPatience = time.Minute

// joining lists the nodes that report, and wait to be registered or for their first replicas.
func joining(p *planner, ms *membership) []*messages.JoiningNode {
	c := p.cluster
	var list []*messages.JoiningNode
	var queue *moveQueue
	for _, id := range slices.Sorted(maps.Keys(c.reports)) {
		state := c.memberState(id)
		if !c.reporting(id) || ring.IsFormer(c.table, id) || c.replicasOn(id) > 0 ||
			excluded(state) || state == messages.StandingState_STANDING_STATE_QUARANTINED {
			continue
		}
		n := &messages.JoiningNode{
			NodeId: id, Name: c.reports[id].GetMember().GetName(), Registered: ring.MemberByID(c.table, id) != nil,
			WaitedMs: uint64((c.now - c.contactOf(id).firstAt) / 1e6),
			NormalMs: uint64((c.cfg.Limits.JoinStable + joinPatience).Milliseconds()),
		}
		switch stable := c.stableIn(id) == 0; {
		case !n.GetRegistered() && ms.rejections[id] != "":
			n.Reason = ms.rejections[id]
		case !n.GetRegistered():
			n.Reason = "the ring owner has not registered it yet"
		case !stable && c.contactOf(id).interruptions > 0:
			n.Reason = "restarts or gaps in the reports to the ring owner have prolonged --join-stable"
		case !stable:
			n.Reason = "a new node must first run for --join-stable"
		default:
			if queue == nil {
				queue = &moveQueue{planner: p, blocked: p.movesBlocked(), steps: p.steps()}
			}
			n.Reason = queue.reasonOf(id)
		}
		if n.GetRegistered() && p.waitingIsNormal() {
			n.NormalMs = 0
		}
		if n.GetReason() != "" {
			list = append(list, n)
		}
	}
	return list
}

// waitingIsNormal reports whether a member may be without replicas for any time: moves make progress
// or need approval, or there are more members than replicas.
func (p *planner) waitingIsNormal() bool {
	table := p.cluster.table
	return (p.changedAt != 0 && p.now-p.changedAt < int64(joinPatience)) || (p.cfg.Manual && table.GetApproved() == nil) ||
		len(table.GetMembers()) > int(table.GetPartitionCount()*table.GetReplicationFactor())
}

// moveQueue has the moves that have not started.
type moveQueue struct {
	*planner
	blocked string
	steps   []step
}

// reasonOf returns why a stable member has no replicas; empty: the plan has none for it.
func (q *moveQueue) reasonOf(id string) string {
	goal := q.plan()
	own := slices.DeleteFunc(slices.Clone(q.steps), func(s step) bool { return !slices.Contains(s.nodes, id) })
	switch silent := q.allWaitFor(own); {
	case len(goal.splits) == 0 && !slices.ContainsFunc(goal.nodes, func(nodes []string) bool { return slices.Contains(nodes, id) }):
		return ""
	case q.blocked != "":
		return q.blocked
	case silent != "":
		return "the moves are unsafe until " + q.cluster.name(silent) + " reports again"
	case slices.ContainsFunc(q.cluster.groups, changing):
		return "other moves run first"
	case len(own) == 0:
		return "the moves also need a node that can't receive replicas now"
	}
	return "the ring owner has not started the moves yet"
}
