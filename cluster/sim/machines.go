package sim

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
)

// AddNode adds a machine with a new node, which joins the cluster that gossip reports. It
// returns the machine's number.
func (w *World) AddNode() int {
	h := newHost(w, len(w.hosts), w.launch)
	h.expect = 0
	w.moving = true
	w.hosts = append(w.hosts, h)
	w.net.grow()
	w.gossip.grow()
	w.log("node %d is added", h.index)
	h.start()
	return h.index
}

// Destroy removes a machine and its disk for good.
func (w *World) Destroy(node int) {
	h := w.hosts[node]
	h.silent, h.gone, w.moving, w.diskLostAt = true, true, true, w.now
	h.crash("machine destroyed")
	w.log("node %d is lost for good", node)
}

// Gone reports whether a machine was destroyed.
func (w *World) Gone(node int) bool { return w.hosts[node].gone }

// Wipe empties the disk of a node, which is crashed first. It restarts under the same name
// and address as a new node.
func (w *World) Wipe(node int) {
	h := w.hosts[node]
	h.crash("disk wiped")
	h.disk.retire()
	h.restored, w.moving, w.diskLostAt = false, true, w.now
	if !w.planted("vote-after-wipe") {
		h.id = w.newNodeID()
	}
	w.log("node %d has an empty disk and the new ID %s", node, h.id)
}

// DiskCopy is a copy of a node's disk.
type DiskCopy struct {
	engine Engine
	at     time.Duration
	// life is the newest life of the node that the copy includes completely; 0: the node
	// continued to run after the copy, or its disk was an older copy itself.
	life uint64
}

// CopyDisk copies the disk of a node as a power loss would leave it now.
func (w *World) CopyDisk(node int) *DiskCopy {
	d := w.hosts[node].disk
	if d.engine == nil {
		return nil
	}
	copied, err := d.engine.Crash(d.engine.Unsynced())
	if err != nil {
		w.violate("a disk can be copied", "node %d: %v", node, err)
		return nil
	}
	c := &DiskCopy{engine: copied, at: w.Now()}
	if h := w.hosts[node]; !h.running() && !h.restored {
		c.life = h.lives
	}
	w.copies = append(w.copies, c)
	return c
}

// RestoreDisk replaces a node's disk by an earlier copy; the node is crashed first. A copy
// can be restored once. It is complete if the node has not run since it was made.
func (w *World) RestoreDisk(node int, c *DiskCopy) {
	if c == nil || c.engine == nil {
		return
	}
	h := w.hosts[node]
	h.crash("disk replaced by an older copy")
	h.disk.retire()
	h.disk.engine, c.engine, h.restored, w.moving = c.engine, nil, c.life == 0 || c.life != h.lives, true
	h.restoredAt, h.resumed, w.diskLostAt = w.now, false, w.now
	w.log("node %d has its disk from %v again", node, c.at)
}

// acceptCopy makes an older copy count as an ordinary disk again. A copy may lack only writes
// that no other node has heard of. That is certain once every other member has answered the node's
// question about its disk, and the node still runs and has all its replicas.
func (h *host) acceptCopy(s *node.Status) {
	if !h.restored || s.Waiting != "" || s.Lacks != "" || h.w.now-h.restoredAt < int64(verdictAge) {
		return
	}
	for _, m := range h.w.ring.table.GetMembers() {
		if other := h.w.byID(m.GetNodeId()); other != nil && other != h && !other.gone && !h.life.witnesses[other.id] {
			return
		}
	}
	h.restored = false
	h.w.probe(probeCopyAccepted)
	h.w.log("node %d continues with the copy of its disk", h.index)
}

// Rename gives a node another name and address from its next start on.
func (w *World) Rename(node int, name, address string) {
	h := w.hosts[node]
	w.log("node %d will have the name %s and the address %s", node, name, address)
	h.name, h.address = name, address
}

// SlowLink delays every message from one node to another.
func (w *World) SlowLink(from, to int, by time.Duration) { w.net.links[from][to].slow = int64(by) }

// retire discards the disk's contents; the next life finds an empty disk.
func (d *disk) retire() {
	if d.engine != nil {
		d.retired = append(d.retired, d.engine)
	}
	d.engine, d.queue, d.batch, d.durable, d.broken, d.failed, d.damage = nil, nil, 0, 0, false, false, nil
}
