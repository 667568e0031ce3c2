package replica

import (
	"fmt"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// A slave that was away catches up from the log on disk, whatever happened to the others
// meanwhile. Beyond Limits.LogBytesMax, it gets a snapshot.
func TestLaggingSlave(t *testing.T) {
	restart := func(g *testGroup, nodes ...string) {
		for _, id := range nodes {
			g.kill(id)
			g.start(id)
		}
	}
	tests := []struct {
		name      string
		kept      int
		meanwhile func(g *testGroup, master, slave string)
		snapshots int
	}{
		{"same master", 1 << 20, func(*testGroup, string, string) {}, 0},
		{"master fails", 1 << 20, func(g *testGroup, master, _ string) { g.kill(master) }, 0},
		{"others restart", 1 << 20, func(g *testGroup, master, slave string) { restart(g, master, slave) }, 0},
		{"too far behind", 5000, func(*testGroup, string, string) {}, 1},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			const inMemory = 2000
			g := newGroup(t, 3, 3, Limits{LogBytes: inMemory, LogBytesMax: test.kept, FlushTicks: 2, BusyFlushTicks: 2})
			write := func(count int) {
				for i := range count {
					g.add(fmt.Sprint("k", i%7))
					g.ticks(1)
				}
			}
			write(30)
			master := g.masterNode()
			slaves := slices.DeleteFunc(slices.Clone(g.order), func(id string) bool { return id == master })
			g.kill(slaves[0])
			write(200)
			if got := g.master().member.Log().Bytes; got > 2*inMemory {
				t.Errorf("the master has %d bytes of log in memory, want about %d", got, inMemory)
			}
			test.meanwhile(g, master, slaves[1])
			g.start(slaves[0])
			g.until("the slave catches up", func() bool {
				r := g.nodes[slaves[0]].host.replicas[groupPartition]
				return r != nil && g.master() != nil && r.state.Applied == g.master().state.Applied
			})
			if got := g.steps[EventSnapshot]; got != test.snapshots {
				t.Errorf("%d snapshots were installed, want %d", got, test.snapshots)
			}
			g.verify()

			g.revive = true
			g.reviveAll()
			write(60)
			for _, id := range g.order {
				if kept := g.nodes[id].host.replicas[groupPartition].member.Log().Kept; len(kept) > 0 {
					t.Errorf("%s keeps log that no replica needs: %v", id, kept)
				}
			}
		})
	}
}

func TestIdleGroupDeletesLogThatNobodyNeeds(t *testing.T) {
	g := newGroup(t, 3, 3, Limits{LogBytes: 2000, FlushTicks: 2, BusyFlushTicks: 2})
	g.add("k")
	master := g.masterNode()
	away := g.order[(slices.Index(g.order, master)+1)%len(g.order)]
	g.kill(away)
	for range 100 {
		g.add("k")
		g.ticks(1)
	}
	stored := func(id string) int {
		from, to := rows.LogSpan(groupPartition)
		return countRows(t, g.nodes[id].host.node.Cfg.Store, from, to)
	}
	g.ticks(400)
	if got := stored(master); got < 100 {
		t.Fatalf("the master has %d entries, but a slave lacks 100", got)
	}
	g.start(away)
	g.ticks(600)
	for _, id := range g.order {
		if got := stored(id); got > 20 {
			t.Errorf("%s has %d entries, want only those in memory", id, got)
		}
	}
	if got := g.steps[EventSnapshot]; got != 0 {
		t.Errorf("%d snapshots were installed, want none", got)
	}
	g.kill(master)
	g.start(master)
	g.add("k")
	g.verify()
}
