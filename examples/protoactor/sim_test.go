package protoactor

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
)

func TestWalletUnderFaults(t *testing.T) {
	sim.EachSeed(t, 2, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = []*actors.Behavior{Behavior()}
		if r := sim.Test(t, cfg, nil); len(r.Coverage.Warnings) > 0 {
			t.Errorf("warnings: %v", r.Coverage.Warnings)
		}
	})
}
