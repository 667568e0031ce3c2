package ringowner

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// onAsk replies with the owner's view.
func (o *owner) onAsk(m *messages.OwnerAsk) {
	if o.ctx.Sender() == nil {
		return
	}
	o.ctx.Respond(o.view(m))
}

func (o *owner) view(m *messages.OwnerAsk) *messages.OwnerView {
	v := &messages.OwnerView{Id: m.GetId(), NodeId: o.cfg.Self, Owner: o.active && o.table != nil, Automatic: !o.cfg.Manual}
	if !v.GetOwner() {
		return v
	}
	if m.GetHealth() {
		v.Epoch, v.Health = o.table.GetEpoch(), o.verdict()
		return v
	}
	if o.awaitsReports() {
		v.Owner = false // it would call members silent whose first report is on its way
		return v
	}
	v.Epoch, v.Waits, v.Wishes = o.table.GetEpoch(), o.movesBlocked(), o.advice()
	masters := o.masters()
	for _, a := range o.groups {
		if len(a.GetTarget()) > 0 {
			o.addMove(v, o.viewMove(a, masters[group.Of(a)]))
		}
	}
	for _, s := range o.dueSteps() {
		a := o.table.GetAssignments()[s.group]
		if s.reorder || len(v.GetMoves()) >= movesShown {
			continue
		}
		wait := o.assignmentFor(a, s, &messages.MoveRequest{})
		o.addMove(v, &messages.OwnerMove{
			Partition: s.group.First(), From: a.GetReplicas(), To: wait.GetTarget(), Reason: s.reason, Step: "queued",
		})
	}
	o.viewMembers(v, masters)
	if m.GetPlan() {
		v.PlanId, v.Plan = o.planned()
	}
	return v
}

// addMove adds the move of a group, once for each partition.
func (o *owner) addMove(v *messages.OwnerView, move *messages.OwnerMove) {
	for _, a := range ring.Group(o.table, move.GetPartition()) {
		own := proto.CloneOf(move)
		own.Partition = a.GetPartition()
		v.Moves = append(v.Moves, own)
	}
}

// movesShown stops a reply from listing more queued moves, so that it fits into a message.
const movesShown = 4096

func (o *owner) viewMove(a *messages.Assignment, m master) *messages.OwnerMove {
	move := &messages.OwnerMove{
		Partition: a.GetPartition(), From: a.GetReplicas(), To: a.GetTarget(), Reason: a.GetReason(), Since: a.GetSince(),
		Copies: m.GetCopies(),
	}
	switch {
	case m.ReplicaReport == nil:
		move.Step = "waiting for a master"
	case m.GetTableEpoch() < o.targetSince(a):
		move.Step = "waiting for its master to read the table"
	case len(m.GetOutgoing()) > 0:
		move.Step = "switching to the new replicas"
	case len(m.GetCopies()) > 0:
		move.Step = m.GetCopies()[0].GetStep()
	case o.arrived(a, m):
		move.Step = "arrived"
	default:
		move.Step = "starting"
	}
	return move
}

func (o *owner) viewMembers(v *messages.OwnerView, masters map[group.ID]master) {
	mastered := map[string]uint32{}
	for _, m := range masters {
		mastered[m.node] += 1 + m.GetOthers()
	}
	for _, m := range o.table.GetMembers() {
		id := m.GetNodeId()
		view := &messages.OwnerMember{
			NodeId: id, State: o.memberState(id), Silent: !o.reporting(id), Replicas: uint32(replicasOn(o.table, id)), Masters: mastered[id], Failures: uint32(o.failures(id)),
		}
		if view.GetReplicas() == 0 || o.contactOf(id).interruptions > 0 {
			view.SettlesMs = uint64(o.stableIn(id).Milliseconds())
		}
		if !view.GetSilent() {
			view.ReportAgeMs = uint64((o.now - o.contacts[id].reportedAt) / 1e6)
		}
		v.Members = append(v.Members, view)
	}
}
