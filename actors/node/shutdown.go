package node

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
)

// shutdown is the progress of Node.Drain and Node.Stop.
type shutdown struct {
	draining bool
	drained  func() // called when the drain is complete
	stopped  func() // called when all actors have ended
	ended    bool
}

func (r *root) onDrain(ctx actor.Context, m *drain) {
	r.draining, r.drained, r.handingOver = true, m.done, true
	r.announceAll(ctx)
	r.toReplicas(ctx, &call.PeerEnds{Node: r.self()})
	r.toReplicas(ctx, &replica.Handover{})
	r.continueDrain()
}

// continueDrain ends a drain when no other node can take a remaining mastership.
func (r *root) continueDrain() {
	if r.drained == nil {
		return
	}
	for _, group := range r.groups {
		if r.masterOf(group).node == r.self() && r.transferable(group) {
			return
		}
	}
	done := r.drained
	r.drained = nil
	done()
}

// transferable reports whether another node could take a group's mastership: it has a replica, it
// is not shutting down, and a majority is reachable to elect it.
func (r *root) transferable(group uint64) bool {
	a := ring.AssignmentOf(r.table, group)
	reached := 0
	for _, listed := range a.GetReplicas() {
		if node := listed.GetNodeId(); node == r.self() || r.up[node] {
			reached++
		}
	}
	return reached > len(a.GetReplicas())/2 && slices.ContainsFunc(nodesOf(a), func(node string) bool {
		return node != r.self() && r.up[node] && !r.ending[node]
	})
}

// onStop ends the coordinators first, so that they answer their requests, then
// everything.
func (r *root) onStop(ctx actor.Context, m *stop) {
	if r.stopped != nil {
		return
	}
	r.stopped = m.done
	r.savePeerRecords()
	for _, pid := range *r.n.coordinators.Load() {
		if pid != nil {
			ctx.Poison(pid)
		}
	}
}

// continueStop ends the tree when every coordinator has ended.
func (r *root) continueStop(ctx actor.Context) {
	if r.stopped == nil || r.ended {
		return
	}
	for p, pid := range *r.n.coordinators.Load() {
		if pid != nil {
			if _, alive := r.PID(coordinator.Name(uint64(p))); alive {
				return
			}
		}
	}
	r.ended = true
	ctx.Stop(ctx.Self())
}
