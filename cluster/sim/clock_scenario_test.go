package sim

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// The ring owner's clock jumps far ahead and far back. No member may be declared dead
// because of that, but a node that fails must still be detected.
func TestClockJumpsChangeNothing(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 4) {
		cfg := Config{Seed: seed, Nodes: 4, Behaviors: []*actors.Behavior{counter.Behavior()}, Clients: 2}
		Test(t, cfg, func(w *World) {
			w.fleet.Ring.Moving = true
			for range 2 {
				w.Go(steady)
			}
			w.Sleep(10 * time.Second)
			owner := w.fleet.MasterOf(0)
			if owner == nil {
				t.Fatalf("seed %d: the ring has no owner after 10 s", seed)
			}
			before := w.journal.Probes["ring owner: stood"]
			for _, jump := range []time.Duration{20 * time.Minute, 40 * time.Minute, 20 * time.Minute} {
				owner.Offset = int64(jump)
				w.Sleep(5 * time.Second)
			}
			for _, s := range w.fleet.Ring.Table().GetStandings() {
				if s.GetState() == messages.StandingState_STANDING_STATE_DEAD {
					t.Errorf("seed %d: %s was declared dead after a clock jump: %s", seed, w.fleet.ByID(s.GetNodeId()).Name, s.GetReason())
				}
			}
			if n := w.journal.Probes["ring owner: stood"] - before; n > 0 {
				t.Errorf("seed %d: %d member state changes although all members were up", seed, n)
			}
			owner.Offset = 0
			w.Sleep(time.Second)
			victim := (owner.Index + 1) % 4
			w.Destroy(victim)
			if _, placed := w.AwaitPlaced(time.Minute); !placed {
				t.Errorf("seed %d: a minute after the loss of node %d: %s", seed, victim, w.Placed())
			}
		})
	}
}
