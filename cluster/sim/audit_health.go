package sim

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/messages"
)

// Every second of a run, one node reports the cluster's health. Its claims are compared
// with the disks: the data that it calls expendable must exist elsewhere.

// verdictAge is how old the information behind a health report may be: a disk that was lost
// more recently does not contradict it.
const verdictAge = 8 * time.Second

// The guarantees of a health report.
const (
	guaranteeCanLose   = "the reported failure tolerance is correct"
	guaranteeRemovable = "data that is reported as deletable is not needed"
)

// configuration is the newest known membership of a group.
type configuration struct {
	index            uint64
	voters, outgoing []uint64
}

// watchVerdicts asks one node after the other for its health report.
func (w *World) watchVerdicts() {
	w.after(time.Second, func() {
		h := w.hosts[int(w.now/int64(time.Second))%len(w.hosts)]
		w.askStatus(h.index, func(s *node.Status) {
			h.acceptCopy(s)
			w.noteFailing(s.Health)
			w.compareVerdict(h, s.Health)
		})
		w.watchVerdicts()
	})
}

// askStatus requests a node's status. If the node does not answer, then is not called.
func (w *World) askStatus(at int, then func(*node.Status)) {
	h := w.hosts[at]
	n, is := h.program.(interface {
		Status(reply func(*node.Status))
	})
	if !is || !h.running() || h.paused {
		return
	}
	boot := h.boot
	n.Status(func(s *node.Status) {
		if h.boot == boot {
			then(s)
		}
	})
	h.wakeUp()
}

// AwaitReady waits until a node has all its replicas, so that the next one may be stopped.
// It reports whether that happened in time.
func (w *World) AwaitReady(at int, limit time.Duration) bool {
	began, ready := w.now, false
	for !ready && w.now-began < int64(limit) {
		w.askStatus(at, func(s *node.Status) {
			ready = s.ClusterID != "" && s.Waiting == "" && s.Lacks == ""
		})
		w.Sleep(100 * time.Millisecond)
	}
	return ready
}

// configured records a configuration that a replica applied.
func (r *ringAudit) configured(e replica.Event) {
	c := configuration{index: e.Index}
	into := &c.voters
	for word := range strings.FieldsSeq(e.Detail) {
		switch id, err := strconv.ParseUint(word, 10, 64); {
		case err == nil:
			*into = append(*into, id)
		case word == "outgoing":
			into = &c.outgoing
		case word == "learners":
			into = new([]uint64)
		}
	}
	if c.index >= r.groups[e.Partition].index {
		r.groups[e.Partition] = c
	}
}

// groupOf returns the configuration of a partition; the first one is that of the table.
func (r *ringAudit) groupOf(a *messages.Assignment) configuration {
	if c, known := r.groups[a.GetPartition()]; known {
		return c
	}
	return configuration{voters: replicaIDs(a.GetReplicas())}
}

// compareVerdict compares a health report with the disks.
func (w *World) compareVerdict(h *host, v *messages.ClusterHealth) {
	if v == nil || w.ring.table == nil {
		return
	}
	for _, id := range v.GetRemovable() {
		if other := w.byID(id); other != nil && !other.gone {
			w.compareRemovable(h, other)
		}
	}
	if v.GetCanLose() < 1 || w.diskLostAt != 0 && w.now-w.diskLostAt < int64(verdictAge) {
		return
	}
	w.probe(probeCanLose)
	for _, a := range w.ring.table.GetAssignments() {
		group := w.ring.groupOf(a)
		for _, lost := range w.hosts {
			for _, half := range [][]uint64{group.voters, group.outgoing} {
				left := slices.DeleteFunc(slices.Clone(half), func(id uint64) bool { return !w.onDisk(a.GetPartition(), id, lost) })
				if len(half) > 0 && len(left) <= len(half)/2 {
					w.violate(guaranteeCanLose, "node %d reports it, but partition %d has voters %v, and without node %d only %v are left on disks",
						h.index, a.GetPartition(), half, lost.index, left)
					return
				}
			}
		}
	}
}

// onDisk reports whether a replica is on the disk of any other node.
func (w *World) onDisk(partition, id uint64, but *host) bool {
	return slices.ContainsFunc(w.hosts, func(h *host) bool {
		return h != but && !h.gone && (!h.restored || h.resumed) && h.disk.engine != nil && w.ring.held[groupOnDisk{h.store, partition}] == id
	})
}

func (w *World) compareRemovable(h, other *host) {
	w.probe(probeRemovable)
	for _, a := range w.ring.table.GetAssignments() {
		group := w.ring.groupOf(a)
		id := w.ring.held[groupOnDisk{other.store, a.GetPartition()}]
		if id != 0 && slices.Contains(slices.Concat(group.voters, group.outgoing), id) {
			w.violate(guaranteeRemovable, "node %d reports it for node %d,  but its replica %d of partition %d has a vote", h.index, other.index, id, a.GetPartition())
		}
	}
}
