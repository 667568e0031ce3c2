package node

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// localReplicas are the replicas of this node.
//
// The node creates a replica when the newest table lists it here, no other replica of its partitions is here,
// and its ID is higher than the ID of every replica that was removed from here. It removes a replica only
// after a master of a newer term has confirmed that the group continues without it. The table alone is not
// enough, because the group may not have followed it yet. A replica asks for that confirmation when the table
// no longer lists it.
//
// Creating and removing are each one synced write. The node may crash before, between or after the steps: it
// compares its rows with the table, and continues.
type localReplicas struct {
	groups []protocol.GroupID // groups with a replica here, sorted
	// rows holds the replicas on disk, by group.
	rows map[protocol.GroupID]*messages.ReplicaRow
	// creating holds the replicas that are being created, and removing the IDs of the replicas that are being removed.
	creating map[protocol.GroupID]*messages.ReplicaRow
	removing map[protocol.GroupID]uint64
	// removedIDs maps a group to the highest ID of its removed replicas. It caches the store's tombstones.
	removedIDs map[protocol.GroupID]uint64
	// failures maps the group of each replica that is no longer restarted to the reason.
	failures map[protocol.GroupID]replicaFailure
	// recoveries are the recoveries in progress, by group.
	recoveries map[protocol.GroupID]*recovery
}

// replicaFailure is why a replica is no longer restarted.
type replicaFailure struct {
	reason   string
	diverged bool
	// copying is set while Config.KeepDiverged needs the rows.
	copying bool
}

func newLocalReplicas() *localReplicas {
	return &localReplicas{
		rows: map[protocol.GroupID]*messages.ReplicaRow{}, creating: map[protocol.GroupID]*messages.ReplicaRow{},
		removing: map[protocol.GroupID]uint64{}, removedIDs: map[protocol.GroupID]uint64{},
		failures: map[protocol.GroupID]replicaFailure{}, recoveries: map[protocol.GroupID]*recovery{},
	}
}

// add records a replica of this node.
func (l *localReplicas) add(row *messages.ReplicaRow) {
	g := protocol.GroupOf(row)
	l.rows[g] = row
	if at, found := slices.BinarySearch(l.groups, g); !found {
		l.groups = slices.Insert(l.groups, at, g)
	}
}

// remove drops a replica whose rows are deleted.
func (l *localReplicas) remove(row *messages.ReplicaRow) {
	g := protocol.GroupOf(row)
	l.removedIDs[g] = max(l.removedIDs[g], row.GetReplicaId())
	delete(l.removing, g)
	delete(l.rows, g)
	delete(l.failures, g)
	if at, found := slices.BinarySearch(l.groups, g); found {
		l.groups = slices.Delete(l.groups, at, at+1)
	}
}

// changing reports whether a replica is being created, removed or recovered.
func (l *localReplicas) changing() bool {
	return len(l.creating)+len(l.removing)+len(l.recoveries) > 0
}

// groupOf returns the group whose replica on this node has a partition. During a split, that
// may differ from the table. Without such a replica, it returns the group that would start at
// the partition.
func (l *localReplicas) groupOf(partition uint64) protocol.GroupID {
	own := protocol.GroupID(partition)
	at, found := slices.BinarySearch(l.groups, own)
	if !found && at > 0 && lastPartition(l.rows[l.groups[at-1]]) >= partition {
		return l.groups[at-1]
	}
	return own
}

// overlaps reports whether a replica here, or a replica that is being created, has a partition of a group in
// the table.
func (l *localReplicas) overlaps(table *messages.Table, g protocol.GroupID) bool {
	if l.rows[g] != nil {
		return true
	}
	last := g.Partition(othersOf(table, g))
	for _, all := range []map[protocol.GroupID]*messages.ReplicaRow{l.rows, l.creating} {
		for other, row := range all {
			if other.First() <= last && g.First() <= lastPartition(row) {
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
		g := protocol.GroupOf(a)
		wanted := v.assignedID(a)
		switch {
		case wanted == 0 || l.rows[g].GetReplicaId() >= wanted:
		case l.rows[g] != nil:
			list = append(list,
				&messages.ReplicaReport{Partition: g.First(), Others: othersOf(v.table, g), ReplicaId: wanted, Role: RoleWaiting})
		case l.removedIDs[g] >= wanted:
			list = append(list, &messages.ReplicaReport{
				Partition: g.First(), Others: othersOf(v.table, g), ReplicaId: wanted, Role: RoleRemoved,
				Failure: fmt.Sprintf("replica %d of group %d was removed from this node; a new one needs a new ID", wanted, g),
			})
		}
	}
	return list
}
