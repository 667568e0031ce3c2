package replica

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/internal/consensus"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// moves are the kinds of moves: from the first so many nodes to others.
var moves = []struct {
	name  string
	nodes int
	from  int
	to    []string
}{
	{"one of three", 4, 3, []string{"A", "B", "D"}},
	{"the master's one of three", 4, 3, []string{"D", "B", "C"}},
	{"all of three", 6, 3, []string{"D", "E", "F"}},
	{"the only one", 2, 1, []string{"B"}},
	{"one to three", 3, 1, []string{"A", "B", "C"}},
	{"one to three others", 4, 1, []string{"B", "C", "D"}},
	{"three to one", 3, 3, []string{"C"}},
	{"three to another one", 4, 3, []string{"D"}},
	{"five to three", 5, 5, []string{"A", "C", "E"}},
	{"three to five", 5, 3, []string{"A", "B", "C", "D", "E"}},
	{"two to two others", 4, 2, []string{"C", "D"}},
	{"three to four", 4, 3, []string{"A", "B", "C", "D"}},
}

// TestMovesWithDeaths kills each node at each point of a move, and starts it again.
func TestMovesWithDeaths(t *testing.T) {
	testkit.Slow(t)
	const occurrences = 2
	for _, m := range moves {
		t.Run(m.name, func(t *testing.T) {
			points := map[string]bool{}
			run := func(victim, point string, nth int) (happened bool) {
				g := newGroup(t, m.nodes, m.from, Limits{FlushTicks: 3})
				for i := range 5 {
					g.add(fmt.Sprintf("k%d", i))
				}
				g.ticks(10)
				seen := 0
				g.revive = true
				g.crash = func(node, at string) bool {
					points[at] = true
					if node != victim || at != point || happened {
						return false
					}
					seen++
					happened = seen == nth
					return happened
				}
				g.move(m.to...)
				for i := range 12 {
					g.add(fmt.Sprintf("k%d", i%7))
					g.ticks(1)
					if n := g.nodes[victim]; n != nil && !n.up && i%4 == 3 {
						g.start(victim)
					}
				}
				if n := g.nodes[victim]; n != nil && !n.up {
					g.start(victim)
				}
				g.arrived()
				g.verify()
				return happened
			}
			run("", "", 0)
			for _, point := range []string{
				"replica.before-learner", "replica.after-learner", "replica.before-join",
				"replica.after-join", "replica.before-leave", "replica.after-leave",
				"replica.before-transfer", "replica.configurationApplied", "replica.beforeGone",
				"replica.mayGo", "replica.beforeRemove", "replica.afterRemove",
				"replica.snapshotInstall", "replica.snapshotStaged",
			} {
				if !points[point] {
					continue
				}
				for i := range m.nodes {
					for nth := 1; nth <= occurrences && run(string(rune('A'+i)), point, nth); nth++ {
					}
				}
			}
		})
	}
}

// At this rate, the row of one actor takes twice as long as a snapshot may stall.
func TestSnapshotOfLargeRowsEndsAtALowRate(t *testing.T) {
	const keyBytes, stallTicks, bytesPerTick = 200, 100, 1
	g := newGroup(t, 4, 3, Limits{
		FlushTicks: 1, LogBytes: 400, LogBytesMax: 400,
		SnapshotChunkBytes: 30, SnapshotRate: 20 * bytesPerTick, SnapshotStallTicks: stallTicks,
	})
	for i := range 12 {
		g.add(strings.Repeat(fmt.Sprint(i%3), keyBytes))
	}
	g.ticks(10)
	g.move("A", "B", "D")
	g.arrived()
	g.verify()
	if installed := g.steps["replica.snapshotInstall"]; installed != 1 {
		t.Errorf("the new replica installed %d snapshots, want 1", installed)
	}
}

// The master fails just after a long snapshot. Its successor still has the log that follows it.
func TestNewMasterRepeatsNoSnapshot(t *testing.T) {
	g := newGroup(t, 4, 3, Limits{FlushTicks: 1, LogBytes: 400, LogBytesMax: 400, SnapshotChunkBytes: 30, SnapshotRate: 400})
	for i := range 20 {
		g.add(fmt.Sprintf("k%d", i))
	}
	g.ticks(10)
	installed, killed := 0, ""
	g.crash = func(node, point string) bool {
		if point == "replica.snapshotInstall" && node == "D" {
			installed++
		}
		if point != "replica.snapshotSent" || killed != "" {
			return false
		}
		killed = node
		return true
	}
	g.lost = func(_, to string, _ any) bool {
		return to == "D" && installed > 0 && (killed == "" || g.master() == nil)
	}
	g.move("A", "B", "D")
	g.until("the end of the snapshot", func() bool {
		g.add("k0")
		return killed != ""
	})
	g.until("another master", func() bool { return g.master() != nil })
	g.start(killed)
	g.arrived()
	g.verify()
	if installed != 1 {
		t.Errorf("the new replica installed %d snapshots, want 1", installed)
	}
}

