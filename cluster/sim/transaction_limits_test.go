package sim_test

import (
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/sim"
)

// The parts of one transaction, or of one read, must not use up the limits that its other parts need.
func TestLoneTransactionPassesTheSmallestLimits(t *testing.T) {
	type number = *wrapperspb.Int64Value
	spread := actors.NewCommand[number, number]("cell", "Spread")
	read := actors.NewQuery[number, number]("cell", "Read")
	cell := actors.Define("cell",
		actors.On(spread, func(tx *actors.Tx[number], others number) (number, error) {
			tx.State.Value++
			for i := range min(others.GetValue(), 4) {
				spread.Send(tx, strconv.FormatInt(i, 10), wrapperspb.Int64(0), actors.Atomic())
			}
			return nil, nil
		}),
		actors.Read(read, func(v actors.View[number], _ number) (number, error) {
			return wrapperspb.Int64(v.State.GetValue()), nil
		}))
	for _, nodes := range []int{1, 3} {
		completed := 0
		step := func(c scenario.Client) error {
			c.Sleep(100 * time.Millisecond)
			if _, err := spread.Call(c.Context(), c, "first", wrapperspb.Int64(4)); err != nil {
				return err
			}
			if _, err := read.CallTogether(c.Context(), c, []string{"first", "0", "1", "2", "3"}, wrapperspb.Int64(0)); err != nil {
				return err
			}
			completed++
			return nil
		}
		cfg := sim.Config{Seed: 1, Nodes: nodes, Replicas: 1, Partitions: 2, Duration: time.Second, Behaviors: []*actors.Behavior{cell}}
		cfg.CoordinatorLimits.MaxInFlight, cfg.Limits.QueuedRequests = 1, 2
		cfg.Scenario = &scenario.Scenario{Name: "alone", New: func(scenario.Env) scenario.Run {
			return scenario.Run{Workloads: []scenario.Workload{{Name: "one", Step: step}}}
		}}
		if r := sim.Run(cfg, nil); len(r.Violations) > 0 || completed == 0 {
			t.Errorf("%d nodes: %d steps completed; violations: %v", nodes, completed, r.Violations)
		}
	}
}
