package node

import (
	"fmt"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// TestCrashesDuringMove crashes a node at each step of a move, with its pending writes
// lost or completed: first the destination, then the source. In the end every replica is
// where the table lists it, once.
func TestCrashesDuringMove(t *testing.T) {
	testkit.Slow(t)
	for _, victim := range []string{"N4", "N1"} {
		for moment := range 24 {
			for _, keep := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s at %d keep %t", victim, moment, keep), func(t *testing.T) {
					crashWhileMoving(t, victim, moment, keep)
				})
			}
		}
	}
}

func crashWhileMoving(t *testing.T, victim string, moment int, keep bool) {
	w := newWorldOf(t, 3, 1, replica.Limits{FlushTicks: 2})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.fill(4, 1)
	w.join("N4", "n4")
	w.until("a table on N4", func() bool { return w.nodes["N4"].node.Table() != nil })
	const p = 1
	var target []*messages.ReplicaAddress
	move := func(table *messages.Table) {
		for _, r := range ring.ReplicasOf(table, p) {
			if r.GetNodeId() == "N1" {
				r = &messages.ReplicaAddress{NodeId: "N4", ReplicaId: 1000}
			}
			target = append(target, r)
		}
		table.Assignments[p].Target = target
	}
	settle := func(table *messages.Table) {
		table.Assignments[p].Replicas, table.Assignments[p].Target = target, nil
	}
	crash := func() {
		for range moment {
			w.settleOnce()
			if moment%2 == 1 {
				w.now += 50e6
				for _, id := range w.order {
					w.nodes[id].node.Tick()
				}
			}
		}
		disk := w.nodes[victim].disk
		if keep {
			disk.Sync()
		}
		w.down(victim)
		w.ticks(3)
		w.start(victim, 0)
		w.up(victim)
	}
	ids := func() (list []uint64) {
		for _, r := range target {
			list = append(list, r.GetReplicaId())
		}
		return list
	}
	w.decreeUnsettled(move)
	if victim == "N4" {
		crash()
	}
	w.decree(func(*messages.Table) {}) // for nodes that were down
	w.until("the group to move", func() bool { return w.moved(p, ids()...) })
	w.decreeUnsettled(settle)
	if victim == "N1" {
		crash()
	}
	w.decree(func(*messages.Table) {}) // for nodes that were down
	w.until("N1 to remove its replica", func() bool { return w.holds("N1")[p] == 0 && w.holds("N4")[p] == 1000 })
	w.until("the group to be complete", func() bool { return w.moved(p, ids()...) && w.mastered() })
	for i := range 4 {
		if got := w.count("N4", fmt.Sprintf("k%d", i)); got != 1 {
			t.Errorf("k%d is %d, want 1", i, got)
		}
	}
}

// fail corrupts a replica, so that it fails at each start, waits until it is no longer
// restarted, and returns what its node reports.
func (w *world) fail(id string, p byte) (failed func() string) {
	w.t.Helper()
	w.down(id)
	disk := w.nodes[id].disk
	for key := range disk.All() {
		if key[0] == 2 && key[8] == p && key[len(key)-1] == 't' {
			disk.Edit(rows.Op{Kind: rows.Put, Key: []byte(key), Value: []byte("damaged")})
		}
	}
	w.start(id, 3)
	w.up(id)
	failed = func() (failure string) {
		w.nodes[id].node.Status(func(s *Status) {
			for _, r := range s.Replicas {
				if r.GetPartition() == uint64(p) && r.GetRole() == RoleStopped && r.GetReplicaId() != 0 {
					failure = r.GetFailure()
				}
			}
		})
		w.settle()
		return failure
	}
	w.until(id+" to stop restarting its replica", func() bool { return failed() != "" })
	return failed
}

// A move was canceled too late, so the group is on nodes that the table does not list. It
// has to move to N1, where a failed replica is in the way.
func TestFailedReplicaFindsItsGroup(t *testing.T) {
	w := newWorldOf(t, 3, 1, replica.Limits{FlushTicks: 2})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.fill(4, 1)
	w.join("N4", "n4")
	w.until("N4 to be a member", func() bool { return ring.MemberByID(w.nodes["N1"].node.Table(), "N4") != nil })
	const p = 1
	w.fail("N1", p)
	w.decree(func(table *messages.Table) {
		table.Assignments[p].Target = []*messages.ReplicaAddress{{NodeId: "N4", ReplicaId: 1000}}
	})
	w.until("the group to move", func() bool { return w.moved(p, 1000) })
	w.decree(func(table *messages.Table) {
		table.Assignments[p].Target = []*messages.ReplicaAddress{{NodeId: "N1", ReplicaId: 1001}}
	})
	w.until("the group to be on N1", func() bool { return w.moved(p, 1001) && w.holds("N1")[p] == 1001 })
	w.fill(4, 1)
}

// A failed replica cannot ask for its removal; its node asks instead.
func TestFailedReplicaIsRemoved(t *testing.T) {
	w := newWorldOf(t, 3, 1, replica.Limits{FlushTicks: 2})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.fill(4, 1)
	w.join("N4", "n4")
	w.until("a table on N4", func() bool { return w.nodes["N4"].node.Table() != nil })
	const p = 1
	failed := w.fail("N1", p)
	var ids []uint64
	w.decree(func(table *messages.Table) {
		for _, r := range ring.ReplicasOf(table, p) {
			if r.GetNodeId() == "N1" {
				r = &messages.ReplicaAddress{NodeId: "N4", ReplicaId: 1000}
			}
			table.Assignments[p].Target = append(table.Assignments[p].Target, r)
			ids = append(ids, r.GetReplicaId())
		}
	})
	w.until("the group to move", func() bool { return w.moved(p, ids...) })
	w.decree(func(table *messages.Table) {
		a := table.Assignments[p]
		a.Replicas = a.GetTarget()
		a.Target = nil
	})
	w.until("N1 to remove the failed replica", func() bool { return w.holds("N1")[p] == 0 })
	if got := failed(); got != "" {
		t.Errorf("it is still reported: %s", got)
	}
	// The node can receive another replica.
	w.decree(func(table *messages.Table) {
		a := table.Assignments[p]
		for _, r := range a.GetReplicas() {
			if r.GetNodeId() == "N4" {
				r = &messages.ReplicaAddress{NodeId: "N1", ReplicaId: 2000}
			}
			a.Target = append(a.Target, r)
		}
		slices.SortFunc(a.Target, func(x, y *messages.ReplicaAddress) int { return int(x.GetReplicaId()) - int(y.GetReplicaId()) })
		ids = []uint64{a.Target[0].GetReplicaId(), a.Target[1].GetReplicaId(), 2000}
	})
	w.until("a new replica on N1", func() bool { return w.holds("N1")[p] == 2000 && w.moved(p, ids...) })
}
