package sim

import (
	"slices"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// Vary draws from the seed what a Config leaves open: the number of nodes and partitions,
// whether these share logs, and for one seed in four,
// that nodes join and leave.
func Vary(cfg Config) Config {
	r := virtual.Stream(cfg.Seed, "vary")
	nodes := 3 + r.IntN(3)
	partitions := []int{2, 4, 8}[r.IntN(3)]
	moves := r.IntN(4) == 0
	needs := func(n Need) bool {
		return slices.ContainsFunc(defects, func(d Defect) bool { return d.Needs == n && slices.Contains(cfg.Plant, d.Name) })
	}
	if (r.IntN(2) == 0 && !cfg.SeparateLogs) || needs(NeedsSplits) {
		cfg.SharedLogs, partitions = true, 2*nodes
	}
	cfg.SeparateLogs = !cfg.SharedLogs
	set(&cfg.Nodes, nodes)
	set(&cfg.Partitions, partitions)
	needed := needs(NeedsMoves) || needs(NeedsSteps) || needs(NeedsSplits)
	cfg.Moves = cfg.Moves || needed || (moves && cfg.Faults.Swarm && cfg.Faults.Every == nil)
	return cfg
}
