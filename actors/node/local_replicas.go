package node

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// localReplicas are the replicas of this node.
//
// The node creates a replica when the newest table lists it here, no other replica of its
// partitions is here, and its ID is higher than that of every replica that was removed
// from here. It removes a replica only after a master of a newer term has confirmed that
// the group continues without it. The table alone is not enough, because the group may
// not have followed it yet. A replica asks for this when the table no longer lists it.
//
// Both are one synced write. The node may crash before, between or after the steps: it
// compares its rows with the table, and continues.
type localReplicas struct {
	groups []uint64 // groups with a replica here, sorted
	// rows has the replicas on disk, by group.
	rows map[uint64]*messages.ReplicaRow
	// creating has the replicas that are being created, and removing the IDs of those that are
	// being removed.
	creating map[uint64]*messages.ReplicaRow
	removing map[uint64]uint64
	// removedIDs has the highest ID of removed replicas, by group. It caches the store's
	// tombstones.
	removedIDs map[uint64]uint64
	// failures has the reason for each replica that failed too often.
	failures map[uint64]string
	// recoveries are those in progress, by group.
	recoveries map[uint64]*recovery
}

func newLocalReplicas() *localReplicas {
	return &localReplicas{
		rows: map[uint64]*messages.ReplicaRow{}, creating: map[uint64]*messages.ReplicaRow{}, removing: map[uint64]uint64{}, removedIDs: map[uint64]uint64{},
		failures: map[uint64]string{}, recoveries: map[uint64]*recovery{},
	}
}

// add adds a replica to those of this node.
func (l *localReplicas) add(row *messages.ReplicaRow) {
	group := row.GetPartition()
	l.rows[group] = row
	if at, found := slices.BinarySearch(l.groups, group); !found {
		l.groups = slices.Insert(l.groups, at, group)
	}
}

// remove drops a replica whose rows are deleted.
func (l *localReplicas) remove(row *messages.ReplicaRow) {
	group := row.GetPartition()
	l.removedIDs[group] = max(l.removedIDs[group], row.GetReplicaId())
	delete(l.removing, group)
	delete(l.rows, group)
	delete(l.failures, group)
	if at, found := slices.BinarySearch(l.groups, group); found {
		l.groups = slices.Delete(l.groups, at, at+1)
	}
}

// changing reports whether a replica is being created, removed or recovered.
func (l *localReplicas) changing() bool {
	return len(l.creating)+len(l.removing)+len(l.recoveries) > 0
}

// groupOf returns the group whose replica on this node has a partition. During a split, that
// may differ from the table. Without such a replica, it returns the partition.
func (l *localReplicas) groupOf(partition uint64) uint64 {
	at, found := slices.BinarySearch(l.groups, partition)
	if !found && at > 0 && lastPartition(l.rows[l.groups[at-1]]) >= partition {
		return l.groups[at-1]
	}
	return partition
}

// overlaps reports whether a replica here, or one that is being created, has a partition of a
// group in the table.
func (l *localReplicas) overlaps(table *messages.Table, group uint64) bool {
	if l.rows[group] != nil {
		return true
	}
	last := group + uint64(othersOf(table, group))
	for _, all := range []map[uint64]*messages.ReplicaRow{l.rows, l.creating} {
		for first, row := range all {
			if first <= last && group <= lastPartition(row) {
				return true
			}
		}
	}
	return false
}

// missingReports reports the replicas that the table assigns to this node and that do not run
// here yet or any longer.
func (l *localReplicas) missingReports(v *view) []*messages.ReplicaReport {
	var list []*messages.ReplicaReport
	for _, a := range ring.Groups(v.table) {
		group, wanted := a.GetPartition(), v.assignedID(a)
		switch {
		case wanted == 0 || l.rows[group].GetReplicaId() >= wanted:
		case l.rows[group] != nil:
			list = append(list, &messages.ReplicaReport{Partition: group, Others: othersOf(v.table, group), ReplicaId: wanted, Role: RoleWaiting})
		case l.removedIDs[group] >= wanted:
			list = append(list, &messages.ReplicaReport{
				Partition: group, Others: othersOf(v.table, group), ReplicaId: wanted, Role: RoleRemoved,
				Failure: fmt.Sprintf("replica %d of group %d was removed from this node; a new one needs a new ID", wanted, group),
			})
		}
	}
	return list
}
