package ringowner

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func nodesOf(list []*messages.ReplicaAddress) []string {
	nodes := make([]string, 0, len(list))
	for _, r := range list {
		nodes = append(nodes, r.GetNodeId())
	}
	return nodes
}

func sorted(nodes []string) []string {
	nodes = slices.Clone(nodes)
	slices.Sort(nodes)
	return nodes
}

// step is one change towards the goal.
type step struct {
	group  protocol.GroupID
	nodes  []string
	reason string
	// urgency orders the steps, the most urgent first. repair is set if a replica is lost
	// or has to leave its node.
	urgency int
	repair  bool
	// renew lists nodes that get a new replica in place of a failed one.
	renew map[string]bool
	// reorder is set if only the preferred master changes.
	reorder bool
}

// The urgencies of steps.
const (
	urgentFailed = iota
	urgentDead
	urgentLeaving
	urgentBalance
	urgentMaster
)

// steps returns all steps that are due, the most urgent first, without groups that
// are moving, splitting or lost.
func (p *planner) steps() []step {
	g := p.plan()
	lost := ring.Lost(p.cluster.table)
	var all []step
	for i, a := range p.cluster.table.GetAssignments() {
		if i >= len(g.nodes) || a.GetShared() || a.GetSplitting() || len(a.GetTarget()) > 0 || slices.Contains(lost, a.GetPartition()) {
			continue
		}
		if s, ok := p.replaceFailed(a); ok {
			all = append(all, s)
			continue
		}
		if s, ok := p.stepTowards(a, g.nodes[i]); ok {
			all = append(all, s)
		}
	}
	// The system partition comes last among equals, because the owner moves with it.
	slices.SortStableFunc(all, func(a, b step) int {
		return cmp.Or(cmp.Compare(a.urgency, b.urgency), cmp.Compare(a.group-1, b.group-1))
	})
	return all
}

// dueSteps returns the steps that may be taken now. In manual mode these are repairs and the
// steps of the approved plan.
func (p *planner) dueSteps() []step {
	all := p.steps()
	if !p.cfg.Manual {
		return all
	}
	approved := map[uint64]*messages.Assignment{} // by partition
	for _, a := range p.cluster.table.GetApproved().GetAssignments() {
		approved[a.GetPartition()] = a
	}
	all = slices.DeleteFunc(all, func(s step) bool { return !s.repair })
	for _, a := range p.cluster.groups {
		plan := approved[a.GetPartition()]
		if plan == nil || len(a.GetTarget()) > 0 || a.GetSplitting() ||
			slices.ContainsFunc(all, func(s step) bool { return s.group == protocol.GroupOf(a) }) {
			continue
		}
		if s, ok := p.stepTowards(a, nodesOf(plan.GetTarget())); ok {
			all = append(all, s)
		}
	}
	return all
}

// stepTowards returns the next step of a group towards the given nodes. It never reduces the number of
// replicas below the replication factor: a replica on a dead or leaving node stays in the table until there is
// a place for its successor.
func (p *planner) stepTowards(a *messages.Assignment, nodes []string) (step, bool) {
	now := nodesOf(a.GetReplicas())
	s := step{group: protocol.GroupOf(a), nodes: nodes, urgency: urgentBalance, reason: "balances the replicas"}
	if slices.Equal(now, nodes) || (len(nodes) < len(now) && len(nodes) < int(p.cluster.table.GetReplicationFactor())) {
		return s, false
	}
	if slices.Equal(sorted(now), sorted(nodes)) {
		s.urgency, s.reason, s.reorder = urgentMaster, "balances the masterships", true
		return s, true
	}
	if len(nodes) > len(now) {
		s.urgency, s.repair = urgentDead, true
		s.reason = fmt.Sprintf("has %d of %d replicas", len(now), len(nodes))
	}
	for _, id := range now {
		if slices.Contains(nodes, id) {
			continue
		}
		switch p.cluster.memberState(id) {
		case messages.StandingState_STANDING_STATE_DEAD:
			s.urgency, s.repair = urgentDead, true
			s.reason = p.cluster.name(id) + " is dead"
		case messages.StandingState_STANDING_STATE_LEAVING:
			// A dead node or a missing replica is more urgent, and stays the reason.
			if s.urgency == urgentBalance {
				s.urgency, s.repair = urgentLeaving, true
				s.reason = p.cluster.name(id) + " is being decommissioned"
			}
		case messages.StandingState_STANDING_STATE_UNSPECIFIED, messages.StandingState_STANDING_STATE_DRAINED,
			messages.StandingState_STANDING_STATE_QUARANTINED:
		}
	}
	for _, id := range nodes {
		if !slices.Contains(now, id) && !p.cluster.mayReceive(id) {
			return s, false
		}
	}
	return s, true
}

