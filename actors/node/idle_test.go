package node

import (
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// keepMasters prevents balancing: a ring owner without reports moves nothing.
func (w *world) keepMasters() {
	w.lose = func(_ string, message any) bool {
		_, report := message.(*messages.NodeReport)
		return report
	}
	w.ticks(200)
}

// A transfer may start at any tick, even just after the master checked its majority, when
// raft briefly has no record of active slaves.
func TestTransferStartsAtAnyTick(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.keepMasters()
	const p = 1
	for n := range 120 {
		w.ticks(n % 24) // vary the age of masterships and the phase of heartbeats
		from := w.masterOf(p)
		to := &messages.ReplicaAddress{}
		for _, r := range ring.AssignmentOf(w.nodes[from].node.Table(), p).GetReplicas() {
			if r.GetNodeId() != from {
				to = r
			}
		}
		w.now += 50e6
		for _, id := range w.order {
			w.nodes[id].node.Tick()
		}
		w.nodes[from].system.Root.Send(actor.NewPID(from, ringowner.NodeName),
			&messages.TransferMastership{Partition: p, ToReplica: to.GetReplicaId()})
		w.settle()
		w.ticks(1)
		if got := w.masterOf(p); got != to.GetNodeId() {
			t.Fatalf("tick %d: %s did not transfer to %s, %q is the master", w.nodes[from].node.ticks.Load(), from, to.GetNodeId(), got)
		}
	}
}

// The loop of an idle node wakes up at the heartbeats only, and the node is active for
// the next call.
func TestIdleNode(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.fill(10, 5)
	w.until("the nodes to be idle", w.resting)
	if w.count("N2", "k1") == 0 {
		t.Error("the counter is 0")
	}
	if w.nodes["N2"].node.idle.Load() {
		t.Error("a node is idle just after a call")
	}
}

func (w *world) resting() bool {
	for _, id := range w.order {
		if !w.nodes[id].down && !w.nodes[id].node.idle.Load() {
			return false
		}
	}
	return true
}

// Two idle nodes exchange one frame per heartbeat, with the answers to the other's
// heartbeats. No election starts, whatever the phase of their heartbeats.
func TestIdleHeartbeats(t *testing.T) {
	for apart := range 6 {
		w := newWorld(t, 3, replica.Limits{})
		w.until("a formed cluster with a master for each partition", w.mastered)
		for range apart {
			w.nodes["N2"].node.Tick()
		}
		w.ticks(400) // until the masterships are balanced
		w.until("the nodes to be idle", w.resting)
		terms := func() (all []uint64) {
			for p := range uint64(w.parts) + 1 {
				all = append(all, w.masterReport(p).GetTerm())
			}
			return all
		}
		before := terms()
		frames := 0
		w.lose = func(_ string, message any) bool {
			if _, body, _ := actor.UnwrapEnvelope(message); body != nil {
				if _, is := body.(*messages.RaftBatch); is {
					frames++
				}
			}
			return false
		}
		w.ticks(1200)
		if after := terms(); !slices.Equal(before, after) {
			t.Errorf("%d ticks apart: the terms changed from %v to %v without any activity", apart, before, after)
		}
		// Six directions between three nodes, a heartbeat every six ticks.
		if most := 1200 + 200; frames > most || frames < 600 {
			t.Errorf("%d ticks apart: %d frames in 1200 ticks, want at most %d", apart, frames, most)
		}
	}
}

// On idle nodes, a master that hangs while its links stay up is replaced as quickly as on
// active ones.
func TestHungMasterOfIdleNodes(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.until("the nodes to be idle", w.resting)
	victim := w.masterOf(1)
	witness := w.nodes[w.order[(slices.Index(w.order, victim)+1)%3]].node
	var silenced []uint64
	for p := range uint64(w.parts) + 1 {
		if w.masterOf(p) == victim {
			silenced = append(silenced, p)
		}
	}
	w.nodes[victim].down = true // it neither sends nor receives; its links stay up
	ticks := 0
	for ; ticks < 200 && slices.ContainsFunc(silenced, func(p uint64) bool {
		m := witness.Route().GetMasters()[p]
		return m == "" || m == victim
	}); ticks++ {
		w.ticks(1)
	}
	// An election takes up to 24 ticks, and each split vote another round.
	if ticks > 4*24 {
		t.Errorf("it took %d ticks until all partitions had another master", ticks)
	}
}
