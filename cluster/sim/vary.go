package sim

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/explore"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/random"
)

// Vary draws from the seed what a Config leaves open: the number of nodes and partitions,
// whether these share logs, and for one seed in four,
// that nodes join and leave.
func Vary(cfg Config) Config {
	r := random.Stream(cfg.Seed, "vary")
	nodes, partitions, moves := 3+r.IntN(3), []int{2, 4, 8}[r.IntN(3)], r.IntN(4) == 0
	needs := func(n Need) bool {
		return slices.ContainsFunc(defects, func(d Defect) bool { return d.Needs == n && slices.Contains(cfg.Plant, d.Name) })
	}
	if r.IntN(2) == 0 && !cfg.SeparateLogs || needs(NeedsSplits) {
		cfg.SharedLogs, partitions = true, 2*nodes
	}
	cfg.SeparateLogs = !cfg.SharedLogs
	set(&cfg.Nodes, nodes)
	set(&cfg.Partitions, partitions)
	needed := needs(NeedsMoves) || needs(NeedsSteps) || needs(NeedsSplits)
	cfg.Moves = cfg.Moves || needed || moves && cfg.Faults.Swarm && cfg.Faults.Every == nil
	return cfg
}

// errPretended is the random failure of a simulated task.
var errPretended = errors.New("random failure of the simulation")

// PretendWorks replaces the tasks of behaviors, so that a simulation has no effects
// outside: results are random, and one in eight is a failure. Equal requests have equal
// results. Call it before the behaviors are used.
func PretendWorks(behaviors ...*actors.Behavior) {
	for _, b := range behaviors {
		for _, w := range b.Works() {
			w.Replace(func(_ context.Context, payload []byte) ([]byte, error) {
				r := rand.New(rand.NewPCG(xxhash.Sum64(payload), xxhash.Sum64String(w.Name)))
				if r.IntN(8) == 0 {
					return nil, errPretended
				}
				return explore.RandomMessage(r, w.Result), nil
			})
		}
	}
}
