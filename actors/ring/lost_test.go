package ring

import (
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func TestLost(t *testing.T) {
	table := &messages.Table{Former: []*messages.FormerMember{{NodeId: "x"}, {NodeId: "y"}}}
	for p, nodes := range []string{"ab", "xy", "xy", "xa", "x", "ab"} {
		a := &messages.Assignment{Partition: uint64(p), Shared: p == 2}
		for _, node := range nodes {
			a.Replicas = append(a.Replicas, &messages.ReplicaAddress{NodeId: string(node)})
		}
		table.Assignments = append(table.Assignments, a)
	}
	if got := Ranges(Lost(table)); got != "partitions 1-2, 4" {
		t.Errorf("lost: %s, want partitions 1-2, 4", got)
	}
	table.Former = table.Former[:1]
	if got := Ranges(Lost(table)); got != "partition 4" {
		t.Errorf("lost while y may return: %s, want partition 4", got)
	}
}
