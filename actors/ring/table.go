package ring

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// NewTable returns the first table of a cluster, at epoch 1. It has the members in the
// order of their node IDs, and a plan for the system partition and the given number of
// slices, with the given number of replicas (see PlanInput).
func NewTable(clusterID string, members []*messages.Member, partitions, replication uint32) *messages.Table {
	plan := Plan(PlanInput{Members: members, Partitions: partitions, Replication: replication, NextReplicaID: 1})
	table := &messages.Table{
		ClusterId:         clusterID,
		Epoch:             1,
		PartitionCount:    partitions,
		ReplicationFactor: max(replication, 1),
		Assignments:       plan.Assignments,
		NextReplicaId:     plan.NextReplicaID,
	}
	for _, m := range members {
		table.Members = append(table.Members, proto.CloneOf(m))
	}
	slices.SortStableFunc(table.Members, func(a, b *messages.Member) int {
		return cmp.Compare(a.GetNodeId(), b.GetNodeId())
	})
	return table
}

// PlanOf returns a plan for a table, with all of its members or only those that may hold
// replicas.
func PlanOf(table *messages.Table, members []*messages.Member) PlanResult {
	return PlanFrom(table, members, (*messages.Assignment).GetReplicas)
}

// PlanFrom is PlanOf, with the replicas that present returns for each group. A group is placed
// like a single partition.
func PlanFrom(table *messages.Table, members []*messages.Member, present func(*messages.Assignment) []*messages.ReplicaAddress) PlanResult {
	in := PlanInput{
		Members: members, Partitions: table.GetPartitionCount(),
		Replication: table.GetReplicationFactor(), NextReplicaID: table.GetNextReplicaId(),
		masterZones: protocol.MasterZonesOf(table.GetMembers()),
	}
	groups := Groups(table)
	for _, a := range groups {
		in.Present = append(in.Present, &messages.Assignment{Partition: a.GetPartition(), Replicas: present(a)})
	}
	if !SharesLogs(table) {
		return Plan(in)
	}
	in.Partitions = uint32(len(groups) - 1)
	for i, a := range in.Present {
		a.Partition = uint64(i)
	}
	// With a few large groups, a node would get far less data if the system partition counted
	// as one of them.
	plan := planFrom(in, SystemPartition+1)
	placed := plan.Assignments
	plan.Assignments = nil
	for i, a := range placed {
		a.Partition = groups[i].GetPartition()
		plan.Assignments = append(plan.Assignments, Spread(table, a)...)
	}
	return plan
}
