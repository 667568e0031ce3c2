package sim_test

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/checks"
	"github.com/ringmaster/ringmaster/examples/lock"
	"github.com/ringmaster/ringmaster/examples/users"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

func TestScenariosOfExamples(t *testing.T) {
	testkit.Slow(t)
	behaviors := append([]*actors.Behavior{bank.Behavior(), lock.Behavior(), users.User(), users.Email()}, checks.Behaviors()...)
	list := scenarios.WithExamples(nil, behaviors)
	if names := strings.Join(scenarios.Names(list), " "); names != "bank lock indexes sends timers cron" {
		t.Errorf("the scenarios are %s", names)
	}
	for _, s := range list {
		t.Run(s.Name, func(t *testing.T) {
			sim.EachSeed(t, 1, func(t *testing.T, cfg sim.Config) {
				cfg.Scenario = &s
				cfg.Behaviors = scenarios.Behaviors(s, behaviors)
				cfg.Duration = 10 * time.Second
				if r := sim.Test(t, cfg, nil); r.OK() && len(r.Coverage.Checked()) == 0 {
					t.Error("no invariant was checked")
				}
			})
		})
	}
}
