package ringowner

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The kinds of messages.RingEvent.
const (
	MemberJoined    = "member-joined"
	MemberRemoved   = "member-removed"
	MemberStanding  = "standing"
	PartitionMoves  = "move-started"
	PartitionThere  = "move-settled"
	PartitionStays  = "move-called-off"
	MasterPreferred = "master-preferred"
	PlanApproved    = "plan-approved"
	PlanEnded       = "plan-ended"
	LevelRaised     = "level-raised"

	UpgradeFinalized = "upgrade-finalized"
)

// emit emits a ring event, about a group if g is not nil. Its epoch is that of the changed table.
func emit(tx *actors.Tx[*messages.Table], kind, node string, g *protocol.GroupID, format string, args ...any) {
	e := &messages.RingEvent{
		Kind: kind, Time: tx.Now().UnixNano(), Epoch: tx.State.GetEpoch() + 1, Node: node,
		Text: strings.TrimSpace(fmt.Sprintf(format, args...)),
	}
	if g != nil {
		e.Partition = new(g.First())
		e.Others = uint32(len(ring.Group(tx.State, g.First())) - 1)
	}
	tx.Emit(e)
}

// move changes the targets and preferred masters of groups.
func move(tx *actors.Tx[*messages.Table], m *messages.MoveRequest) (*messages.RingChange, error) {
	table := tx.State
	if err := checkEpoch(table, m.GetEpoch()); err != nil {
		return nil, err
	}
	if err := checkMoves(table, m); err != nil {
		return nil, err
	}
	changed := table.GetNextReplicaId() != m.GetNextReplicaId()
	for _, a := range m.GetAssignments() {
		old := table.GetAssignments()[a.GetPartition()]
		next := proto.CloneOf(a)
		if len(next.GetTarget()) == 0 {
			next.Reason, next.Since = "", 0
		} else if sameNodes(old.GetTarget(), next.GetTarget()) {
			next.Since = old.GetSince()
		} else {
			next.Since = tx.Now().UnixNano()
		}
		if proto.Equal(old, next) {
			continue
		}
		assign(table, next)
		for _, r := range next.GetTarget() {
			setBlank(table, r.GetNodeId(), false)
		}
		emitMove(tx, old, next, a.GetReason())
		changed = true
	}
	table.NextReplicaId = m.GetNextReplicaId()
	if !changed {
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	}
	return advance(table), nil
}

func emitMove(tx *actors.Tx[*messages.Table], old, next *messages.Assignment, reason string) {
	g := protocol.GroupOf(next)
	what := ring.Describe(tx.State, next.GetPartition())
	names := func(list []*messages.ReplicaAddress) string {
		var all []string
		for _, r := range list {
			all = append(all, ring.NameOf(tx.State, r.GetNodeId()))
		}
		return strings.Join(all, ",")
	}
	switch {
	case len(next.GetTarget()) > 0 && !sameReplicas(old.GetTarget(), next.GetTarget()):
		emit(tx, PartitionMoves, "", &g, "%s moves from %s to %s: %s", what, names(next.GetReplicas()), names(next.GetTarget()), reason)
	case len(next.GetTarget()) == 0 && len(old.GetTarget()) > 0:
		emit(tx, PartitionStays, "", &g, "%s stays on %s: %s", what, names(next.GetReplicas()), reason)
	default:
		node := ring.NameOf(tx.State, next.GetReplicas()[0].GetNodeId())
		emit(tx, MasterPreferred, node, &g, "%s is the preferred master of %s: %s", node, what, reason)
	}
}

// checkMoves rejects changes that would break the table's invariants. The current replicas must match the
// table. Targets must be different members. A new replica ID must never have been used before.
func checkMoves(table *messages.Table, m *messages.MoveRequest) error {
	if m.GetNextReplicaId() < table.GetNextReplicaId() {
		return actors.Reject(RejectInvalid, "next replica ID %d is below the table's %d: IDs would be used twice",
			m.GetNextReplicaId(), table.GetNextReplicaId())
	}
	seen, fresh := map[uint64]bool{}, map[uint64]bool{}
	for _, a := range m.GetAssignments() {
		p := a.GetPartition()
		if p >= uint64(len(table.GetAssignments())) || seen[p] {
			return actors.Reject(RejectInvalid, "partition %d does not exist or is listed twice; the cluster has 0 to %d",
				p, len(table.GetAssignments())-1)
		}
		seen[p] = true
		old := table.GetAssignments()[p]
		if old.GetShared() || old.GetSplitting() || a.GetSplitting() {
			return actors.Reject(RejectInvalid, "partition %d cannot move: it is not the first of its group, or the group is splitting", p)
		}
		if !sameReplicas(sortedReplicas(old.GetReplicas()), sortedReplicas(a.GetReplicas())) {
			return actors.Reject(RejectInvalid, "partition %d: the current replicas differ from the table", p)
		}
		if err := checkTarget(table, old, a.GetTarget(), m.GetNextReplicaId(), fresh); err != nil {
			return err
		}
	}
	return nil
}

