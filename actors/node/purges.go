package node

import (
	"math"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// Purges returns how far each node has removed erased data from its files, by node ID. The reports of
// other nodes may be some seconds old. The caller must not change the result.
func (n *Node) Purges() map[string]*messages.Purges { return n.purges.Reports() }

// purgedNode implements purge.Node.
type purgedNode struct {
	*replica.Host
	local   *localReplicas
	gateway *gateway
	purge   func(rows.Scope, func())
}

// Holds implements purge.Node.
func (n *purgedNode) Holds(partition uint64) bool {
	for _, row := range n.local.creating {
		if row.GetPartition() <= partition && partition <= lastPartition(row) {
			return true
		}
	}
	return n.local.rows[n.local.groupOf(partition)] != nil
}

// PurgeLogs implements purge.Node. Any group that starts at the partition or before may once have had it.
func (n *purgedNode) PurgeLogs(partition uint64) int64 {
	purged := int64(math.MaxInt64)
	for _, g := range n.local.groups {
		if g.First() != ring.SystemPartition && g.First() <= partition {
			purged = min(purged, n.PurgeLogUpTo(g.First(), partition))
		}
	}
	return purged
}

// PurgeFiles implements purge.Node.
func (n *purgedNode) PurgeFiles(partitions []uint64, done func()) {
	n.Submit(&rows.Write{Sync: true, Done: func(error) {
		if n.purge == nil {
			done()
			return
		}
		n.purge(rows.Scope{Partitions: partitions}, func() { n.gateway.send(callback(done)) })
	}})
}

// continuePurges is called every second.
func (r *root) continuePurges(ctx actor.Context) {
	if r.checking() || r.table == nil {
		return
	}
	if report := r.purges.Tick(func(node string) bool { return ring.MemberByID(r.table, node) != nil }); report != nil {
		for _, node := range r.others() {
			ctx.Request(actor.NewPID(node, ringowner.NodeName), &messages.MasterAnnounce{Purges: report})
		}
	}
}
