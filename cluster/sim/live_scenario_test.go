package sim

import (
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// The stages of the live queries' defects pass without them, and reach the states that they aim at.
func TestLiveQueryStages(t *testing.T) {
	testkit.Slow(t)
	for state, stage := range map[string]func(uint64) (Config, func(*World)){
		"a poll was ahead of its master":   stageLiveFromThePast,
		"a node had too many live queries": stageLiveBursts,
	} {
		cfg, body := stage(1)
		if r := Test(t, cfg, body); r.Probes[state] == 0 {
			t.Errorf("the run did not reach the state %q", state)
		}
	}
}
