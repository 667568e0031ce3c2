package ringowner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// goal is the final placement of all groups. It is computed once per set of members
// and followed until it is reached. A new plan after every step could move more
// groups than necessary.
type goal struct {
	// basis identifies the inputs of the plan.
	basis string
	// nodes lists the nodes of each partition, the preferred master first.
	nodes [][]string
	// problems are the placement rules that cannot be met with these members.
	problems []string
	// splits are the partitions that must start new groups first.
	splits  []uint64
	reached bool
}

// replicaHolders returns the members that may have replicas. Dead and leaving members may not,
// nor may new members that are not stable yet. Silent members keep what they have.
func (o *owner) replicaHolders() []*messages.Member { return o.eligible(false) }

// eligible returns the holders and, if newcomers is set, new members that will soon be.
func (o *owner) eligible(newcomers bool) []*messages.Member {
	var all []*messages.Member
	for _, m := range o.table.GetMembers() {
		id := m.GetNodeId()
		switch o.memberState(id) {
		case messages.StandingState_STANDING_STATE_DEAD, messages.StandingState_STANDING_STATE_LEAVING:
			continue
		case messages.StandingState_STANDING_STATE_QUARANTINED:
			if replicasOn(o.table, id) == 0 {
				continue
			}
		case messages.StandingState_STANDING_STATE_UNSPECIFIED, messages.StandingState_STANDING_STATE_DRAINED:
		}
		if replicasOn(o.table, id) == 0 && o.stableIn(id) > 0 && !(newcomers && o.reporting(id)) {
			continue
		}
		all = append(all, m)
	}
	return all
}

// destination returns a group's target, or its current replicas if it is not moving.
func destination(a *messages.Assignment) []*messages.ReplicaAddress {
	if len(a.GetTarget()) > 0 {
		return a.GetTarget()
	}
	return a.GetReplicas()
}

// plan returns the goal. It is computed again if its inputs have changed.
func (o *owner) plan() *goal {
	holders := o.replicaHolders()
	var basis strings.Builder
	for _, m := range holders {
		fmt.Fprintf(&basis, "%s %q %d;", m.GetNodeId(), m.GetZone(), m.GetWeight())
	}
	fmt.Fprintf(&basis, "%d %d", o.table.GetReplicationFactor(), len(o.groups))
	if o.goal != nil && o.goal.basis == basis.String() && (!o.goal.reached || o.reaches(o.goal)) {
		return o.goal
	}
	result := o.planFor(holders)
	g := &goal{basis: basis.String(), problems: result.Problems, splits: ring.Splits(o.table, holders), nodes: make([][]string, len(result.Assignments))}
	for i, a := range result.Assignments {
		for _, r := range a.GetReplicas() {
			g.nodes[i] = append(g.nodes[i], r.GetNodeId())
		}
	}
	g.reached = o.reaches(g)
	o.goal = g
	return g
}

// planFor places the groups on members, starting from their current targets.
func (o *owner) planFor(members []*messages.Member) ring.PlanResult {
	return ring.PlanFrom(o.table, members, destination)
}

// reaches reports whether every group is at the goal.
func (o *owner) reaches(g *goal) bool {
	for i, a := range o.table.GetAssignments() {
		if i >= len(g.nodes) || !a.GetShared() && !slices.Equal(g.nodes[i], nodesOf(destination(a))) {
			return false
		}
	}
	return true
}
