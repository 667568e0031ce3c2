package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/replica"
)

// onRemovable removes a replica whose group continues without it: first its actor, then
// its rows. If the table lists it again, that decision is newer than the group's answer:
// the master will add the replica again.
func (r *root) onRemovable(ctx actor.Context, m *replica.Removable) {
	group, id := m.Partition, m.ReplicaID
	if r.isListed(group, id) {
		fault.Reached(r.cfg.Faults, "a replica was listed again just before its removal")
	}
	if r.local.rows[group].GetReplicaId() != id || id == 0 || r.local.removing[group] != 0 || r.isListed(group, id) {
		return
	}
	r.local.removing[group] = id
	r.cfg.Logger.Info("removing replica; its group continues without it", "group", group, "replica", id)
	if err := r.Children.Stop(ctx, replica.Name(group)); err != nil || !r.hasChild(replica.Name(group)) {
		r.removeRows(group)
	}
}

// continueRemoval continues the removal of a replica whose actor has ended.
func (r *root) continueRemoval(name string) {
	for _, group := range r.local.groups {
		if r.local.removing[group] != 0 && replica.Name(group) == name && !r.hasChild(name) {
			r.removeRows(group)
		}
	}
}

// removeRows removes the rows of a replica whose actor has ended.
func (r *root) removeRows(group uint64) {
	row := r.local.rows[group]
	fault.Here(r.cfg.Faults, "node.buryCopy")
	if err := r.host.Remove(row, func() { r.cfg.System.Root.Send(r.n.pid, &replicaRemoved{row}) }); err != nil {
		r.cfg.Fatal(err)
	}
}

func (r *root) onRemoved(ctx actor.Context, m *replicaRemoved) {
	r.forgetMasters(ctx, r.local.rows[m.row.GetPartition()])
	r.local.remove(m.row)
	r.createMissingReplicas()
}

// requestRemovalOfFailed asks for the removal of failed replicas that the table no longer lists,
// because they cannot ask themselves. It asks every node: the group may be on nodes that
// the table does not list.
func (r *root) requestRemovalOfFailed() {
	for _, group := range r.local.groups {
		row := r.local.rows[group]
		if _, failed := r.local.failures[group]; !failed || r.local.removing[group] != 0 || r.isListed(group, row.GetReplicaId()) {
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
