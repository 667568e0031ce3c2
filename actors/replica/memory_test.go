package replica

import (
	"strconv"
	"testing"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// An idle group must not keep the memory that a busy one needs.
func TestActiveActorsShareTheNodesMemory(t *testing.T) {
	const fit = 5
	g := newGroupOf(t, 2, 1, 1, Limits{ActivationBytes: fit * 3200})
	g.add("a")
	g.change(func(*messages.Assignment) { g.table.Assignments[2].Shared = false })
	replicas := g.nodes["A"].host.replicas
	g.until("both groups serve", func() bool { return len(replicas) == 2 && serves(replicas[1]) && serves(replicas[2]) })
	for _, id := range []protocol.GroupID{1, 2} {
		for i := range uint64(2 * fit) {
			reply := request(replicas[id], command(t, strconv.FormatUint(i, 10), "Add", 1, 100+i))
			g.ticks(1)
			g.until("the reply", func() bool { return reply().GetCode() == messages.Code_CODE_OK })
		}
	}
	idle := replicas[1].report(false).GetLiveActors()
	if busy := replicas[2].report(false).GetLiveActors(); idle != 0 || busy != fit {
		t.Errorf("the idle group has %d active actors and the busy one %d, want 0 and %d", idle, busy, fit)
	}
}

func TestUnwrittenRowsStayWithinTheirLimit(t *testing.T) {
	const limit, never = 2000, 1 << 30
	g := newGroup(t, 3, 3, Limits{UnwrittenBytes: limit, FlushTicks: never, BusyFlushTicks: never})
	for i := range 60 {
		g.add(strconv.Itoa(i))
		for id, n := range g.nodes {
			if bytes := n.host.node.Unwritten.Load(); bytes > 2*limit {
				t.Fatalf("%s has %d unwritten bytes after %d turns", id, bytes, i+1)
			}
		}
	}
	if g.master().state.Stored < 30 {
		t.Errorf("rows are written up to entry %d", g.master().state.Stored)
	}
	g.verify()
}

// A busy group delays its rows to merge repeated changes. New actors have none.
func TestRowsOfNewActorsAreWrittenEarly(t *testing.T) {
	const ticks, never = 5, 1 << 30
	for _, test := range []struct {
		actors  int
		written bool
	}{{actors: 10}, {actors: 1000, written: true}} {
		g := newGroup(t, 1, 1, Limits{FlushTicks: ticks, BusyFlushTicks: never})
		g.add("first")
		g.ticks(3 * ticks)
		before := g.master().state.Stored
		for n := range 2 * ticks * 50 {
			g.add(strconv.Itoa(n % test.actors))
			if n%50 == 49 {
				g.ticks(1)
			}
		}
		if written := g.master().state.Stored > before; written != test.written {
			t.Errorf("%d actors: rows written: %v, want %v", test.actors, written, test.written)
		}
	}
}
