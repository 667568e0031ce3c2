package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// chaining starts chains of sends within a tag. Some are longer than a master runs ahead of its commits.
func chaining(c *Client) {
	for ; c.Running(); c.Sleep(4 * time.Second) {
		key := func() string { return "{chain}" + word(c.rng) }
		m := &trialpb.PushRequest{To: key(), Count: 1, Hops: c.rng.Uint32N(45), Via: []string{key(), key(), key()}}
		_, _ = ledgerPush.Call(c.Context(), c, key(), m) // the history has the outcome
	}
}

// Chains of sends and lookups run through faults, splits, moves and backups.
func TestChainsAndLookups(t *testing.T) {
	testkit.Slow(t)
	tr := trial{
		behaviors: func() []*actors.Behavior { return append(profiles(3), ledger()) },
		clients:   []func(c *Client){chaining, pushing, editing},
		finally:   finals{"ledgers agree": ledgersAgree},
	}
	probes := map[string]int{}
	for _, seed := range seeds(t, 8) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			cfg, body := withArchive(growing(tr.config(seed)), tr.body)
			cfg.Clients, cfg.Duration = len(tr.clients), 20*time.Second
			addUp(probes, Test(t, cfg, body).Probes)
		})
	}
	t.Logf("states: %v", probes)
	for _, state := range []string{"a send ran before its commit", "a filter knew that an actor was new", probeFound} {
		if len(probes) > 0 && probes[state] == 0 {
			t.Errorf("no seed reached the state %q", state)
		}
	}
}
