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

func (t *root) toCoordinators(ctx actor.Context, m any) {
	for _, pid := range *t.n.coordinators.Load() {
		if pid != nil {
			ctx.Send(pid, m)
		}
	}
}

// tickCoordinators sends a tick to the coordinators that have requests.
func (t *root) tickCoordinators(ctx actor.Context, m *call.Tick) {
	for p, pid := range *t.n.coordinators.Load() {
		if pid != nil && !t.idleCoordinators[p] {
			ctx.Send(pid, m)
		}
	}
}

// onRoutedCall spawns the coordinator of a partition at its first request.
func (t *root) onRoutedCall(ctx actor.Context, m *routedCall) {
	pids := *t.n.coordinators.Load()
	if m.partition >= uint64(len(pids)) {
		m.req.Finish(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "the ring has changed; retry"})
		return
	}
	if pids[m.partition] == nil {
		pids = slices.Clone(pids)
		pids[m.partition] = t.newCoordinator(ctx, m.partition)
		t.n.coordinators.Store(&pids)
	}
	if pids[m.partition] != nil {
		ctx.Send(pids[m.partition], m.req)
	}
}

func (t *root) newCoordinator(ctx actor.Context, p uint64) *actor.PID {
	var client [16]byte
	binary.BigEndian.PutUint64(client[:8], t.rng.Uint64())
	binary.BigEndian.PutUint64(client[8:], t.rng.Uint64())
	pid := t.spawn(ctx, coordinator.Name(p), t.props(coordinator.Producer(coordinator.Config{
		Partition: p, Self: t.self(), ClientID: client, Limits: t.cfg.CoordinatorLimits,
		Names: t.nameOf, Missing: t.missing, GroupOf: t.groupOf,
		Idle: &t.idleCoordinators[p], Tick: func() *call.Tick { return &call.Tick{Now: t.now, Number: t.number} },
		Faults: t.cfg.Faults, Observe: t.cfg.Observer.Coordinator, Tracer: t.cfg.Tracer,
	})))
	if pid != nil {
		ctx.Send(pid, &call.Tick{Now: t.now, Number: t.number})
		ctx.Send(pid, &call.TableChanged{Table: t.table})
		t.sendUnreachable(ctx, pid, p)
		ctx.Send(pid, &call.MasterChanged{Partition: p, Node: t.masters[p].node, Term: t.masters[p].term})
	}
	return pid
}

// sendUnreachable informs a new actor which of a partition's nodes are unreachable.
func (t *root) sendUnreachable(ctx actor.Context, pid *actor.PID, p uint64) {
	for _, node := range nodesOf(ring.AssignmentOf(t.table, p)) {
		if node != t.self() && !t.up[node] {
			ctx.Send(pid, &call.PeerChanged{Node: node})
		}
	}
}

// missing returns the names of a partition's unreachable nodes.
func (t *root) missing(p uint64) []string {
	var names []string
	for _, r := range ring.ReplicasOf(t.table, p) {
		if node := r.GetNodeId(); node != t.self() && !t.up[node] {
			names = append(names, t.nameOf(node))
		}
	}
	return names
}

// sendNewlyUnreachable informs coordinators of unreachable nodes that the table has added to a
// partition. They were not informed when these became unreachable.
func (t *root) sendNewlyUnreachable(ctx actor.Context, before *messages.Table) {
	for p, pid := range *t.n.coordinators.Load() {
		if pid == nil {
			continue
		}
		old := nodesOf(ring.AssignmentOf(before, uint64(p)))
		for _, node := range nodesOf(ring.AssignmentOf(t.table, uint64(p))) {
			if node != t.self() && !t.up[node] && !slices.Contains(old, node) {
				ctx.Send(pid, &call.PeerChanged{Node: node})
			}
		}
	}
}
