package sim

import (
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

// Nodes is the number of nodes.
func (w *World) Nodes() int { return len(w.fleet.Hosts) }

// Running reports whether a node runs.
func (w *World) Running(node int) bool { return w.fleet.Hosts[node].Running() }

// Masters returns the partitions that a node believes it masters, sorted.
func (w *World) Masters(node int) []uint64 {
	return slices.Sorted(maps.Keys(w.fleet.Hosts[node].Masters))
}

// NodeID returns the ID of a node.
func (w *World) NodeID(node int) string { return w.fleet.Hosts[node].ID }

// NodeIndex returns the index of the node with an ID; -1 if there is none.
func (w *World) NodeIndex(id string) int {
	return slices.IndexFunc(w.fleet.Hosts, func(h *machine.Host) bool { return h.ID == id })
}

// Gone reports whether a machine was destroyed.
func (w *World) Gone(node int) bool { return w.fleet.Hosts[node].Gone }

// Table returns the ring table, which must not be changed; nil before the cluster forms.
func (w *World) Table() *messages.Table { return w.fleet.Ring.Table() }

// MasterOf returns the running node that became master of a partition last and still is; -1
// if there is none.
func (w *World) MasterOf(partition uint64) int {
	if h := w.fleet.MasterOf(partition); h != nil {
		return h.Index
	}
	return -1
}

// KeyIn returns a key whose actor belongs to a partition.
func (w *World) KeyIn(kind string, partition uint64) string {
	return w.cfg.keyIn("in", kind, partition)
}

// Holders returns the nodes that have a replica of a partition, according to the ring's
// table.
func (w *World) Holders(partition uint64) []int {
	var list []int
	if w.fleet.Ring.Table() == nil {
		return nil
	}
	for _, r := range w.fleet.Ring.Table().GetAssignments()[partition].GetReplicas() {
		if h := w.fleet.ByID(r.GetNodeId()); h != nil {
			list = append(list, h.Index)
		}
	}
	return list
}

// Placed describes what is still missing or moving; "" when every partition has all its
// replicas on existing nodes, nothing moves, and no node keeps a removed replica.
func (w *World) Placed() string { return w.fleet.Ring.Placed() }

// AwaitPlaced waits until Placed returns "". It returns how long that took, and whether it
// happened in time.
func (w *World) AwaitPlaced(limit time.Duration) (took time.Duration, placed bool) {
	return w.settler.awaitPlaced(limit)
}

// AwaitReady waits until a node has all its replicas, so that the next one may be stopped.
// It reports whether that happened in time.
func (w *World) AwaitReady(at int, limit time.Duration) bool {
	began := w.scheduler.Now()
	ready := false
	for !ready && w.scheduler.Now()-began < int64(limit) {
		w.fleet.Hosts[at].AskStatus(func(s *node.Status) {
			ready = s.ClusterID != "" && s.Waiting == "" && s.Lacks == ""
		})
		w.Sleep(100 * time.Millisecond)
	}
	return ready
}