func checkTarget(
	table *messages.Table, old *messages.Assignment, target []*messages.ReplicaAddress, next uint64, fresh map[uint64]bool,
) error {
	p := old.GetPartition()
	nodes := map[string]bool{}
	for _, r := range target {
		id := r.GetReplicaId()
		node := r.GetNodeId()
		if ring.MemberByID(table, node) == nil || nodes[node] {
			return actors.Reject(RejectInvalid, "partition %d: node %q is not a member or is listed twice", p, node)
		}
		nodes[node] = true
		known := func(o *messages.ReplicaAddress) bool { return o.GetReplicaId() == id && o.GetNodeId() == node }
		if slices.ContainsFunc(old.GetReplicas(), known) || slices.ContainsFunc(old.GetTarget(), known) {
			continue
		}
		if id < table.GetNextReplicaId() || id >= next || fresh[id] {
			return actors.Reject(RejectInvalid, "partition %d: replica ID %d on node %s is not a new one from %d to %d",
				p, id, node, table.GetNextReplicaId(), int64(next)-1)
		}
		fresh[id] = true
	}
	return nil
}

// settle turns targets that were reached into assignments.
func settle(tx *actors.Tx[*messages.Table], m *messages.SettleRequest) (*messages.RingChange, error) {
	table := tx.State
	changed := false
	for _, a := range m.GetAssignments() {
		p := a.GetPartition()
		if p >= uint64(len(table.GetAssignments())) {
			return nil, actors.Reject(RejectInvalid, "partition %d does not exist; the cluster has 0 to %d",
				p, len(table.GetAssignments())-1)
		}
		now := table.GetAssignments()[p]
		if now.GetShared() || len(now.GetTarget()) == 0 || !sameReplicas(sortedReplicas(now.GetTarget()), sortedReplicas(a.GetReplicas())) {
			continue // it has another target by now, or has already settled
		}
		took := tx.Now().UnixNano() - now.GetSince()
		assign(table, &messages.Assignment{Partition: p, Replicas: now.GetTarget()})
		emit(tx, PartitionThere, "", new(protocol.GroupOf(now)), "%s finished moving after %.1f s",
			ring.Describe(table, p), float64(took)/1e9)
		changed = true
	}
	if !changed {
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	}
	return advance(table), nil
}

// approve stores the plan to apply, or removes it.
func approve(tx *actors.Tx[*messages.Table], m *messages.ApproveRequest) (*messages.RingChange, error) {
	table := tx.State
	plan := m.GetPlan()
	switch {
	case len(plan.GetAssignments()) == 0 && table.GetApproved() == nil, plan.GetId() != "" && plan.GetId() == table.GetApproved().GetId():
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	case len(plan.GetAssignments()) == 0:
		emit(tx, PlanEnded, "", nil, "plan %s was applied or is obsolete", table.GetApproved().GetId())
		table.Approved = nil
		return advance(table), nil
	case m.GetEpoch() != table.GetEpoch():
		return nil, actors.Reject(RejectStaleEpoch, "the table is at epoch %d, but the plan is for epoch %d; plan again",
			table.GetEpoch(), m.GetEpoch())
	case plan.GetId() == "":
		return nil, actors.Reject(RejectInvalid, "a plan needs an ID")
	}
	for _, a := range plan.GetAssignments() {
		if a.GetPartition() >= uint64(len(table.GetAssignments())) || len(a.GetTarget()) == 0 {
			return nil, actors.Reject(RejectInvalid, "the plan has no target for partition %d, or the partition does not exist",
				a.GetPartition())
		}
		for _, r := range a.GetTarget() {
			if ring.MemberByID(table, r.GetNodeId()) == nil {
				return nil, actors.Reject(RejectInvalid, "the plan moves partition %d to node %q, which is not a member",
					a.GetPartition(), r.GetNodeId())
			}
		}
	}
	table.Approved = plan
	table.Approved.Since = tx.Now().UnixNano()
	emit(tx, PlanApproved, "", nil, "plan %s was approved; partitions to move: %d", plan.GetId(), len(plan.GetAssignments()))
	return advance(table), nil
}

func sortedReplicas(list []*messages.ReplicaAddress) []*messages.ReplicaAddress {
	list = slices.Clone(list)
	slices.SortFunc(list, func(a, b *messages.ReplicaAddress) int { return strings.Compare(a.GetNodeId(), b.GetNodeId()) })
	return list
}

// sameReplicas compares replica IDs and nodes, in order.
func sameReplicas(a, b []*messages.ReplicaAddress) bool {
	return slices.EqualFunc(a, b, func(x, y *messages.ReplicaAddress) bool {
		return x.GetReplicaId() == y.GetReplicaId() && x.GetNodeId() == y.GetNodeId()
	})
}

// sameNodes compares the nodes, in any order.
func sameNodes(a, b []*messages.ReplicaAddress) bool {
	return slices.EqualFunc(sortedReplicas(a), sortedReplicas(b), func(x, y *messages.ReplicaAddress) bool {
		return x.GetNodeId() == y.GetNodeId()
	})
}
