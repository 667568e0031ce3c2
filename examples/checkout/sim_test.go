package checkout_test

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/checkout"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// The scenario runs while nodes crash, links break and clocks jump. Unlike sim.TestScenario, this
// test also looks at the result of each run.
func TestEveryOrderEnds(t *testing.T) {
	testkit.Slow(t)
	sim.EachSeed(t, 1, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = []*actors.Behavior{checkout.Behavior(checkout.UpTo(0)), checkout.Inventory()}
		cfg.Scenario, cfg.Duration = &checkout.Orders, 30*time.Second
		if shipped := sim.Test(t, cfg, nil).Coverage.Method("inventory.Ship").Succeeded; shipped < 5 && !t.Failed() {
			t.Errorf("%d shipped orders are too few to prove anything", shipped)
		}
	})
}
