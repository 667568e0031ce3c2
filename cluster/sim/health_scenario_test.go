package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// A rolling restart in which each node loses its disk, like pods without persistent
// volumes. Each node restarts after the previous one is ready. No acknowledged operation is
// lost, because a node is ready only when it has its replicas.
func TestRestartWithoutDisks(t *testing.T) {
	for _, seed := range seeds(t, 8) {
		cfg := Config{Seed: seed, Behaviors: []*actors.Behavior{counter.Behavior()}, OpsMax: 1 << 30}
		r := Test(t, cfg, func(w *World) {
			if !w.AwaitReady(0, 10*time.Second) {
				w.Fail("a new cluster is not ready within 10 s")
			}
			w.Go(func(c *Client) {
				for n := 0; c.Running(); n++ {
					// The history has it, whatever comes of it.
					_, _ = counter.Add.Call(c.Context(), c, fmt.Sprint(n%16), &counterpb.AddRequest{Delta: 1})
					c.Sleep(100 * time.Millisecond)
				}
			})
			for i := range w.Nodes() {
				w.Retire(i)
				for w.Running(i) {
					w.Sleep(10 * time.Millisecond)
				}
				w.Wipe(i)
				w.Start(i)
				if !w.AwaitReady(i, time.Minute) {
					w.Fail("node %d is not ready within a minute", i)
				}
			}
		})
		t.Log(r)
	}
}

// A node that runs while it is cut off writes nothing that others hear of, so they accept the
// copy from before. From then on the disk counts again, and the checks apply to it.
func TestAcceptedCopyOfDisk(t *testing.T) {
	Test(t, Config{Behaviors: []*actors.Behavior{counter.Behavior()}}, func(w *World) {
		if !w.AwaitReady(1, 10*time.Second) {
			w.Fail("a new cluster is not ready within 10 s")
		}
		w.Isolate(1)
		w.Crash(1)
		old := w.CopyDisk(1)
		w.Start(1)
		w.Crash(1)
		w.RestoreDisk(1, old)
		w.Heal()
		w.Start(1)
		w.sleepUntil(machine.ProbeCopyAccepted)
		for before := w.journal.Probes[ringaudit.ProbeCanLose]; w.journal.Probes[ringaudit.ProbeCanLose] == before && w.Now() < stageTime; {
			w.Sleep(time.Second)
		}
		if w.Now() >= stageTime {
			w.Fail("the copy was not accepted, or no node says that one can be lost")
		}
	})
}

// A node that starts alone from an older copy runs the replicas on it after RejoinWait, including
// those that it had removed since. They send until the first other node exposes the copy.
func TestOldCopyWithRemovedReplicas(t *testing.T) {
	Test(t, Config{Seed: 1, Nodes: 3, SeparateLogs: true, Behaviors: []*actors.Behavior{counter.Behavior()}}, func(w *World) {
		w.Sleep(5 * time.Second)
		old := w.CopyDisk(0)
		id := w.NodeID(0)
		w.AddNode()
		w.Sleep(5 * time.Second)
		if _, placed := w.AwaitPlaced(time.Minute); !placed {
			w.Fail("the new node did not get its replicas: %s", w.Placed())
		}
		for i := range w.Nodes() {
			w.Crash(i)
		}
		w.RestoreDisk(0, old)
		w.Start(0)
		w.Sleep(3 * time.Second)
		for i := 1; i < w.Nodes(); i++ {
			w.SlowLink(i, 0, time.Second) // the replicas campaign before the answer arrives
			w.Start(i)
		}
		w.Sleep(15 * time.Second)
		if w.NodeID(0) == id {
			w.Fail("the copy was not detected")
		}
		w.Heal()
	})
}

// A copy of a disk without later writes is complete. After restoring it, the cluster
// rightly reports that it can lose one node.
func TestCopyOfIdleDisk(t *testing.T) {
	cfg := Config{Seed: 1, Nodes: 3, Behaviors: []*actors.Behavior{counter.Behavior()}}
	r := Test(t, cfg, func(w *World) {
		if !w.AwaitReady(1, 10*time.Second) {
			w.Fail("a new cluster is not ready within 10 s")
		}
		w.Crash(1)
		w.RestoreDisk(1, w.CopyDisk(1))
		w.Start(1)
		w.Sleep(ringaudit.HealthAge) // until then, no verdict is compared
		before := w.journal.Probes[ringaudit.ProbeCanLose]
		w.Sleep(5 * time.Second)
		if w.journal.Probes[ringaudit.ProbeCanLose] == before {
			w.Fail("no node says that one can be lost")
		}
	})
	t.Log(r)
}
