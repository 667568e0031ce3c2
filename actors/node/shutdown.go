package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica"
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
	r.toReplicas(ctx, &call.PeerEnds{Node: r.nodeID})
	r.toReplicas(ctx, &replica.Handover{})
	r.continueDrain()
}

// continueDrain ends a drain when no other node can take a remaining mastership.
func (r *root) continueDrain() {
	if r.drained == nil {
		return
	}
	for _, g := range r.local.groups {
		if r.masterOf(g.First()).node == r.nodeID && r.transferable(g) {
			return
		}
	}
	done := r.drained
	r.drained = nil
	done()
}

// onStop ends the coordinators first, so that they answer their requests, then
// everything.
func (r *root) onStop(ctx actor.Context, m *stop) {
	if r.stopped != nil {
		return
	}
	r.stopped = m.done
	r.saveRecords()
	r.coordinators.stop(ctx)
}

// continueStop ends the tree when every coordinator has ended.
func (r *root) continueStop(ctx actor.Context) {
	if r.stopped == nil || r.ended || r.coordinators.running() {
		return
	}
	r.ended = true
	ctx.Stop(ctx.Self())
}
