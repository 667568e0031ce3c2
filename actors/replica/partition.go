package replica

import (
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// partition is one of the partitions that share a replica's log. It has its own rows,
// sessions, sends, timers, tasks and events; its methods read their committed state.
type partition struct {
	r *Replica
	// offset is number minus that of the group. Entries name partitions by it.
	number uint64
	offset uint32
	// base is the partition's part of the applied row in the store.
	base *messages.AppliedRow
	// restore is the progress of a restore as applied; nil: there is none.
	restore *messages.RestoreProgress
	// bytes estimates the size of the rows in the store.
	bytes uint64
	// changedActors is the number of actors in the last write of rows.
	changedActors int
}

// space is the key space of the partition's rows.
func (pt *partition) space() uint64 { return rows.Space(pt.r.rows.base.GetGeneration(), pt.number) }

// partitions returns the partitions of the group as of the applied entry.
func (r *Replica) partitions() []*partition { return r.rows.partitions[:r.rows.served] }

// partitionAt returns a partition by its number; nil if it is in another group.
func (r *Replica) partitionAt(number uint64) *partition {
	if all := r.partitions(); number >= r.env.Group.First() && number-r.env.Group.First() < uint64(len(all)) {
		return all[number-r.env.Group.First()]
	}
	return nil
}

// partitionOf returns the partition of a request; nil if a split has moved it.
func (r *Replica) partitionOf(req *call.Request) *partition {
	return r.partitionAt(r.env.PartitionOf(req))
}

// serves reports whether the partition at an offset is still in the group.
func (r *Replica) serves(offset uint32) bool { return int(offset) < r.rows.served }

// forAll scales a limit of one partition to the group.
func (r *Replica) forAll(limit int) int { return limit * r.rows.served }
