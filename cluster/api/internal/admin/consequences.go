package admin

import (
	"context"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/messages"
)

// outlook tells what the other members can take over from one member, so that a preview promises only that. Like the
// dashboard, its counts leave out the system partition.
type outlook struct {
	table  *messages.Table
	member *messages.Member
	// down has the IDs of the members that this node can't reach.
	down map[string]bool
}

func outlookOf(ctx context.Context, status *Status, table *messages.Table, m *messages.Member) *outlook {
	o := &outlook{table: table, member: m, down: map[string]bool{}}
	if s, err := status.read(ctx); err == nil { // the table is enough otherwise
		for i := range s.Members {
			other := &s.Members[i]
			o.down[other.NodeID] = !other.Self && !other.Linked
		}
	}
	return o
}

func (o *outlook) isIn(nodeID string, states ...messages.StandingState) bool {
	return slices.Contains(states, ring.MemberState(o.table, nodeID).GetState())
}

// otherReplicas returns the running nodes besides the member that have a replica of a partition.
func (o *outlook) otherReplicas(partition uint64) (nodeIDs []string) {
	for _, r := range ring.ReplicasOf(o.table, partition) {
		if id := r.GetNodeId(); id != o.member.GetNodeId() && !o.down[id] {
			nodeIDs = append(nodeIDs, id)
		}
	}
	return nodeIDs
}

// partitions returns the partitions of which the member has a replica.
func (o *outlook) partitions() []uint64 {
	return slices.DeleteFunc(ring.PartitionsOn(o.table, o.member.GetNodeId()), func(p uint64) bool { return p == 0 })
}

// masterships counts those of the member that another replica accepts, and the rest. masters has a node ID for each partition.
func (o *outlook) masterships(masters []string) (move, stay int) {
	accepts := func(id string) bool {
		return !o.isIn(id, messages.StandingState_STANDING_STATE_DRAINED, messages.StandingState_STANDING_STATE_LEAVING)
	}
	for partition, master := range masters {
		switch {
		case partition == 0 || master != o.member.GetNodeId():
		case slices.ContainsFunc(o.otherReplicas(uint64(partition)), accepts):
			move++
		default:
			stay++
		}
	}
	return move, stay
}

// whyStay explains why masterships stay on the member.
func whyStay(stay int) string {
	return fmt.Sprintf("it keeps %s, because no other replica is on a running node that accepts masterships",
		english.Count(stay, "mastership"))
}

// whyCannotLeave returns why the member's replicas have no place now, and what ends that; empty: they have one.
func (o *outlook) whyCannotLeave() string {
	if len(ring.PartitionsOn(o.table, o.member.GetNodeId())) == 0 {
		return ""
	}
	remain := 0
	var unfit []string
	for _, m := range o.table.GetMembers() {
		id := m.GetNodeId()
		if id == o.member.GetNodeId() ||
			o.isIn(id, messages.StandingState_STANDING_STATE_LEAVING, messages.StandingState_STANDING_STATE_DEAD) {
			continue
		}
		remain++
		if o.down[id] || o.isIn(id, messages.StandingState_STANDING_STATE_QUARANTINED) {
			unfit = append(unfit, m.GetName())
		}
	}
	switch wanted := int(o.table.GetReplicationFactor()); {
	case remain < wanted:
		return fmt.Sprintf("each partition needs %s, and %d would remain. It keeps its replicas and stays a member until you add %s",
			english.Count(wanted, "node"), remain, english.Count(wanted-remain, "node"))
	case remain-len(unfit) < wanted:
		return fmt.Sprintf("its replicas need %s back in service. It stays a member until then", english.Nodes(unfit))
	}
	return ""
}

// withoutMajority counts the partitions that have no majority of running replicas while the member is away.
func (o *outlook) withoutMajority() (count int) {
	for _, partition := range o.partitions() {
		if 2*len(o.otherReplicas(partition)) <= len(ring.ReplicasOf(o.table, partition)) {
			count++
		}
	}
	return count
}
