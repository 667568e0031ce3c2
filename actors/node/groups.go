package node

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// groupOf returns the group whose replica on this node has a partition. During a split, that
// may differ from the table. Without such a replica, it returns the partition.
func (r *root) groupOf(partition uint64) uint64 {
	at, found := slices.BinarySearch(r.groups, partition)
	if !found && at > 0 && lastPartition(r.rows[r.groups[at-1]]) >= partition {
		return r.groups[at-1]
	}
	return partition
}

func lastPartition(row *messages.ReplicaRow) uint64 {
	return row.GetPartition() + uint64(row.GetOthers())
}

// othersOf counts the partitions of a group besides its first.
func othersOf(table *messages.Table, group uint64) uint32 {
	return uint32(len(ring.Group(table, group)) - 1)
}

// overlaps reports whether a replica here, or one that is being created, has a partition of a
// group in the table.
func (r *root) overlaps(group uint64) bool {
	if r.rows[group] != nil {
		return true
	}
	last := group + uint64(othersOf(r.table, group))
	for _, all := range []map[uint64]*messages.ReplicaRow{r.rows, r.creating} {
		for first, row := range all {
			if first <= last && group <= lastPartition(row) {
				return true
			}
		}
	}
	return false
}

// onResized runs the replicas that a split created.
func (r *root) onResized(ctx actor.Context, m *replica.Resized) {
	r.addReplica(m.Row)
	for _, row := range m.Created {
		r.cfg.Logger.Info("replica split off", "group", row.GetPartition(), "last_partition", lastPartition(row), "replica", row.GetReplicaId())
		r.addReplica(row)
		r.runReplica(ctx, row.GetPartition())
		if m.Master {
			r.toReplica(ctx, row.GetPartition(), &replica.Campaign{})
		}
	}
	r.createMissingReplicas()
}

// forgetMasters handles a replica that has ended.
func (r *root) forgetMasters(ctx actor.Context, row *messages.ReplicaRow) {
	for p := row.GetPartition(); p <= lastPartition(row); p++ {
		if now := r.masterOf(p); now.node == r.self() {
			r.learnMaster(ctx, &call.MasterChanged{Partition: p, Term: now.term})
		}
	}
}

// perPartition returns a report for each partition of the reported groups.
func (r *root) perPartition(reports []*messages.ReplicaReport) []*messages.ReplicaReport {
	var all []*messages.ReplicaReport
	for _, group := range reports {
		if group.GetOthers() == 0 {
			all = append(all, group)
			continue
		}
		common := proto.CloneOf(group)
		common.Others, common.Figures, common.Troubled, common.Backlog = 0, nil, nil, nil
		for i := range int(group.GetOthers()) + 1 {
			part := proto.CloneOf(common)
			if part.Partition += uint64(i); i == 0 {
				part.Backlog = group.GetBacklog()
			}
			if i < len(group.GetFigures()) {
				f := group.GetFigures()[i]
				part.LiveActors, part.SendsWaiting, part.WorksOpen = f.GetLiveActors(), f.GetSendsWaiting(), f.GetWorksOpen()
				part.Turns, part.Reads, part.Bytes = f.GetTurns(), f.GetReads(), f.GetBytes()
			}
			for _, a := range group.GetTroubled() {
				if r.partitionOf(a.GetKind(), a.GetKey()) == part.GetPartition() {
					part.Troubled = append(part.Troubled, a)
				}
			}
			all = append(all, part)
		}
	}
	return all
}
