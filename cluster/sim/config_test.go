package sim

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
)

// Partitions share logs unless a test asks for separate ones, as on real nodes.
func TestLogsAreSharedByDefault(t *testing.T) {
	shares := func(t *testing.T, cfg Config) (shared bool) {
		cfg.Faults = Faults{}
		Test(t, cfg, func(w *World) {
			if !w.AwaitReady(0, time.Minute) {
				w.Fail("the cluster does not form")
			}
			shared = ring.SharesLogs(w.Table())
		})
		return shared
	}
	EachSeed(t, 1, func(t *testing.T, cfg Config) {
		if !shares(t, cfg) {
			t.Error("EachSeed simulates separate logs")
		}
	})
	for _, test := range []struct{ separate, shared, want bool }{{false, false, true}, {true, false, false}, {true, true, true}} {
		if got := shares(t, Config{SeparateLogs: test.separate, SharedLogs: test.shared}); got != test.want {
			t.Errorf("with SeparateLogs %v and SharedLogs %v, partitions share logs: %v", test.separate, test.shared, got)
		}
	}
}

func TestVaryDrawsOnlyWhatIsOpen(t *testing.T) {
	drawn := map[bool]int{}
	for seed := uint64(1); seed <= 20; seed++ {
		shares := func(cfg Config) bool { return Vary(cfg).withDefaults().SharedLogs }
		drawn[shares(Config{Seed: seed})]++
		if !shares(Config{Seed: seed, SharedLogs: true}) || shares(Config{Seed: seed, SeparateLogs: true}) {
			t.Errorf("seed %d overrides the logs that the Config asks for", seed)
		}
	}
	if len(drawn) != 2 {
		t.Errorf("seeds by whether they share logs: %v; want both kinds", drawn)
	}
}
