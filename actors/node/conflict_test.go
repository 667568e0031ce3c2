package node

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/messages"
)

// startTwo restarts N1 and N2 while N3 is down.
func (w *world) startTwo() {
	for _, id := range []string{"N1", "N2"} {
		w.down(id)
		w.start(id, 3)
	}
	w.link("N1", "N2")
	w.ticks(100)
}

func TestOutdatedMajorityKeepsItsWrites(t *testing.T) {
	for _, c := range []struct{ writes, restarts int }{{0, 0}, {1, 0}, {1, 1}, {200, 1}, {1, unconfirmedStartsMax + 2}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			w := newWorld(t, 3, replica.Limits{FlushTicks: 2})
			w.until("masterships on every node", w.spread)
			w.fill(10, 1)
			first := w.nodes["N1"].disk.clone()
			second := w.nodes["N2"].disk.clone()
			w.fill(10, 2)
			w.ticks(40)
			w.fill(10, 1) // syncs the peer records
			for _, id := range w.order {
				w.down(id)
			}
			w.nodes["N1"].disk, w.nodes["N2"].disk = first, second
			w.startTwo()
			w.fill(c.writes, 1)
			for range c.restarts {
				w.startTwo()
			}
			w.fatal = map[string]error{}
			w.start("N3", 3)
			w.up("N3")
			w.until("two nodes to stop", func() bool { return len(w.fatal) == 2 })
			for _, id := range []string{"N1", "N2"} {
				_, conflict := errors.AsType[*history.ConflictError](w.fatal[id])
				kept := w.nodes[id].disk.identity.GetCondemned() == ""
				if want := c.writes > 0; conflict != want || kept != want {
					t.Errorf("%s ended with %v; it keeps its identity: %t", id, w.fatal[id], kept)
				}
			}
		})
	}
}

// N3 has not restarted, so only the table tells it of the recovery.
func TestNodeThatARecoveryRemovedMarksItsLaterWrites(t *testing.T) {
	for _, writes := range []int{0, 1} {
		w := newWorld(t, 3, replica.Limits{})
		w.until("masters everywhere", w.mastered)
		w.fill(10, 1)
		w.ticks(20)
		since := w.nodes["N3"].node.cfg.Clock()
		w.ticks(20)
		w.fill(writes, 1)
		w.fatal = map[string]error{}
		w.decree(func(table *messages.Table) {
			table.Former = append(table.Former, &messages.FormerMember{NodeId: "N3", Since: since, Reason: history.RemovedByRecovery})
		})
		w.until("N3 to stop", func() bool { return w.fatal["N3"] != nil })
		if id := w.nodes["N3"].disk.identity; id.GetCondemned() == "" || id.GetDiverged() != (writes > 0) {
			t.Errorf("after %d later writes, the identity is %v", writes, id)
		}
	}
}

func TestDivergedReplicaStaysUntilItIsCopied(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("masters everywhere", w.mastered)
	n := w.nodes["N1"].node
	r := newRoot(n.cfg, n.gateway, nil, rand.New(rand.NewPCG(1, 1)))
	var copied func()
	r.cfg.KeepDiverged = func(_ uint64, done func()) { copied = done }
	r.table = n.Table()
	r.addLocal(&messages.ReplicaRow{Partition: 1, ReplicaId: 999})
	r.local.failures[1] = replicaFailure{diverged: true}
	r.keepDiverged(1)
	r.onRemovable(nil, &replica.Removable{Partition: 1, ReplicaID: 999})
	if r.local.removing[1] != 0 {
		t.Fatal("the replica is removed during its copy")
	}
	copied()
	w.until("the replica to be removable", func() bool { return !r.local.failures[1].copying })
}
