package node

import (
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// onRemovable removes a replica whose group continues without it: first its actor, then
// its rows. If the table lists it again, that decision is newer than the group's answer:
// the master will add the replica again.
func (r *root) onRemovable(ctx actor.Context, m *replica.Removable) {
	g := protocol.GroupID(m.Partition)
	id := m.ReplicaID
	if r.isListed(g, id) {
		fault.Reached(r.cfg.Faults, "a replica was listed again just before its removal")
	}
	if r.local.rows[g].GetReplicaId() != id || id == 0 || r.local.removing[g] != 0 || r.isListed(g, id) {
		return
	}
	if r.local.failures[g].copying {
		return // requestRemovalOfFailed asks again
	}
	r.local.removing[g] = id
	r.cfg.Logger.Info("removing replica; its group continues without it", "group", g.First(), "replica", id)
	if err := r.Children.Stop(ctx, replicaName(g)); err != nil || !r.hasChild(replicaName(g)) {
		r.removeRows(g)
	}
}

// continueRemoval continues the removal of a replica whose actor has ended.
func (r *root) continueRemoval(name string) {
	for _, g := range r.local.groups {
		if r.local.removing[g] != 0 && replicaName(g) == name && !r.hasChild(name) {
			r.removeRows(g)
		}
	}
}

// removeRows removes the rows of a replica whose actor has ended.
func (r *root) removeRows(g protocol.GroupID) {
	row := r.local.rows[g]
	fault.Here(r.cfg.Faults, "node.buryCopy")
	if err := r.host.Remove(row, func() { r.gateway.send(&replicaRemoved{row}) }); err != nil {
		r.cfg.Fatal(err)
	}
}

func (r *root) onRemoved(ctx actor.Context, m *replicaRemoved) {
	r.forgetMasters(ctx, r.local.rows[protocol.GroupOf(m.row)])
	r.shared.change(func() { r.local.remove(m.row) })
	r.createMissingReplicas()
}

// requestRemovalOfFailed asks for the removal of failed replicas that the table no longer lists,
// because they cannot ask themselves. It asks every node: the group may be on nodes that
// the table does not list.
func (r *root) requestRemovalOfFailed() {
	for _, g := range r.local.groups {
		row := r.local.rows[g]
		if _, failed := r.local.failures[g]; !failed || r.local.removing[g] != 0 || r.isListed(g, row.GetReplicaId()) {
			continue
		}
		m, err := replica.CheckOf(r.cfg.Store, row, r.nodeID, r.table.GetEpoch())
		if err != nil {
			r.cfg.Fatal(err)
			return
		}
		inbox := actor.NewPID(r.nodeID, replica.InboxName)
		for _, node := range r.others() {
			r.cfg.System.Root.RequestWithCustomSender(actor.NewPID(node, replica.InboxName), m, inbox)
		}
	}
}

// deleteUnusedDamage removes the damage that belongs to no replica. Each replica repairs its own damage.
func (r *root) deleteUnusedDamage() {
	if len(rows.RecordedDamage(r.cfg.Store)) > 0 && r.table != nil && !r.checking() && !r.local.changing() {
		r.host.DeleteUnusedDamage(slices.Collect(maps.Values(r.local.rows)))
	}
}