// TestMoveCalledOff gives a move up after each number of ticks.
func TestMoveCalledOff(t *testing.T) {
	for after := range 30 {
		g := newGroup(t, 6, 3, Limits{})
		g.add("k")
		g.ticks(10)
		g.move("D", "E", "C")
		for range after {
			g.ticks(1)
			g.add("k")
		}
		if len(g.assignment().GetTarget()) > 0 {
			g.callOff()
		}
		g.arrived()
		g.verify()
	}
}

// TestTargetChanges wants the partition elsewhere after each number of ticks, and one
// of the nodes that were wanted first is gone.
func TestTargetChanges(t *testing.T) {
	testkit.Slow(t)
	joint := 0
	for after := range 30 {
		g := newGroup(t, 7, 3, Limits{})
		g.add("k")
		g.ticks(10)
		g.move("A", "D", "E")
		for range after {
			g.ticks(1)
			g.add("k")
		}
		if r := g.master(); isJoint(r) {
			joint++
		}
		g.kill("E")
		g.move("A", "F", "G")
		for range 20 {
			g.ticks(1)
			g.add("k")
		}
		g.arrived()
		g.start("E")
		g.arrived()
		g.verify()
	}
	if joint == 0 {
		t.Error("the target never changed in the middle of a change of the voters")
	}
}

// TestNewerTermOutside has a replica that left with a newer term than the group's:
// it is let go all the same.
func TestNewerTermOutside(t *testing.T) {
	for _, to := range [][]string{{"D", "E", "F"}, {"D"}} {
		g := newGroup(t, 6, 3, Limits{})
		g.add("k")
		g.ticks(10)
		g.kill("C")
		g.move(to...)
		g.arrived()
		g.nodes["C"].disk.Edit(consensus.PutHardState(groupPartition, g.master().env.Term+1, 3, 0))
		g.start("C")
		g.arrived()
		g.add("k")
		g.verify()
	}
}

// TestOnlyCopyIsReplacedAfterALateCallOff calls a move off when it is about to end, and wants
// another copy on the same node: the group has to go back first.
func TestOnlyCopyIsReplacedAfterALateCallOff(t *testing.T) {
	g := newGroup(t, 2, 1, Limits{})
	g.add("k")
	g.onMove = func(detail string) {
		if detail != "leave" {
			return
		}
		g.onMove = nil
		g.change(func(a *messages.Assignment) { a.Target = []*messages.ReplicaAddress{{ReplicaId: 200, NodeId: "B"}} })
	}
	g.move("B")
	g.arrived()
	g.verify()
	if id := g.nodes["B"].row.GetReplicaId(); id != 200 {
		t.Errorf("B has replica %d, and 200 was wanted last", id)
	}
}

// TestMoveToDeadNode wants a copy on a node that is gone: the log does not wait for it,
// and calling the move off works.
func TestMoveToDeadNode(t *testing.T) {
	g := newGroup(t, 4, 3, Limits{LogBytes: 2000, LogBytesMax: 4000, SnapshotLogBytes: 20000, FlushTicks: 2})
	g.add("k")
	g.ticks(10)
	g.move("A", "B", "D")
	g.until("a learner", func() bool { return g.master() != nil && len(g.master().member.RecoveryReport().GetLearners()) > 0 })
	g.kill("D")
	for i := range 300 {
		g.add(fmt.Sprintf("k%d", i%50))
		g.ticks(1)
	}
	if got := g.master().member.Log().Bytes; got > 4000+2000 {
		t.Errorf("the log of %d bytes waits for a node that is gone", got)
	}
	rep := g.master().report(false)
	if len(rep.GetCopies()) != 1 || rep.GetCopies()[0].GetStep() != "waiting for its node" {
		t.Errorf("copies %v", rep.GetCopies())
	}
	g.callOff()
	g.arrived()
	g.verify()
}

// TestLeftoverFindsItsGroup has a group on a node that the table does not name: a move
// there was called off too late. It is to go on to D, where an earlier copy is in the way
// that never heard of its group.
func TestLeftoverFindsItsGroup(t *testing.T) {
	g := newGroup(t, 4, 1, Limits{})
	g.add("k")
	before := g.assignment().GetReplicas()
	g.move("C")
	g.until("a group on C", func() bool { return g.masterNode() == "C" && len(g.assignment().GetTarget()) == 0 })
	toD := func() {
		id := g.table.GetNextReplicaId()
		g.change(func(a *messages.Assignment) {
			a.Replicas, a.Target = before, []*messages.ReplicaAddress{{ReplicaId: id, NodeId: "D"}}
		})
		g.table.NextReplicaId++
	}
	g.lost = func(from, to string, _ any) bool { return from == "D" || (to == "D" && g.nodes["D"].row != nil) }
	toD()
	g.until("a copy on D", func() bool { return g.nodes["D"].row != nil })
	toD()
	g.lost = nil
	g.arrived()
	g.verify()
}
