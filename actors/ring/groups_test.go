package ring

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
)

func TestGroupsOfGrowingClusters(t *testing.T) {
	tests := []struct {
		partitions    uint32
		nodes, groups []int
	}{
		{256, []int{3, 4, 5, 6, 7, 3}, []int{3, 12, 12, 12, 24, 24}},
		{256, []int{1, 2, 3}, []int{1, 2, 6}},
		{256, []int{5, 4, 100}, []int{5, 10, 100}},
		{4096, []int{1, 3}, []int{16, 16}},
		{8, []int{3, 4}, []int{3, 8}},
		{1, []int{1, 3}, []int{1, 1}},
	}
	for _, test := range tests {
		table := NewSharedTable("c", members(test.nodes[0], nil, nil), test.partitions, 3)
		for i, n := range test.nodes {
			all := members(n, nil, nil)
			for _, p := range Splits(table, all) {
				table.Assignments[p].Shared = false
			}
			if got := len(Groups(table)) - 1; got != test.groups[i] || len(Splits(table, all)) > 0 {
				t.Errorf("%d partitions on %v nodes: %d groups and further splits at %v, want %d",
					test.partitions, test.nodes[:i+1], got, Splits(table, all), test.groups[i])
			}
			table.Assignments = PlanOf(table, all).Assignments
			masters := map[string]int{}
			for p, a := range table.GetAssignments() {
				first := PreferredMaster(table, GroupOf(table, uint64(p)))
				if a.GetPartition() != uint64(p) || !proto.Equal(first, a.GetReplicas()[0]) {
					t.Fatalf("partition %d is %v, but its group prefers %v", p, a, first)
				}
				masters[first.GetNodeId()]++
			}
			if most := slices.Max(slices.Collect(maps.Values(masters))); most > int(test.partitions)*13/10/n+2 {
				t.Errorf("%d partitions on %v nodes: one node masters %d", test.partitions, test.nodes[:i+1], most)
			}
		}
	}
}

// Equal nodes get equal amounts of data, wherever their IDs put the system partition.
func TestNewClustersAreEven(t *testing.T) {
	for n := 4; n <= 9; n++ {
		for try := range 20 {
			all := members(n, nil, nil)
			for i, m := range all {
				m.NodeId = fmt.Sprintf("%d-%d", try, i)
			}
			table := NewSharedTable("c", all, 256, 3)
			for _, node := range Figures(table).Nodes {
				if share := 3 * 256 / n; node.Copies < share-3 || node.Copies > share+3 {
					t.Fatalf("node %s of %d has %d replicas, want about %d", node.NodeID, n, node.Copies, share)
				}
			}
			if again := PlanOf(table, all); again.Added > 0 || len(again.Problems) > 0 {
				t.Fatalf("a new cluster of %d nodes moves %d replicas, with problems %q", n, again.Added, again.Problems)
			}
		}
	}
}

func TestGroupsFollowTheLoops(t *testing.T) {
	for _, test := range []struct{ nodes, loops, groups int }{{3, 0, 3}, {3, 6, 6}, {3, 16, 15}, {12, 16, 66}} {
		all := members(test.nodes, nil, nil)
		table := NewSharedTable("c", all[:3], 256, 3)
		for _, m := range all {
			m.Loops = uint32(test.loops)
		}
		if got := len(Groups(table)) - 1 + len(Splits(table, all)); got != test.groups {
			t.Errorf("%d nodes with %d loops have %d groups, want %d", test.nodes, test.loops, got, test.groups)
		}
	}
}

func TestMastersAreInTheFirstZoneThatHasNodes(t *testing.T) {
	all := members(9, func(i int) string { return []string{"a", "b", "c"}[i%3] }, nil)
	for _, m := range all {
		m.MasterZones = []string{"gone", "b", "a"}
	}
	all[0].MasterZones = []string{"c"} // the list of most members applies
	table := NewSharedTable("c", all, 256, 3)
	masters := map[string]int{}
	for _, a := range table.GetAssignments() {
		m := MemberByID(table, a.GetReplicas()[0].GetNodeId())
		if m.GetZone() != "b" {
			t.Fatalf("partition %d prefers zone %s", a.GetPartition(), m.GetZone())
		}
		masters[m.GetName()]++
	}
	if most := slices.Max(slices.Collect(maps.Values(masters))); most > 256/3*4/3 {
		t.Errorf("the masters are uneven: %v", masters)
	}
}
