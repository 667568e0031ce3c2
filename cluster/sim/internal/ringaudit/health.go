package ringaudit

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/messages"
)

// Every second of a run, one node reports the cluster's health. Its claims are compared
// with the disks: the data that it calls expendable must exist elsewhere.

// HealthAge is how old the information behind a health report may be: a disk that was lost
// more recently does not contradict it.
const HealthAge = 8 * time.Second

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

// Configured records a configuration that a replica applied.
func (r *Audit) Configured(e replica.Event) {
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
func (r *Audit) groupOf(a *messages.Assignment) configuration {
	if c, known := r.groups[a.GetPartition()]; known {
		return c
	}
	return configuration{voters: replicaIDs(a.GetReplicas())}
}

// Voters returns the IDs of the nodes that vote in a partition, which the table may not show yet. A joint configuration has two lists.
func (r *Audit) Voters(partition uint64) (halves [][]string) {
	group := r.groupOf(r.table.GetAssignments()[partition])
	for _, half := range [][]uint64{group.voters, group.outgoing} {
		var nodes []string
		for _, id := range half {
			nodes = append(nodes, r.homes[id].node)
		}
		if len(nodes) > 0 {
			halves = append(halves, nodes)
		}
	}
	return halves
}

// CompareHealth compares a health report with the disks.
func (r *Audit) CompareHealth(h Machine, v *messages.ClusterHealth) {
	if v == nil || r.table == nil {
		return
	}
	for _, id := range v.GetRemovable() {
		if other := r.byID(id); other != nil && !other.Gone {
			r.compareRemovable(h, *other)
		}
	}
	if v.GetCanLose() < 1 || (r.diskLostAt != 0 && r.cfg.Scheduler.Now()-r.diskLostAt < int64(HealthAge)) {
		return
	}
	r.cfg.Journal.Probe(ProbeCanLose)
	all := r.machines()
	for _, a := range r.table.GetAssignments() {
		group := r.groupOf(a)
		holders := r.holders(all, a.GetPartition())
		for _, lost := range append(holders, all[0]) { // the loss of any other machine changes nothing
			for _, half := range [][]uint64{group.voters, group.outgoing} {
				gone := func(id uint64) bool { return !r.onDisk(holders, a.GetPartition(), id, lost) }
				left := slices.DeleteFunc(slices.Clone(half), gone)
				if len(half) > 0 && len(left) <= len(half)/2 {
					r.cfg.Journal.Violate(guaranteeCanLose,
						"node %d reports it, but partition %d has voters %v, and without node %d only %v are left on disks",
						h.Index, a.GetPartition(), half, lost.Index, left)
					return
				}
			}
		}
	}
}

// holders returns the machines whose disks count, and have a replica of a partition.
func (r *Audit) holders(all []Machine, partition uint64) (found []Machine) {
	for _, h := range all {
		if !h.Gone && (!h.Restored || h.Resumed) && h.Rows != nil && r.held[groupOnDisk{h.Store, partition}] != 0 {
			found = append(found, h)
		}
	}
	return found
}

// onDisk reports whether a replica is on the disk of any other holder.
func (r *Audit) onDisk(holders []Machine, partition, id uint64, but Machine) bool {
	return slices.ContainsFunc(holders, func(h Machine) bool {
		return h.Index != but.Index && r.held[groupOnDisk{h.Store, partition}] == id
	})
}

func (r *Audit) compareRemovable(h, other Machine) {
	r.cfg.Journal.Probe(ProbeRemovable)
	for _, a := range r.table.GetAssignments() {
		group := r.groupOf(a)
		id := r.held[groupOnDisk{other.Store, a.GetPartition()}]
		if id != 0 && slices.Contains(slices.Concat(group.voters, group.outgoing), id) {
			r.cfg.Journal.Violate(guaranteeRemovable, "node %d reports it for node %d,  but its replica %d of partition %d has a vote",
				h.Index, other.Index, id, a.GetPartition())
		}
	}
}
