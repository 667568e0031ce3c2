package node

import (
	"fmt"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// decree sends every node a newer table, like the ring owner.
func (w *world) decree(change func(*messages.Table)) {
	w.t.Helper()
	w.decreeUnsettled(change)
	w.settle()
}

// decreeUnsettled is decree without waiting for the effects.
func (w *world) decreeUnsettled(change func(*messages.Table)) {
	w.t.Helper()
	var newest *messages.Table
	for _, id := range w.order {
		if t := w.nodes[id].node.Table(); t.GetEpoch() > newest.GetEpoch() {
			newest = t
		}
	}
	table := proto.CloneOf(newest)
	table.Epoch += 1000 // higher than any epoch of the owner itself
	change(table)
	for _, id := range w.order {
		if m := w.nodes[id]; !m.down {
			m.system.Root.Send(actor.NewPID(id, ringowner.NodeName), &messages.TableUpdate{Table: table})
		}
	}
}

// holds returns the replica IDs on a node's disk, by partition; 0: none.
func (w *world) holds(id string) []uint64 {
	w.t.Helper()
	held := make([]uint64, w.parts+1)
	stored, err := rows.List(w.nodes[id].disk)
	if err != nil {
		w.t.Fatal(err)
	}
	for _, r := range stored {
		held[r.GetPartition()] = r.GetReplicaId()
	}
	return held
}

// masterReport returns the report of a partition's master; nil: there is none.
func (w *world) masterReport(p uint64) *messages.ReplicaReport {
	for _, id := range w.order {
		if w.nodes[id].down {
			continue
		}
		var got *Status
		w.nodes[id].node.Status(func(s *Status) { got = s })
		w.settle()
		if got == nil {
			continue
		}
		for _, r := range got.Replicas {
			if r.GetPartition() == p && r.GetRole() == "master" {
				return r
			}
		}
	}
	return nil
}

func (w *world) configuration(p uint64) (voters []uint64, plain bool) {
	r := w.masterReport(p)
	return r.GetVoters(), r != nil && len(r.GetOutgoing()) == 0 && len(r.GetLearners()) == 0
}

// moved reports whether the group of a partition matches the table.
func (w *world) moved(p uint64, ids ...uint64) bool {
	voters, plain := w.configuration(p)
	slices.Sort(ids)
	return plain && slices.Equal(voters, ids)
}

func (w *world) fill(keys, rounds int) {
	w.t.Helper()
	for i := range keys * rounds {
		at := w.order[i%len(w.order)]
		if w.nodes[at].down {
			continue
		}
		w.value(w.call(at, fmt.Sprintf("k%d", i%keys), "Add", &counterpb.AddRequest{Delta: 1}, nil))
	}
}

// TestReplicaMoves moves a replica to a fourth node: it is created there, the group adds
// it, and the old one is removed with all its data.
func TestReplicaMoves(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{FlushTicks: 2})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.fill(20, 3)
	w.join("N4", "n4")
	w.until("a table on N4", func() bool { return w.nodes["N4"].node.Table() != nil })
	const p = 2
	old, _ := ring.ReplicaOn(w.nodes["N1"].node.Table(), p, "N1")
	var kept []uint64
	w.decree(func(table *messages.Table) {
		a := table.Assignments[p]
		for _, r := range a.GetReplicas() {
			if r.GetNodeId() == "N1" {
				r = &messages.ReplicaAddress{NodeId: "N4", ReplicaId: 1000}
			}
			a.Target = append(a.Target, r)
			kept = append(kept, r.GetReplicaId())
		}
		table.NextReplicaId = 1001
	})
	w.until("a replica on N4", func() bool { return w.holds("N4")[p] == 1000 })
	w.until("the group to move", func() bool { return w.moved(p, kept...) })
	if got := w.holds("N1")[p]; got != old {
		t.Fatalf("N1 has replica %d while the table still lists %d", got, old)
	}
	w.decree(func(table *messages.Table) {
		a := table.Assignments[p]
		a.Replicas = a.GetTarget()
		a.Target = nil
	})
	w.until("N1 to remove its replica", func() bool { return w.holds("N1")[p] == 0 })
	if id, err := replica.Tombstone(w.nodes["N1"].disk, p); err != nil || id != old {
		t.Errorf("the tombstone has %d, %v; want %d", id, err, old)
	}
	for key := range w.nodes["N1"].disk.All() {
		if key[0] >= 2 && key[0] <= 4 && key[8] == p && key[len(key)-1] != 'x' {
			t.Errorf("a row is left: %x", key)
		}
	}
	for i := range 20 {
		if got := w.count("N4", fmt.Sprintf("k%d", i)); got != 3 {
			t.Errorf("k%d is %d, want 3", i, got)
		}
	}
	// Neither an old table nor a restart brings the old replica back.
	w.down("N1")
	w.start("N1", 3)
	w.up("N1")
	w.until("masters everywhere", w.mastered)
	w.decree(func(table *messages.Table) {
		table.Assignments[p].Target = append(slices.Clone(table.Assignments[p].GetReplicas()),
			&messages.ReplicaAddress{NodeId: "N1", ReplicaId: old})
	})
	w.ticks(60)
	if got := w.holds("N1")[p]; got != 0 {
		t.Errorf("replica %d is back", got)
	}
}
