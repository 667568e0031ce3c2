package machine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/history"
)

// States in which guarantees are most easily violated.
const (
	probeOldCopy = "an old copy of a disk was detected"
	probeFormer  = "a former member came back"
	// ProbeCopyAccepted: the copy lacked nothing that other nodes knew of.
	ProbeCopyAccepted = "a node continued with a copy of its disk"
	// ProbeDamage: the store reported the damage, and the node stopped.
	ProbeDamage = "a node met a damaged block on its disk"
)

// Destroy removes the machine and its disk for good.
func (h *Host) Destroy() {
	h.Silent, h.Gone = true, true
	h.env.Ring.DiskLost()
	h.Crash("machine destroyed")
	h.env.Journal.Log("node %d is lost for good", h.Index)
}

// Wipe crashes the node and empties its disk. It restarts as a new node.
func (h *Host) Wipe() {
	h.Crash("disk wiped")
	h.Disk.Replace(nil)
	h.Restored = false
	h.env.Ring.DiskLost()
	if !h.env.planted("vote-after-wipe") {
		h.ID = h.env.newNodeID()
	}
	h.env.Journal.Log("node %d has an empty disk and the new ID %s", h.Index, h.ID)
}

// DiskCopy is a copy of a node's disk.
type DiskCopy struct {
	// At is when it was made.
	At time.Duration

	engine DiskEngine
	// life is the newest life of the node that the copy includes completely; 0: the node
	// continued to run after the copy, or its disk was an older copy itself.
	life uint64
}

// CopyDisk copies the disk as a power loss would leave it now; nil if it is empty.
func (h *Host) CopyDisk() *DiskCopy {
	e := h.Disk.Engine()
	if e == nil {
		return nil
	}
	copied, err := e.Crash(e.Unsynced())
	if err != nil {
		h.env.Journal.Violate("a disk can be copied", "node %d: %v", h.Index, err)
		return nil
	}
	c := &DiskCopy{engine: copied, At: h.env.Scheduler.Elapsed()}
	if !h.Running() && !h.Restored {
		c.life = h.lives
	}
	h.env.copies = append(h.env.copies, c)
	return c
}

// RestoreDisk crashes the node and replaces its disk by a copy, unless that was restored before.
func (h *Host) RestoreDisk(c *DiskCopy) {
	if c == nil || c.engine == nil {
		return
	}
	h.Crash("disk replaced by an older copy")
	h.Disk.Replace(c.engine)
	c.engine = nil
	h.Restored = c.life == 0 || c.life != h.lives
	h.restoredAt = h.env.Scheduler.Now()
	h.Resumed = false
	h.env.Ring.DiskLost()
	h.env.Journal.Log("node %d has its disk from %v again", h.Index, c.At)
}

// Fatal stops the node, as a process whose disk failed does.
func (h *Host) Fatal(l *Life, err error) {
	if h.Boot != l.Boot {
		return
	}
	if old, is := errors.AsType[*node.OldCopyError](err); is {
		h.setAside(old)
		return
	}
	if _, is := errors.AsType[*history.ConflictError](err); is {
		h.setAside(&node.OldCopyError{Reason: err.Error()}) // the operator chooses the other history
		return
	}
	if !h.Disk.Failed() {
		h.env.Journal.Violate("a node with an intact disk keeps running", "node %d stopped using its store: %v", h.Index, err)
	}
	h.Crash(fmt.Sprintf("it stopped itself: %v", err))
	h.restartLater()
}

// setAside handles the discovery that a disk is an older copy, or that its node was
// removed: the node sets its data aside and restarts as a new node.
func (h *Host) setAside(old *node.OldCopyError) {
	if !h.Restored && !ring.IsFormer(h.env.Ring.Table(), h.ID) {
		h.env.Journal.Violate("an intact disk is not mistaken for an old copy", "node %d (%s): %v", h.Index, h.ID, old)
	}
	if old.Former != "" {
		h.env.Journal.Probe(probeFormer)
	} else {
		h.env.Journal.Probe(probeOldCopy)
	}
	h.Crash(fmt.Sprintf("it stopped itself: %v", old))
	h.Disk.Replace(nil)
	h.ID = h.env.newNodeID()
	h.Restored = false
	h.env.Ring.DiskLost()
	h.restartLater()
}

// Corrupt writes a wrong row with a valid checksum into a replica of a node that is
// down. The node can run, but that replica cannot start.
func (h *Host) Corrupt(partition uint64) {
	partition = ring.GroupOf(h.env.Ring.Table(), partition)
	key := rows.MetaKey(partition, rows.MetaTruncated)
	if _, found, err := h.Disk.Engine().Get(key); err != nil || !found {
		h.env.Journal.Violate("rows on disk are valid", "node %d, partition %d: there is no replica to corrupt: %v",
			h.Index, partition, err)
		return
	}
	write := &rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: key, Value: []byte("corrupt")}}, Sync: true}
	if err := h.Disk.Engine().Commit([]*rows.Write{write}, true); err != nil {
		h.env.Journal.Violate("rows on disk are valid", "node %d: %v", h.Index, err)
	}
	h.corrupted[partition] = h.env.Ring.Held(h.Store, partition)
	h.env.Ring.Moving = true
	h.env.Journal.Log("the replica of partition %d on node %d is corrupted", partition, h.Index)
}

// HasDamagedLog reports whether an actor of a running node is a replica whose log has recorded damage.
func (h *Host) HasDamagedLog(actor string) bool {
	for _, a := range h.env.Ring.Table().GetAssignments() {
		if group := a.GetPartition(); replica.Name(group) == actor {
			inLog := func(d rows.Damage) bool { return d.Overlaps(rows.LogSpan(group)) }
			return slices.ContainsFunc(rows.RecordedDamage(h.Life.Store), inLog)
		}
	}
	return false
}

// IsCorrupted reports whether an actor of a node is a replica that cannot start.
func (h *Host) IsCorrupted(actor string) bool {
	for p, id := range h.corrupted {
		if replica.Name(p) == actor && h.env.Ring.Held(h.Store, p) == id {
			return true
		}
	}
	return false
}
