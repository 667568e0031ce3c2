package node

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/replica"
)

// onRemovable removes a replica whose group continues without it: first its actor, then
// its rows. If the table lists it again, that decision is newer than the group's answer:
// the master will add the replica again.
func (t *root) onRemovable(ctx actor.Context, m *replica.Removable) {
	p, id := m.Partition, m.ReplicaID
	if t.isListed(p, id) {
		fault.Reached(t.cfg.Faults, "a replica was listed again just before its removal")
	}
	if t.rows[p].GetReplicaId() != id || id == 0 || t.leaving[p] != 0 || t.isListed(p, id) {
		return
	}
	t.leaving[p] = id
	t.cfg.Logger.Info("removing replica; its group continues without it", "partition", p, "replica", id)
	if err := t.Children.Stop(ctx, replica.Name(p)); err != nil || !t.hasChild(replica.Name(p)) {
		t.removeRows(p)
	}
}

// continueRemoval continues the removal of a replica whose actor has ended.
func (t *root) continueRemoval(name string) {
	for _, p := range t.held {
		if t.leaving[p] != 0 && replica.Name(p) == name && !t.hasChild(name) {
			t.removeRows(p)
		}
	}
}

// removeRows removes the rows of a replica whose actor has ended.
func (t *root) removeRows(p uint64) {
	row := t.rows[p]
	fault.Here(t.cfg.Faults, "node.buryCopy")
	if err := t.host.Remove(row, func() { t.cfg.System.Root.Send(t.n.pid, &replicaRemoved{row}) }); err != nil {
		t.cfg.Fatal(err)
	}
}

func (t *root) onRemoved(ctx actor.Context, m *replicaRemoved) {
	p := m.row.GetPartition()
	t.removedIDs[p] = max(t.removedIDs[p], m.row.GetReplicaId())
	t.forgetMasters(ctx, t.rows[p])
	delete(t.leaving, p)
	delete(t.rows, p)
	delete(t.failures, p)
	if at, found := slices.BinarySearch(t.held, p); found {
		t.held = slices.Delete(t.held, at, at+1)
	}
	t.createMissingReplicas()
}

// requestRemovalOfFailed asks for the removal of failed replicas that the table no longer lists,
// because they cannot ask themselves. It asks every node: the group may be on nodes that
// the table does not list.
func (t *root) requestRemovalOfFailed() {
	for _, p := range t.held {
		row := t.rows[p]
		if _, failed := t.failures[p]; !failed || t.leaving[p] != 0 || t.isListed(p, row.GetReplicaId()) {
			continue
		}
		m, err := replica.CheckOf(t.cfg.Store, row, t.self(), t.table.GetEpoch())
		if err != nil {
			t.cfg.Fatal(err)
			return
		}
		inbox := actor.NewPID(t.self(), replica.InboxName)
		for _, node := range t.others() {
			t.cfg.System.Root.RequestWithCustomSender(actor.NewPID(node, replica.InboxName), m, inbox)
		}
	}
}
