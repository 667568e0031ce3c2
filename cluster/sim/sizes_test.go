package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Groups split as their data grows, again and again, under random faults and moves.
func TestSplitsBySizeUnderFaults(t *testing.T) {
	testkit.Slow(t)
	all := trials()
	for _, seed := range seeds(t, 2) {
		tr := all[int(seed)%len(all)]
		t.Run(fmt.Sprintf("%s/seed=%d", tr.name, seed), func(t *testing.T) {
			cfg := tr.config(seed)
			cfg.SeparateLogs = false
			cfg.Partitions = 24
			cfg.Nodes = 3
			cfg.Expect = 3
			cfg.Moves = seed%3 == 0
			cfg.OwnerLimits.SplitBytes, cfg.OwnerLimits.SplitAfter = 2000<<(seed%4), time.Second
			if r := Test(t, cfg, tr.body); seed == 1 && r.Probes["ring owner: split_started"] == 0 {
				t.Error("no group split") // other seeds may write too little
			}
		})
	}
}

// The rows of a growing cluster split its groups, but only as far as necessary.
func TestSplitsFollowTheData(t *testing.T) {
	testkit.Slow(t)
	cfg := Config{
		Behaviors: []*actors.Behavior{counter.Behavior()}, Partitions: 48,
		Limits:      replica.Limits{LogBytes: 400, LogBytesMax: 400},
		OwnerLimits: ringowner.Limits{SplitBytes: 8000},
	}
	Test(t, cfg, func(w *World) {
		c := w.Client()
		actors := 0
		for _, stage := range []struct{ actors, groups int }{{30, 3}, {150, 6}, {300, 12}} {
			for ; actors < stage.actors; actors++ {
				addOne(c, fmt.Sprintf("%0150d", actors))
			}
			w.Sleep(20 * time.Second)
			if groups := len(ring.Groups(w.Table())) - 1; groups != stage.groups {
				w.Fail("%d actors are in %d groups, want %d", actors, groups, stage.groups)
			}
		}
	})
}
