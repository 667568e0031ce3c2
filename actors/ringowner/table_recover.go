package ringowner

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// Recover records the manual recovery of partitions that had permanently lost their
// majority: the replica that is now the only voter of each, and the lost nodes. It can be
// repeated.
var Recover = actors.NewCommand[*messages.RecoverRequest, *messages.RingChange](ring.SystemKind, "Recover")

// recordRecovery updates the table. The groups themselves have been changed already.
func recordRecovery(tx *actors.Tx[*messages.Table], m *messages.RecoverRequest) (*messages.RingChange, error) {
	table := tx.State
	if newer := m.GetTable(); newer.GetEpoch() > table.GetEpoch() && newer.GetClusterId() == table.GetClusterId() &&
		newer.GetPartitionCount() == table.GetPartitionCount() && len(newer.GetAssignments()) == len(table.GetAssignments()) {
		// The system partition was recovered too, from a replica without the newest
		// table.
		table = proto.CloneOf(newer)
		tx.State = table
	}
	lost := map[string]bool{}
	for _, node := range m.GetLost() {
		lost[node] = true
	}
	for _, a := range m.GetAssignments() {
		if a.GetPartition() >= uint64(len(table.GetAssignments())) || len(a.GetReplicas()) != 1 {
			return nil, actors.Reject(RejectInvalid, "partition %d: a recovered partition has exactly one replica, not %d",
				a.GetPartition(), len(a.GetReplicas()))
		}
		if left := a.GetReplicas()[0].GetNodeId(); lost[left] || ring.MemberByID(table, left) == nil {
			return nil, actors.Reject(RejectInvalid, "partition %d: node %s, which has the remaining replica, is lost or not a member",
				a.GetPartition(), left)
		}
	}
	for _, a := range m.GetAssignments() {
		if !a.GetShared() { // a replica may have split by a table that was lost
			table.Assignments[a.GetPartition()].Shared = false
		}
	}
	for _, a := range m.GetAssignments() {
		if now := table.GetAssignments()[a.GetPartition()]; now.GetShared() || recoveryRecorded(now, a.GetReplicas()[0], lost) {
			continue
		}
		assign(table, &messages.Assignment{Partition: a.GetPartition(), Replicas: a.GetReplicas()})
		for _, r := range a.GetReplicas() {
			table.NextReplicaId = max(table.GetNextReplicaId(), r.GetReplicaId()+1)
		}
	}
	now := tx.Now().UnixNano()
	for _, node := range m.GetLost() {
		markLost(table, node, m.GetReason(), now)
	}
	table.NextReplicaId = max(table.GetNextReplicaId(), m.GetNextReplicaId())
	table.Archive = 0 // the recovered groups reuse indexes
	table.Epoch = max(table.GetEpoch(), m.GetEpoch())
	change := advance(table)
	if feature.Histories.Writable(table) {
		table.Recovered = table.GetEpoch()
	}
	return change, nil
}

// recoveryRecorded reports whether the table already includes a recovery, or has moved on since.
func recoveryRecorded(now *messages.Assignment, left *messages.ReplicaAddress, lost map[string]bool) bool {
	known := false
	for _, r := range now.GetReplicas() {
		if lost[r.GetNodeId()] {
			return false
		}
		known = known || r.GetReplicaId() == left.GetReplicaId()
	}
	return known
}

// markLost makes a node a former member, so that it has to join as a new node if it returns with its disk.
// While the table lists replicas there, it stays a dead member as well, so that the replicas are rebuilt
// elsewhere.
func markLost(table *messages.Table, node, reason string, now int64) {
	m := ring.MemberByID(table, node)
	if m == nil {
		return
	}
	if !ring.IsFormer(table, node) {
		table.Former = append(table.Former, &messages.FormerMember{NodeId: node, Name: m.GetName(), Since: now, Reason: reason})
	}
	replacedBy := ring.MemberState(table, node).GetReplacedBy()
	table.Standings = slices.DeleteFunc(table.GetStandings(), func(s *messages.Standing) bool { return s.GetNodeId() == node })
	if replicasOn(table, node) == 0 {
		table.Members = slices.DeleteFunc(table.GetMembers(), func(m *messages.Member) bool { return m.GetNodeId() == node })
		return
	}
	table.Standings = append(table.Standings, &messages.Standing{
		NodeId: node, State: messages.StandingState_STANDING_STATE_DEAD, Since: now, Reason: reason, ReplacedBy: replacedBy,
	})
	slices.SortFunc(table.Standings, func(a, b *messages.Standing) int { return strings.Compare(a.GetNodeId(), b.GetNodeId()) })
}