// waitsFor returns the silent member that makes a step unsafe; empty: there is none. A move that
// only balances must not take a working replica from a group that can't lose one. It may replace the
// silent member's replica.
func (p *planner) waitsFor(s step) string {
	a := p.cluster.table.GetAssignments()[s.group]
	from := nodesOf(a.GetReplicas())
	silent := p.cluster.silentAmong(from)
	kept := p.cluster.silentAmong(s.nodes)
	removesWorking := slices.ContainsFunc(from, func(id string) bool { return p.cluster.reporting(id) && !slices.Contains(s.nodes, id) })
	switch {
	case s.repair || s.reorder:
	case !p.cluster.hasMajority(a):
		return silent[0]
	case len(kept) > 0 && removesWorking && 2*(len(kept)+1) >= len(s.nodes):
		return kept[0]
	}
	return ""
}

// allWaitFor returns a silent member if each of the moves waits for a silent member; otherwise an empty string.
func (p *planner) allWaitFor(steps []step) (silent string) {
	for _, s := range steps {
		if s.reorder {
			continue
		}
		silent = p.waitsFor(s)
		if silent == "" {
			break
		}
	}
	return silent
}

// replaceFailed returns the step that replaces a permanently failed replica: on the node
// with the fewest replicas, or on the same node under a new ID.
func (p *planner) replaceFailed(a *messages.Assignment) (step, bool) {
	for i, r := range a.GetReplicas() {
		why := p.cluster.failureOf(a, r)
		if why == "" || len(a.GetReplicas()) == 1 {
			continue // the only replica cannot be rebuilt from itself
		}
		s := step{
			group: protocol.GroupOf(a), nodes: nodesOf(a.GetReplicas()), urgency: urgentFailed, repair: true, renew: map[string]bool{},
		}
		to := p.spareNode(a)
		if to == "" {
			to = r.GetNodeId()
			if excluded(p.cluster.memberState(to)) {
				continue // it would be canceled immediately; see cancelReason
			}
			s.renew[to] = true
		}
		s.nodes[i] = to
		s.reason = fmt.Sprintf("its replica on %s failed: %s", p.cluster.name(r.GetNodeId()), why)
		return s, !s.renew[to] || p.cluster.reporting(to)
	}
	return step{}, false
}

// spareNode returns the node with the fewest replicas for its weight that may receive a replica of a group,
// preferably in a zone without a replica; empty: there is none.
func (p *planner) spareNode(a *messages.Assignment) string {
	taken, zones := map[string]bool{}, map[string]bool{}
	for _, r := range a.GetReplicas() {
		taken[r.GetNodeId()] = true
		zones[ring.MemberByID(p.cluster.table, r.GetNodeId()).GetZone()] = true
	}
	best, found := "", 0.0
	for _, m := range p.cluster.table.GetMembers() {
		id := m.GetNodeId()
		if taken[id] || !p.cluster.mayReceive(id) {
			continue
		}
		load := float64(p.cluster.replicasOn(id)) / float64(max(m.GetWeight(), 1))
		if zones[m.GetZone()] {
			// Outweighs any load, so that a zone without a replica always wins.
			load += 1e9
		}
		if best == "" || load < found {
			best, found = id, load
		}
	}
	return best
}

// planned returns the moves that would balance the cluster now, for approval. New
// replicas have no ID yet.
func (p *planner) planned() (id string, list []*messages.Assignment) {
	digest := xxhash.New()
	for _, s := range p.steps() {
		a := p.cluster.table.GetAssignments()[s.group]
		next := &messages.Assignment{Partition: s.group.First(), Replicas: a.GetReplicas(), Reason: s.reason}
		fmt.Fprintf(digest, "%d", s.group)
		for _, node := range s.nodes {
			r := &messages.ReplicaAddress{NodeId: node}
			if !s.renew[node] {
				for _, old := range a.GetReplicas() {
					if old.GetNodeId() == node {
						r.ReplicaId = old.GetReplicaId()
					}
				}
			}
			next.Target = append(next.Target, r)
			fmt.Fprintf(digest, " %s", node)
		}
		list = append(list, ring.Spread(p.cluster.table, next)...)
	}
	if len(list) == 0 {
		return "", nil
	}
	return fmt.Sprintf("%016x", digest.Sum64()), list
}
