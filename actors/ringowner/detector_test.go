package ringowner

import (
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// tickAfter advances the time to the owner's next tick. No report arrives meanwhile.
func (w *world) tickAfter(d time.Duration) {
	w.now += int64(d)
	w.emit(&call.Tick{Now: w.now})
}

// silentMembers returns the members that the verdict calls silent, and whether there is a verdict.
func (w *world) silentMembers() (silent []string, known bool) {
	w.views = nil
	w.system.Root.RequestWithCustomSender(w.pid, &messages.OwnerAsk{Health: true}, w.asker())
	w.loop.Drain(nil)
	verdict := w.views[0].GetHealth()
	for _, m := range verdict.GetMembers() {
		if m.GetSilent() {
			silent = append(silent, m.GetNodeId())
		}
	}
	return silent, verdict != nil
}

func TestStalledOwnerWaitsForReports(t *testing.T) {
	for _, stall := range []time.Duration{2500 * time.Millisecond, 10 * time.Second, time.Hour} {
		c := newCluster(t, 1, ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3), nil)
		c.seconds(10)
		c.tickAfter(900 * time.Millisecond)
		c.tickAfter(stall)
		for _, id := range []string{"a", "b", "c"} {
			if silent, known := c.silentMembers(); known {
				t.Errorf("after %v: %v are silent; want no verdict before the report of %s", stall, silent, id)
			}
			c.emit(c.reportOf(id))
		}
		if silent, known := c.silentMembers(); !known || len(silent) > 0 {
			t.Errorf("after %v: silent %v, verdict %v; want a verdict without silent members", stall, silent, known)
		}
		for _, m := range c.ask().GetMembers() {
			if m.GetSettlesMs() > 0 {
				t.Errorf("after %v: %s counts as unstable for %d ms", stall, m.GetNodeId(), m.GetSettlesMs())
			}
		}
	}
}

func TestOwnerThatKeepsStallingFindsSilentMembers(t *testing.T) {
	c := newCluster(t, 1, ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3), nil)
	c.seconds(10)
	for stalls := 1; stalls <= 6; stalls++ {
		c.tickAfter(10 * time.Second)
		c.emit(c.reportOf("a"))
		c.emit(c.reportOf("b"))
		if silent, _ := c.silentMembers(); stalls > 3 && !slices.Equal(silent, []string{"c"}) {
			t.Errorf("after %d stalls, %v are silent; want c", stalls, silent)
		}
	}
}

func TestStallExcusesNoLaterSilence(t *testing.T) {
	c := newCluster(t, 1, ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3), nil)
	c.seconds(10)
	c.tickAfter(time.Hour)
	c.seconds(1)
	c.nodes["c"].down = true
	c.seconds(4)
	if silent, _ := c.silentMembers(); !slices.Equal(silent, []string{"c"}) {
		t.Errorf("%v are silent; want c", silent)
	}
}
