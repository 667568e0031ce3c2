package operatecmd

import (
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/messages"
)

func TestLostNodesWithOtherReplicasStayListed(t *testing.T) {
	p := &operator.RecoverPlan{
		Table:      &messages.Table{},
		Partitions: []operator.PartitionRecovery{{Partition: 0, Copies: []*messages.CopyReport{{}}}, {Partition: 2}},
	}
	// Partition 0 is recovered, 1 has kept its majority, and 2 has no replica left.
	for partition, nodes := range [][]string{{"a", "x", "y"}, {"a", "b", "y"}, {"z"}} {
		a := &messages.Assignment{Partition: uint64(partition)}
		for _, id := range nodes {
			a.Replicas = append(a.Replicas, &messages.ReplicaAddress{NodeId: id})
		}
		p.Table.Assignments = append(p.Table.Assignments, a)
	}
	for _, id := range []string{"x", "y", "z"} {
		p.Lost = append(p.Lost, operator.LostNode{ID: id, Name: "node-" + id})
	}
	want := []string{"node-y", "node-z"}
	if got := stillListed(p); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
