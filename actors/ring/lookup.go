package ring

import (
	"slices"

	"github.com/ringmaster/ringmaster/messages"
)

// MemberByID returns the member with a node id; nil if the table has none.
func MemberByID(table *messages.Table, nodeID string) *messages.Member {
	for _, m := range table.GetMembers() {
		if m.GetNodeId() == nodeID {
			return m
		}
	}
	return nil
}

// MemberByName returns the member with a name; nil if the table has none.
func MemberByName(table *messages.Table, name string) *messages.Member {
	for _, m := range table.GetMembers() {
		if m.GetName() == name {
			return m
		}
	}
	return nil
}

// NameOf returns a node's human-readable name, or its node ID if the table does not have
// the node.
func NameOf(table *messages.Table, nodeID string) string {
	if name := MemberByID(table, nodeID).GetName(); name != "" {
		return name
	}
	return nodeID
}

// AssignmentOf returns the assignment of a partition; nil if the table has none.
func AssignmentOf(table *messages.Table, partition uint64) *messages.Assignment {
	assignments := table.GetAssignments()
	if partition < uint64(len(assignments)) && assignments[partition].GetPartition() == partition {
		return assignments[partition]
	}
	for _, a := range assignments {
		if a.GetPartition() == partition {
			return a
		}
	}
	return nil
}

// ReplicasOf returns the replicas of a partition, the preferred master first. It is empty
// for an unknown partition.
func ReplicasOf(table *messages.Table, partition uint64) []*messages.ReplicaAddress {
	return AssignmentOf(table, partition).GetReplicas()
}

// ReplicaOn returns the id of a partition's replica on a node.
func ReplicaOn(table *messages.Table, partition uint64, nodeID string) (replicaID uint64, ok bool) {
	for _, r := range ReplicasOf(table, partition) {
		if r.GetNodeId() == nodeID {
			return r.GetReplicaId(), true
		}
	}
	return 0, false
}

// NodeOf returns the node that holds a replica of a partition.
func NodeOf(table *messages.Table, partition, replicaID uint64) (nodeID string, ok bool) {
	for _, r := range ReplicasOf(table, partition) {
		if r.GetReplicaId() == replicaID {
			return r.GetNodeId(), true
		}
	}
	return "", false
}

// PreferredMaster returns the replica that should be a partition's master in a healthy
// cluster; nil for a partition without replicas.
func PreferredMaster(table *messages.Table, partition uint64) *messages.ReplicaAddress {
	replicas := ReplicasOf(table, partition)
	if len(replicas) == 0 {
		return nil
	}
	return replicas[0]
}

// PartitionsOn returns the partitions of which a node holds a replica, in the
// order of the table.
func PartitionsOn(table *messages.Table, nodeID string) []uint64 {
	var partitions []uint64
	for _, a := range table.GetAssignments() {
		if slices.ContainsFunc(a.GetReplicas(), func(r *messages.ReplicaAddress) bool { return r.GetNodeId() == nodeID }) {
			partitions = append(partitions, a.GetPartition())
		}
	}
	return partitions
}

// MemberState returns the state that the ring owner or an operator gave a member, such as
// drained or dead; nil if it is in normal service.
func MemberState(table *messages.Table, nodeID string) *messages.Standing {
	for _, s := range table.GetStandings() {
		if s.GetNodeId() == nodeID && s.GetState() != messages.StandingState_STANDING_STATE_UNSPECIFIED {
			return s
		}
	}
	return nil
}
