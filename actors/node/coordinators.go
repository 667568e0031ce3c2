package node

import (
	"encoding/binary"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

func (r *root) toCoordinators(ctx actor.Context, m any) {
	for _, pid := range *r.n.coordinators.Load() {
		if pid != nil {
			ctx.Send(pid, m)
		}
	}
}

// tickCoordinators sends a tick to the coordinators that have requests.
func (r *root) tickCoordinators(ctx actor.Context, m *call.Tick) {
	for p, pid := range *r.n.coordinators.Load() {
		if pid != nil && !r.idleCoordinators[p] {
			ctx.Send(pid, m)
		}
	}
}

// onRoutedCall spawns the coordinator of a partition at its first request.
func (r *root) onRoutedCall(ctx actor.Context, m *routedCall) {
	pids := *r.n.coordinators.Load()
	if m.partition >= uint64(len(pids)) {
		m.req.Finish(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "the ring has changed; retry"})
		return
	}
	if pids[m.partition] == nil {
		pids = slices.Clone(pids)
		pids[m.partition] = r.newCoordinator(ctx, m.partition)
		r.n.coordinators.Store(&pids)
	}
	if pids[m.partition] != nil {
		ctx.Send(pids[m.partition], m.req)
	}
}

func (r *root) newCoordinator(ctx actor.Context, p uint64) *actor.PID {
	var client [16]byte
	binary.BigEndian.PutUint64(client[:8], r.rng.Uint64())
	binary.BigEndian.PutUint64(client[8:], r.rng.Uint64())
	pid := r.spawn(ctx, coordinator.Name(p), r.props(coordinator.Producer(coordinator.Config{
		Partition: p, Self: r.self(), ClientID: client, Limits: r.cfg.CoordinatorLimits,
		Names: r.nameOf, Missing: r.missing, GroupOf: r.groupOf,
		Idle: &r.idleCoordinators[p], Tick: func() *call.Tick { return &call.Tick{Now: r.now, Number: r.number} },
		Faults: r.cfg.Faults, Observe: r.cfg.Observer.Coordinator, Tracer: r.cfg.Tracer,
	})))
	if pid != nil {
		ctx.Send(pid, &call.Tick{Now: r.now, Number: r.number})
		ctx.Send(pid, &call.TableChanged{Table: r.table})
		r.sendUnreachable(ctx, pid, p)
		ctx.Send(pid, &call.MasterChanged{Partition: p, Node: r.masters[p].node, Term: r.masters[p].term})
	}
	return pid
}

// sendUnreachable informs a new actor which of a partition's nodes are unreachable.
func (r *root) sendUnreachable(ctx actor.Context, pid *actor.PID, p uint64) {
	for _, node := range nodesOf(ring.AssignmentOf(r.table, p)) {
		if node != r.self() && !r.up[node] {
			ctx.Send(pid, &call.PeerChanged{Node: node})
		}
	}
}

// missing returns the names of a partition's unreachable nodes.
func (r *root) missing(p uint64) []string {
	var names []string
	for _, listed := range ring.ReplicasOf(r.table, p) {
		if node := listed.GetNodeId(); node != r.self() && !r.up[node] {
			names = append(names, r.nameOf(node))
		}
	}
	return names
}

// sendNewlyUnreachable informs coordinators of unreachable nodes that the table has added to a
// partition. A coordinator that started after such a node's link broke does not know about it.
func (r *root) sendNewlyUnreachable(ctx actor.Context, before *messages.Table) {
	for p, pid := range *r.n.coordinators.Load() {
		if pid == nil {
			continue
		}
		old := nodesOf(ring.AssignmentOf(before, uint64(p)))
		for _, node := range nodesOf(ring.AssignmentOf(r.table, uint64(p))) {
			if node != r.self() && !r.up[node] && !slices.Contains(old, node) {
				ctx.Send(pid, &call.PeerChanged{Node: node})
			}
		}
	}
}
