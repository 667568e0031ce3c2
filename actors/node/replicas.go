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

func newLocalReplicas() localReplicas {
	return localReplicas{
		rows: map[uint64]*messages.ReplicaRow{}, creating: map[uint64]*messages.ReplicaRow{}, removing: map[uint64]uint64{}, removedIDs: map[uint64]uint64{},
		failures: map[uint64]string{}, recoveries: map[uint64]*recovery{},
	}
}

type (
	// replicaCreated and replicaRemoved report that the write which creates or removes a replica
	// is durable.
	replicaCreated struct{ row *messages.ReplicaRow }
	replicaRemoved struct{ row *messages.ReplicaRow }
)

// assignedID returns the ID of the replica that the table assigns to this node. If it lists two,
// the newer one replaces the other.
func (r *root) assignedID(a *messages.Assignment) (id uint64) {
	for _, list := range [][]*messages.ReplicaAddress{a.GetReplicas(), a.GetTarget()} {
		for _, listed := range list {
			if listed.GetNodeId() == r.self() {
				id = max(id, listed.GetReplicaId())
			}
		}
	}
	return id
}

// isListed reports whether the table lists a replica of this node.
func (r *root) isListed(group, id uint64) bool {
	return replica.Wanted(ring.AssignmentOf(r.table, group), id)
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
func (r *root) createMissingReplicas() {
	if r.clusterID == "" || r.checking() || r.identityRejected {
		return
	}
	for _, a := range ring.Groups(r.table) {
		group, wanted := a.GetPartition(), r.assignedID(a)
		if wanted == 0 || r.overlaps(group) {
			continue
		}
		if removed, ok := r.highestRemovedID(group); ok && wanted > removed {
			r.createReplica(a, wanted)
		}
	}
}

// highestRemovedID returns the highest ID of a group's replicas that were removed from here.
func (r *root) highestRemovedID(group uint64) (uint64, bool) {
	if id, known := r.removedIDs[group]; known {
		return id, true
	}
	id, err := replica.Tombstone(r.cfg.Store, group)
	if err != nil {
		r.cfg.Fatal(fmt.Errorf("read the removed replicas of group %d: %w", group, err))
		return 0, false
	}
	r.removedIDs[group] = id
	return id, true
}

// createReplica writes an empty replica, which then waits for its master.
func (r *root) createReplica(a *messages.Assignment, id uint64) {
	row := &messages.ReplicaRow{Partition: a.GetPartition(), ReplicaId: id, Peers: addresses(a), Others: othersOf(r.table, a.GetPartition())}
	r.creating[row.GetPartition()] = row
	fault.Here(r.cfg.Faults, "node.makeCopy")
	w := replica.CreateLearner(row)
	w.Done = func(err error) {
		if err != nil {
			r.cfg.Fatal(err)
			return
		}
		r.cfg.System.Root.Send(r.n.pid, &replicaCreated{row})
	}
	r.host.Submit(w)
}

func (r *root) onCreated(ctx actor.Context, m *replicaCreated) {
	group := m.row.GetPartition()
	delete(r.creating, group)
	fault.Here(r.cfg.Faults, "node.copyMade")
	r.cfg.Logger.Info("replica created", "group", group, "replica", m.row.GetReplicaId())
	r.addReplica(m.row)
	r.runReplica(ctx, group)
	r.createMissingReplicas()
}

// addReplica adds a replica to those of this node.
func (r *root) addReplica(row *messages.ReplicaRow) {
	group := row.GetPartition()
	r.rows[group] = row
	if at, found := slices.BinarySearch(r.groups, group); !found {
		r.groups = slices.Insert(r.groups, at, group)
	}
}

// runReplica spawns a replica and sends it the current state of the cluster.
func (r *root) runReplica(ctx actor.Context, group uint64) {
	if r.spawn(ctx, replica.Name(group), r.host.Props(r.rows[group])) != nil {
		r.updateReplica(ctx, group)
	}
}

// updateReplica sends a new replica the current state of the cluster.
func (r *root) updateReplica(ctx actor.Context, group uint64) {
	if r.table != nil {
		r.toReplica(ctx, group, &call.TableChanged{Table: r.table})
	}
	for _, node := range slices.Sorted(maps.Keys(r.up)) {
		if !r.up[node] {
			r.toReplica(ctx, group, &call.PeerChanged{Node: node})
		}
	}
	for _, node := range slices.Sorted(maps.Keys(r.ending)) {
		r.toReplica(ctx, group, &call.PeerEnds{Node: node})
	}
	if r.draining {
		r.toReplica(ctx, group, &call.PeerEnds{Node: r.self()})
	}
	if r.avoidsMasterships() {
		r.toReplica(ctx, group, &replica.Handover{})
	}
}

// hasChild reports whether the supervisor has a child of this name, running or not.
func (r *root) hasChild(name string) bool {
	return slices.ContainsFunc(r.Statuses(), func(s supervisor.Status) bool { return s.Name == name })
}

// missingReplicaReports reports the replicas that the table assigns to this node and that do not run
// here yet or any longer.
func (r *root) missingReplicaReports() []*messages.ReplicaReport {
	var list []*messages.ReplicaReport
	for _, a := range ring.Groups(r.table) {
		group, wanted := a.GetPartition(), r.assignedID(a)
		switch {
		case wanted == 0 || r.rows[group].GetReplicaId() >= wanted:
		case r.rows[group] != nil:
			list = append(list, &messages.ReplicaReport{Partition: group, Others: othersOf(r.table, group), ReplicaId: wanted, Role: RoleWaiting})
		case r.removedIDs[group] >= wanted:
			list = append(list, &messages.ReplicaReport{
				Partition: group, Others: othersOf(r.table, group), ReplicaId: wanted, Role: RoleRemoved,
				Failure: fmt.Sprintf("replica %d of group %d was removed from this node; a new one needs a new ID", wanted, group),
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
	// RoleWaiting: an older replica of the group has to be removed first.
	RoleWaiting = "waiting"
	// RoleRemoved: the replica was removed and cannot return under its ID.
	RoleRemoved = "removed"
)

func (r *root) toReplica(ctx actor.Context, group uint64, m any) {
	if pid, ok := r.PID(replica.Name(group)); ok {
		ctx.Send(pid, m)
	}
}

func (r *root) toReplicas(ctx actor.Context, m any) {
	for _, group := range r.groups {
		r.toReplica(ctx, group, m)
	}
}
