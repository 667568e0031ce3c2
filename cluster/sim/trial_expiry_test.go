package sim

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// The checks of a simulation accept actors that vanish between two commands.
func TestExpiryUnderFaults(t *testing.T) {
	testkit.Slow(t)
	expiring := []*actors.Behavior{routine(actors.ExpireAfter(2 * time.Second))}
	cfg := Config{Seed: 1, Behaviors: expiring, Faults: Swarm(), Duration: 30 * time.Second}
	Test(t, cfg, func(w *World) {
		w.Go(func(c *Client) {
			for ; c.Running(); c.Sleep(virtual.Between(c.rng, 0, 2*time.Second)) {
				_, _ = routineTouch.Call(c.Context(), c, c.Pick("routine", 2).Key, &trialpb.SetRequest{}) // the history has the result
			}
		})
		w.Sleep(cfg.Duration)
	})
	Test(t, Config{Seed: 2, Behaviors: expiring}, func(w *World) {
		c := w.Client()
		touch := func() uint64 {
			reply, err := routineTouch.Call(c.Context(), c, "a0", &trialpb.SetRequest{})
			if err != nil {
				w.Fail("%v", err)
			}
			return reply.GetGeneration()
		}
		for want := range uint64(5) {
			if got := touch(); got != want {
				w.Fail("an actor in use has handled %d commands, want %d", got, want)
			}
			w.Sleep(time.Second)
		}
		w.Sleep(2 * time.Second)
		if got := touch(); got != 0 {
			w.Fail("an idle actor remembers %d commands", got)
		}
	})
}
