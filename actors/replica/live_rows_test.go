package replica

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

// Counters stay exact in any order of turns, passivations and writes of rows.
func TestActorsReturnWithTheirNewestState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := newGroup(t, 1, 1, Limits{Activations: 2})
		g.until("a master", func() bool { return g.master() != nil })
		for _, step := range rapid.SliceOfN(rapid.IntRange(0, 4), 1, 40).Draw(t, "steps") {
			if r := g.master(); step == 0 {
				r.env.Cfg.System.Root.Send(r.env.PID, &Flush{})
			} else {
				g.add(fmt.Sprint("k", step))
			}
		}
		g.verify()
		g.until("the rows are written", func() bool { return g.master().rows.Waiting() == 0 })
		if live := &g.master().master.rows; len(live.byActor)+len(live.changed) > 0 {
			t.Fatalf("%d rows and %d activations remain after the write", len(live.byActor), len(live.changed))
		}
		g.verify()
	})
}
