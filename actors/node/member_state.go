package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// memberStatus records how the node has reacted to the table's decisions about it.
type memberStatus struct {
	// handingOver is set after the replicas were asked to hand over their masterships.
	handingOver bool
	// former is why this node was removed from the cluster.
	former string
}

// avoidsMasterships reports whether this node must not have masterships, because it is shutting
// down or because of its member state.
func (r *root) avoidsMasterships() bool {
	switch ring.MemberState(r.table, r.nodeID).GetState() {
	case messages.StandingState_STANDING_STATE_DRAINED, messages.StandingState_STANDING_STATE_LEAVING:
		return true
	}
	return r.draining
}

// applyMemberState reacts to a change of this node's member state.
func (r *root) applyMemberState(ctx actor.Context) {
	if avoids := r.avoidsMasterships(); avoids != r.handingOver {
		r.handingOver = avoids
		r.toReplicas(ctx, &replica.Handover{Off: !avoids})
	}
	if why := formerReason(r.table, r.nodeID); why != r.former {
		r.former = why
		r.cfg.Logger.Warn("this node was removed from the cluster; stop it", "reason", why)
	}
}
