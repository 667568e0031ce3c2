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
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

type (
	// replicaCreated and replicaRemoved report that the write which creates or removes a replica
	// is durable.
	replicaCreated struct{ row *messages.ReplicaRow }
	replicaRemoved struct{ row *messages.ReplicaRow }
)

// addresses returns all replicas of an assignment, each once: the current replicas, then the targets.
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
		g := protocol.GroupOf(a)
		wanted := r.assignedID(a)
		if wanted == 0 || r.local.overlaps(r.table, g) {
			continue
		}
		if removed, ok := r.highestRemovedID(g); ok && wanted > removed {
			r.createReplica(a, wanted)
		}
	}
}

// highestRemovedID returns the highest ID of a group's replicas that were removed from here.
func (r *root) highestRemovedID(g protocol.GroupID) (uint64, bool) {
	if id, known := r.local.removedIDs[g]; known {
		return id, true
	}
	id, err := replica.Tombstone(r.cfg.Store, g.First())
	if err != nil {
		r.cfg.Fatal(fmt.Errorf("read the removed replicas of group %d: %w", g, err))
		return 0, false
	}
	r.local.removedIDs[g] = id
	return id, true
}

// createReplica writes an empty replica, which then waits for its master.
func (r *root) createReplica(a *messages.Assignment, id uint64) {
	g := protocol.GroupOf(a)
	row := &messages.ReplicaRow{Partition: g.First(), ReplicaId: id, Peers: addresses(a), Others: othersOf(r.table, g)}
	r.local.creating[g] = row
	r.purges.Creating(g.First(), lastPartition(row))
	fault.Here(r.cfg.Faults, "node.makeCopy")
	w := replica.CreateLearner(row)
	w.Done = func(err error) {
		if err != nil {
			r.cfg.Fatal(err)
			return
		}
		r.gateway.send(&replicaCreated{row})
	}
	r.host.Submit(w)
}

func (r *root) onCreated(ctx actor.Context, m *replicaCreated) {
	g := protocol.GroupOf(m.row)
	delete(r.local.creating, g)
	fault.Here(r.cfg.Faults, "node.copyMade")
	r.cfg.Logger.Info("replica created", "group", g.First(), "replica", m.row.GetReplicaId())
	r.addLocal(m.row)
	r.runReplica(ctx, g)
	r.createMissingReplicas()
}

// runReplica spawns a replica and sends it the current state of the cluster.
func (r *root) runReplica(ctx actor.Context, g protocol.GroupID) {
	r.loops.divide(r.cfg.Partitions) // in case the table is lost
	if r.spawn(ctx, replicaName(g), r.host.Props(r.local.rows[g])) != nil {
		r.updateReplica(ctx, g)
	}
}

func (r *root) addLocal(row *messages.ReplicaRow) { r.shared.change(func() { r.local.add(row) }) }

// updateReplica sends a new replica the current state of the cluster.
func (r *root) updateReplica(ctx actor.Context, g protocol.GroupID) {
	if r.table != nil {
		r.toReplica(ctx, g, &call.TableChanged{Table: r.table})
	}
	for _, node := range slices.Sorted(maps.Keys(r.up)) {
		if !r.up[node] {
			r.toReplica(ctx, g, &call.PeerChanged{Node: node})
		}
	}
	for _, node := range slices.Sorted(maps.Keys(r.ending)) {
		r.toReplica(ctx, g, &call.PeerEnds{Node: node})
	}
	if r.draining {
		r.toReplica(ctx, g, &call.PeerEnds{Node: r.nodeID})
	}
	if r.avoidsMasterships() {
		r.toReplica(ctx, g, &replica.Handover{})
	}
}

// The roles that the node reports for replicas that are not running.
const (
	// RoleStopped: the replica failed and is no longer restarted; see
	// ReplicaReport.failure.
	RoleStopped = "stopped"
	// RoleRestarting: the replica will be restarted after a failure.
	RoleRestarting = "restarting"
	// RoleWaiting: an older replica of the group has to be removed first.
	RoleWaiting = "waiting"
	// RoleRemoved: the replica was removed and cannot return under its ID.
	RoleRemoved = "removed"
)

func (r *root) toReplicas(ctx actor.Context, m any) {
	for _, g := range r.local.groups {
		r.toReplica(ctx, g, m)
	}
}
