package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func lastPartition(row *messages.ReplicaRow) uint64 {
	return row.GetPartition() + uint64(row.GetOthers())
}

// othersOf counts the partitions of a group besides its first.
func othersOf(table *messages.Table, g protocol.GroupID) uint32 {
	return uint32(len(ring.Group(table, g.First())) - 1)
}

// onResized runs the replicas that a split created.
func (r *root) onResized(ctx actor.Context, m *replica.Resized) {
	r.addLocal(m.Row)
	for _, row := range m.Created {
		g := protocol.GroupOf(row)
		r.cfg.Logger.Info("replica split off", "group", g.First(), "last_partition", lastPartition(row), "replica", row.GetReplicaId())
		r.addLocal(row)
		r.runReplica(ctx, g)
		if m.Master {
			r.toReplica(ctx, g, &replica.Campaign{})
		}
	}
	r.createMissingReplicas()
}

// forgetMasters handles a replica that has ended.
func (r *root) forgetMasters(ctx actor.Context, row *messages.ReplicaRow) {
	for p := row.GetPartition(); p <= lastPartition(row); p++ {
		if now := r.masterOf(p); now.node == r.nodeID {
			r.learnMaster(ctx, &call.MasterChanged{Partition: p, Term: now.term})
		}
	}
}
