package actors_test

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
)

// The behaviors of the package documentation are correct on clusters with faults.
func TestDocumentedBehaviorsUnderFaults(t *testing.T) {
	sim.EachSeed(t, 2, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = []*actors.Behavior{Behavior(), counter()}
		cfg.Duration = 20 * time.Second
		cfg.AllowOverflow = true // the short example does not limit amounts
		sim.Test(t, cfg, nil)
	})
}
