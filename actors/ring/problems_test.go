package ring

import (
	"fmt"
	"strings"
	"testing"
)

// Placement counts groups, which may have many partitions each. Its problems must say so.
func TestProblemsCountGroups(t *testing.T) {
	all := members(10, nil, nil)
	for i, m := range all {
		m.Zone = []string{"a", "b", "c"}[min(i, 2)] // n0 and n1 are alone in their zones
	}
	table := NewSharedTable("c", all, 256, 3)
	problems := strings.Join(PlanOf(table, all).Problems, "\n")
	// The plan leaves out the system partition, which is a group of its own.
	if want := fmt.Sprintf("node n0 has replicas of %d groups", len(Groups(table))-1); !strings.Contains(problems, want) {
		t.Errorf("the problems are\n%s\nwant %q", problems, want)
	}
}
