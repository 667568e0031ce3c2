package node

import (
	"fmt"
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/messages"
)

// holdings are the replicas of this node.
//
// The node creates a replica when the newest table lists it here, no other replica of its
// partitions is here, and its ID is higher than that of every replica that was removed
// from here. It removes a replica only after a master of a newer term has confirmed that
// the group continues without it. The table alone is not enough, because the group may
// not have followed it yet. A replica asks for this when the table no longer lists it.
//
// Both are one synced write. The node may crash before, between or after the steps: it
// compares its rows with the table, and continues.
type holdings struct {
	held []uint64 // groups with a replica here, sorted
	// rows has the replicas on disk, by group.
	rows map[uint64]*messages.ReplicaRow
	// making has the replicas that are being created, leaving the IDs of those being removed.
	making  map[uint64]*messages.ReplicaRow
	leaving map[uint64]uint64
	// removedIDs has the highest ID of removed replicas, by partition, as far as it has been
	// read.
	removedIDs map[uint64]uint64
	// failures are the reasons of replicas that failed too often.
	failures map[uint64]string
	// recoveries are those in progress, by partition.
	recoveries map[uint64]*recovery
}

func newHoldings() holdings {
	return holdings{
		rows: map[uint64]*messages.ReplicaRow{}, making: map[uint64]*messages.ReplicaRow{}, leaving: map[uint64]uint64{}, removedIDs: map[uint64]uint64{},
		failures: map[uint64]string{}, recoveries: map[uint64]*recovery{},
	}
}

type (
	// replicaCreated and removed report that the write which creates or removes a replica is
	// durable.
	replicaCreated struct{ row *messages.ReplicaRow }
	replicaRemoved struct{ row *messages.ReplicaRow }
)

// assignedID returns the ID of the replica that the table assigns to this node. Of two,
// the newer one replaces the other.
func (t *root) assignedID(a *messages.Assignment) (id uint64) {
	for _, list := range [][]*messages.ReplicaAddress{a.GetReplicas(), a.GetTarget()} {
		for _, r := range list {
			if r.GetNodeId() == t.self() {
				id = max(id, r.GetReplicaId())
			}
		}
	}
	return id
}

// isListed reports whether the table lists a replica of this node.
func (t *root) isListed(partition, id uint64) bool {
	return replica.Wanted(ring.AssignmentOf(t.table, partition), id)
}

// addresses returns all replicas of an assignment, each once: the current ones, then the
// targets.
func addresses(a *messages.Assignment) []*messages.ReplicaAddress {
	list := slices.Clone(a.GetReplicas())
	for _, r := range a.GetTarget() {
		if !slices.ContainsFunc(list, func(o *messages.ReplicaAddress) bool { return o.GetReplicaId() == r.GetReplicaId() }) {
			list = append(list, r)
		}
	}
	return list
}

// nodesOf returns the nodes of an assignment, each once.
func nodesOf(a *messages.Assignment) []string {
	var nodes []string
	for _, r := range addresses(a) {
		if !slices.Contains(nodes, r.GetNodeId()) {
			nodes = append(nodes, r.GetNodeId())
		}
	}
	return nodes
}

// createMissingReplicas creates the missing replicas of this node. Replicas are removed on their
// own request; see onRemovable.
func (t *root) createMissingReplicas() {
	if t.clusterID == "" || t.checking() || t.identityRejected {
		return
	}
	for _, a := range ring.Groups(t.table) {
		p, wanted := a.GetPartition(), t.assignedID(a)
		if wanted == 0 || t.overlaps(p) {
			continue
		}
		if buried, ok := t.highestRemovedID(p); ok && wanted > buried {
			t.createReplica(a, wanted)
		}
	}
}

// highestRemovedID returns the highest ID of a partition's replicas that were removed from
// here.
func (t *root) highestRemovedID(p uint64) (uint64, bool) {
	if id, known := t.removedIDs[p]; known {
		return id, true
	}
	id, err := replica.Tombstone(t.cfg.Store, p)
	if err != nil {
		t.cfg.Fatal(fmt.Errorf("read the removed replicas of partition %d: %w", p, err))
		return 0, false
	}
	t.removedIDs[p] = id
	return id, true
}

