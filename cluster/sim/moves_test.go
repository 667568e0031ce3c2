package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// moving is a run with membership changes besides all other faults. The first three of five
// nodes form the cluster.
func moving(seed uint64) Config {
	cfg := swarm(seed)
	cfg.Moves = true
	cfg.Duration = time.Minute
	cfg.OpsMax = 120
	cfg.Expect = 3
	return cfg
}

// Nodes join, leave and lose their disks under random faults.
func TestMembershipChanges(t *testing.T) {
	testkit.Slow(t)
	probes, faults := map[string]int{}, map[string]int{}
	for _, seed := range seeds(t, 8) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			r := Test(t, moving(seed), nil)
			t.Log(r)
			addUp(probes, r.Probes)
			addUp(faults, r.Faults)
		})
	}
	t.Logf("faults: %v", faults)
	t.Logf("states: %v", probes)
}
