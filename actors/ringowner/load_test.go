package ringowner

import (
	"fmt"
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
)

// In a large cluster, the least busy node usually has no replica of a busy group.
func TestBusyGroupsOfALargeClusterAreSpread(t *testing.T) {
	var ids []string
	for i := range 30 {
		ids = append(ids, fmt.Sprintf("n%02d", i))
	}
	ids[0] = "a" // the ring owner
	c := newCluster(t, 10, ring.NewTable("cluster", nodes(ids...), 90, 3), quick)
	c.seconds(5)
	var hot []*fakeGroup
	for _, g := range c.groups[1:] {
		if node := g.on[g.master]; node == "n07" || node == "n21" {
			hot = append(hot, g)
		}
	}
	for range 200 {
		for _, g := range hot {
			g.turns += 5000
		}
		c.seconds(1)
	}
	on := map[string]int{}
	for _, g := range hot {
		on[g.on[g.master]]++
	}
	if len(hot) < 6 || len(on) != len(hot) {
		t.Errorf("the masters of %d busy groups are on %v", len(hot), on)
	}
	if n := c.count(MasterChosen); n > 2*len(hot) {
		t.Errorf("%d masterships changed because of %d busy groups", n, len(hot))
	}
}
