package workflow_test

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/workflow"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// The scenario runs while nodes crash, links break and clocks jump. Unlike sim.TestScenario, this
// test also looks at the result of each run.
func TestEveryOrderEnds(t *testing.T) {
	testkit.Slow(t)
	sim.EachSeed(t, 4, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = []*actors.Behavior{workflow.Order(workflow.UpTo(0)), workflow.Stock()}
		cfg.Scenario, cfg.Duration = &workflow.Sales, 30*time.Second
		ran := sim.Test(t, cfg, nil).Coverage
		placed := ran.Method("order.Place").Succeeded
		shipped := ran.Method("stock.Ship").Succeeded
		if !t.Failed() && (shipped < 10 || placed-shipped < 10) {
			t.Errorf("%d shipped and %d canceled orders are too few to prove anything", shipped, placed-shipped)
		}
	})
}
