package sim

import (
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/launch"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
)

// Crash kills a node, which stays down until Start.
func (w *World) Crash(node int) { w.fleet.Hosts[node].Crash("requested by the test") }

// Lose stops a node like a power failure of its machine: its connections stay open and
// silent. It stays down until Start.
func (w *World) Lose(node int) {
	w.fleet.Hosts[node].Silent = true
	w.fleet.Hosts[node].Crash("the test stops its machine")
}

// Start starts a node that is down.
func (w *World) Start(node int) { w.fleet.Hosts[node].Start() }

// Retire shuts a node down gracefully, as SIGTERM does: it transfers its masterships and finishes its tasks first.
// It stays down until Start.
func (w *World) Retire(node int) { w.fleet.Hosts[node].Retire(launch.TaskHandover, func() {}) }

// Pause stops a node as SIGSTOP does, until Resume.
func (w *World) Pause(node int) { w.fleet.Hosts[node].Pause() }

// Resume continues a paused node.
func (w *World) Resume(node int) { w.fleet.Hosts[node].Resume() }

// Slow makes a node's processor and disk slower by these factors; 1 is healthy.
func (w *World) Slow(node int, processor int64, disk float64) {
	w.fleet.Hosts[node].Slowness, w.fleet.Hosts[node].Disk.Slowness = processor, disk
}

// Cut cuts the link from one node to another, in this direction only.
func (w *World) Cut(from, to int) { w.fleet.Network.SetCut(from, to, 1) }

// Isolate cuts all links between a node and the others. Clients still reach it.
func (w *World) Isolate(node int) {
	for other := range w.fleet.Hosts {
		if other != node {
			w.fleet.Network.SetCut(node, other, 1)
			w.fleet.Network.SetCut(other, node, 1)
		}
	}
}

// Heal restores all links and good network conditions.
func (w *World) Heal() { w.fleet.Network.Heal() }

// SlowLink delays every message from one node to another.
func (w *World) SlowLink(from, to int, by time.Duration) { w.fleet.Network.Slow(from, to, by) }

// AddNode adds a machine with a new node, which joins the cluster that gossip reports. It
// returns the machine's number.
func (w *World) AddNode() int { return w.fleet.Join().Index }

// Destroy removes a machine and its disk for good.
func (w *World) Destroy(node int) { w.fleet.Hosts[node].Destroy() }

// Wipe empties the disk of a node, which is crashed first. It restarts under the same name
// and address as a new node.
func (w *World) Wipe(node int) { w.fleet.Hosts[node].Wipe() }

// DiskCopy is a copy of a node's disk.
type DiskCopy struct{ disk *machine.DiskCopy }

// CopyDisk copies the disk of a node as a power loss would leave it now.
func (w *World) CopyDisk(node int) *DiskCopy {
	if c := w.fleet.Hosts[node].CopyDisk(); c != nil {
		return &DiskCopy{c}
	}
	return nil
}

// RestoreDisk replaces a node's disk by an earlier copy; the node is crashed first. A copy
// can be restored once. It is complete if the node has not run since it was made.
func (w *World) RestoreDisk(node int, c *DiskCopy) {
	if c != nil {
		w.fleet.Hosts[node].RestoreDisk(c.disk)
	}
}

// Rename gives a node another name and address from its next start on.
func (w *World) Rename(node int, name, address string) {
	h := w.fleet.Hosts[node]
	w.journal.Log("node %d will have the name %s and the address %s", node, name, address)
	h.Name, h.Address = name, address
}

// CorruptReplica writes a wrong row with a valid checksum into a replica of a node that is
// down. The node can run, but that replica cannot start.
func (w *World) CorruptReplica(node int, partition uint64) { w.fleet.Hosts[node].Corrupt(partition) }