// createReplica writes an empty replica, which then waits for its master.
func (t *root) createReplica(a *messages.Assignment, id uint64) {
	row := &messages.ReplicaRow{Partition: a.GetPartition(), ReplicaId: id, Peers: addresses(a), Others: othersOf(t.table, a.GetPartition())}
	t.making[row.GetPartition()] = row
	fault.Here(t.cfg.Faults, "node.makeCopy")
	w := replica.CreateLearner(row)
	w.Done = func(err error) {
		if err != nil {
			t.cfg.Fatal(err)
			return
		}
		t.cfg.System.Root.Send(t.n.pid, &replicaCreated{row})
	}
	t.host.Submit(w)
}

func (t *root) onCreated(ctx actor.Context, m *replicaCreated) {
	p := m.row.GetPartition()
	delete(t.making, p)
	fault.Here(t.cfg.Faults, "node.copyMade")
	t.cfg.Logger.Info("replica created", "partition", p, "replica", m.row.GetReplicaId())
	t.addReplica(m.row)
	t.runReplica(ctx, p)
	t.createMissingReplicas()
}

// addReplica adds a replica to those of this node.
func (t *root) addReplica(row *messages.ReplicaRow) {
	p := row.GetPartition()
	t.rows[p] = row
	if at, found := slices.BinarySearch(t.held, p); !found {
		t.held = slices.Insert(t.held, at, p)
	}
}

// runReplica spawns a replica and sends it the current state of the cluster.
func (t *root) runReplica(ctx actor.Context, p uint64) {
	if t.spawn(ctx, replica.Name(p), t.host.Props(t.rows[p])) != nil {
		t.updateReplica(ctx, p)
	}
}

// updateReplica sends a new replica the current state of the cluster.
func (t *root) updateReplica(ctx actor.Context, p uint64) {
	if t.table != nil {
		t.toReplica(ctx, p, &call.TableChanged{Table: t.table})
	}
	for _, node := range slices.Sorted(maps.Keys(t.up)) {
		if !t.up[node] {
			t.toReplica(ctx, p, &call.PeerChanged{Node: node})
		}
	}
	for _, node := range slices.Sorted(maps.Keys(t.ending)) {
		t.toReplica(ctx, p, &call.PeerEnds{Node: node})
	}
	if t.draining {
		t.toReplica(ctx, p, &call.PeerEnds{Node: t.self()})
	}
	if t.avoidsMasterships() {
		t.toReplica(ctx, p, &replica.Handover{})
	}
}

// hasChild reports whether the supervisor has a child of this name, running or not.
func (t *root) hasChild(name string) bool {
	return slices.ContainsFunc(t.Statuses(), func(s supervisor.Status) bool { return s.Name == name })
}

// missingReplicaReports reports the replicas that the table assigns to this node and that do not run
// here yet or any longer.
func (t *root) missingReplicaReports() []*messages.ReplicaReport {
	var list []*messages.ReplicaReport
	for _, a := range ring.Groups(t.table) {
		p, wanted := a.GetPartition(), t.assignedID(a)
		switch {
		case wanted == 0 || t.rows[p].GetReplicaId() >= wanted:
		case t.rows[p] != nil:
			list = append(list, &messages.ReplicaReport{Partition: p, Others: othersOf(t.table, p), ReplicaId: wanted, Role: RoleWaiting})
		case t.removedIDs[p] >= wanted:
			list = append(list, &messages.ReplicaReport{
				Partition: p, Others: othersOf(t.table, p), ReplicaId: wanted, Role: RoleRemoved,
				Failure: fmt.Sprintf("replica %d of partition %d was removed from this node; a new one needs a new ID", wanted, p),
			})
		}
	}
	return list
}

// The roles that the node reports for replicas that are not running.
const (
	// RoleStopped: the replica failed too often and is no longer restarted; see
	// ReplicaReport.failure.
	RoleStopped = "stopped"
	// RoleRestarting: the replica will be restarted after a failure.
	RoleRestarting = "restarting"
	// RoleWaiting: an older replica of the partition has to be removed first.
	RoleWaiting = "waiting"
	// RoleRemoved: the replica was removed and cannot return under its ID.
	RoleRemoved = "removed"
)

func (t *root) toReplica(ctx actor.Context, partition uint64, m any) {
	if pid, ok := t.PID(replica.Name(partition)); ok {
		ctx.Send(pid, m)
	}
}

func (t *root) toReplicas(ctx actor.Context, m any) {
	for _, p := range t.held {
		t.toReplica(ctx, p, m)
	}
}
