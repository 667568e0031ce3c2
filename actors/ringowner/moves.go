package ringowner

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// mover starts, cancels and ends the moves and splits that the planner asks for.
type mover struct {
	*env
	cluster      *clusterState
	planner      *planner
	knownTargets map[protocol.GroupID]knownTarget
}

// settleMoves ends the moves whose groups reached their targets, by the report of the
// newest master.
func (mv *mover) settleMoves() *command {
	masters := mv.cluster.masters()
	request := &messages.SettleRequest{}
	for _, a := range mv.cluster.groups {
		if len(a.GetTarget()) > 0 && mv.arrived(a, masters[protocol.GroupOf(a)]) {
			request.Assignments = append(request.Assignments, &messages.Assignment{Partition: a.GetPartition(), Replicas: a.GetTarget()})
		}
	}
	if len(request.GetAssignments()) == 0 {
		return nil
	}
	return newCommand(Settle.Name(), request, func() {
		for _, a := range request.GetAssignments() {
			mv.observe(Event{Kind: MoveSettled, Partition: a.GetPartition(), Epoch: mv.cluster.table.GetEpoch()})
		}
	})
}

// arrived reports whether a group's configuration equals the target, according to a
// master that knows this target.
func (mv *mover) arrived(a *messages.Assignment, m master) bool {
	if fault.Planted(mv.cfg.Faults, "settle-early") {
		return m.ReplicaReport != nil
	}
	return m.ReplicaReport != nil && m.GetTableEpoch() >= mv.targetSince(a) && m.has(a.GetTarget())
}

// knownTarget is a group's target, with the epoch in which this owner first saw it.
type knownTarget struct {
	target []*messages.ReplicaAddress
	epoch  uint64
}

func (mv *mover) targetSince(a *messages.Assignment) uint64 {
	known, ok := mv.knownTargets[protocol.GroupOf(a)]
	if !ok || !sameReplicas(known.target, a.GetTarget()) {
		known = knownTarget{a.GetTarget(), mv.cluster.table.GetEpoch()}
		mv.knownTargets[protocol.GroupOf(a)] = known
	}
	return known.epoch
}

// cancelMoves cancels moves to a failed destination, so that the next plan chooses another destination. After
// the new replica has received a vote it is too late: the group has to continue with it. Reports of masters
// that are silent by now do not count.
func (mv *mover) cancelMoves() *command {
	masters := mv.cluster.masters()
	request := &messages.MoveRequest{Epoch: mv.cluster.table.GetEpoch(), NextReplicaId: mv.cluster.table.GetNextReplicaId()}
	for _, a := range mv.cluster.groups {
		if reason := mv.cancelReason(a, masters[protocol.GroupOf(a)]); reason != "" {
			request.Assignments = append(request.Assignments,
				&messages.Assignment{Partition: a.GetPartition(), Replicas: a.GetReplicas(), Reason: reason})
		}
	}
	if len(request.GetAssignments()) == 0 {
		return nil
	}
	return newCommand(Move.Name(), request, func() {
		for _, a := range request.GetAssignments() {
			mv.observe(Event{Kind: MoveCalledOff, Partition: a.GetPartition(), Epoch: mv.cluster.table.GetEpoch(), Detail: a.GetReason()})
		}
	})
}

// cancelReason returns the reason to cancel a move, or nothing.
func (mv *mover) cancelReason(a *messages.Assignment, m master) string {
	// A master with an older table reports nothing about this target. In a joint configuration, the new replicas have votes already.
	if len(a.GetTarget()) == 0 || !mv.cluster.reporting(m.node) || len(m.GetOutgoing()) > 0 || m.GetTableEpoch() < mv.targetSince(a) {
		return ""
	}
	for _, r := range a.GetTarget() {
		id := r.GetNodeId()
		if slices.Contains(m.GetVoters(), r.GetReplicaId()) || slices.ContainsFunc(a.GetReplicas(), func(p *messages.ReplicaAddress) bool {
			return p.GetReplicaId() == r.GetReplicaId()
		}) {
			continue
		}
		switch state := mv.cluster.memberState(id); {
		case excluded(state):
			return fmt.Sprintf("its destination %s is %s", mv.cluster.name(id), stateNames[state])
		case mv.cluster.silentFor(id) > mv.cfg.Limits.MoveGiveUp:
			return fmt.Sprintf("its destination %s has not reported for %v",
				mv.cluster.name(id), mv.cluster.silentFor(id).Round(time.Second))
		case mv.cluster.failureOf(a, r) != "":
			return fmt.Sprintf("the new replica on %s failed: %s", mv.cluster.name(id), mv.cluster.failureOf(a, r))
		}
	}
	return ""
}

// startMoves starts the most urgent moves that fit the limits.
func (mv *mover) startMoves() *command {
	if mv.cluster.table.GetLevel() < movesLevel || mv.cluster.table.GetRestoring() != 0 || !mv.cluster.majorityReports() {
		return nil
	}
	request := &messages.MoveRequest{Epoch: mv.cluster.table.GetEpoch(), NextReplicaId: mv.cluster.table.GetNextReplicaId()}
	masters := mv.cluster.masters()
	traffic := newTraffic(mv.cluster.groups, masters)
	waits := mv.planner.movesBlocked()
	for _, s := range traffic.spread(mv.planner.dueSteps(), masters) {
		// Only balancing can afford to wait for approval, or for further new nodes.
		if !s.repair && waits != "" {
			break
		}
		if mv.planner.waitsFor(s) != "" {
			continue
		}
		a := mv.cluster.table.GetAssignments()[s.group]
		if !s.reorder && (masters[s.group].ReplicaReport == nil || !traffic.admit(a, s, moveCost(masters[s.group]), mv.cluster.limits())) {
			continue // a group cannot change without a master
		}
		request.Assignments = append(request.Assignments, assignmentFor(mv.cluster.table, s, request))
		if s.reorder && len(request.GetAssignments()) >= reordersMax {
			break
		}
	}
	if len(request.GetAssignments()) == 0 {
		return nil
	}
	return newCommand(Move.Name(), request, func() {
		for _, a := range request.GetAssignments() {
			kind := MoveStarted
			if len(a.GetTarget()) == 0 {
				kind = MasterChosen
			}
			mv.observe(Event{Kind: kind, Partition: a.GetPartition(), Epoch: mv.cluster.table.GetEpoch(), Detail: a.GetReason()})
		}
	})
}

// reordersMax limits the preferred masters that one command changes. Each change emits an event,
// and a turn's effects are limited.
const reordersMax = 64

// assignmentFor returns the assignment of a step, with new IDs for new replicas.
func assignmentFor(table *messages.Table, s step, request *messages.MoveRequest) *messages.Assignment {
	next := &messages.Assignment{Partition: s.group.First(), Replicas: table.GetAssignments()[s.group].GetReplicas(), Reason: s.reason}
	var list []*messages.ReplicaAddress
	for _, node := range s.nodes {
		if id, ok := ring.ReplicaOn(table, s.group.First(), node); ok && !s.renew[node] {
			list = append(list, &messages.ReplicaAddress{ReplicaId: id, NodeId: node})
			continue
		}
		list = append(list, &messages.ReplicaAddress{ReplicaId: request.GetNextReplicaId(), NodeId: node})
		request.NextReplicaId++
	}
	if s.reorder {
		next.Replicas = list
	} else {
		next.Target = list
	}
	return next
}

// endPlan ends an approved plan that has been applied.
func (mv *mover) endPlan() *command {
	plan := mv.cluster.table.GetApproved()
	if plan == nil {
		return nil
	}
	for _, want := range plan.GetAssignments() {
		if want.GetPartition() >= uint64(len(mv.cluster.table.GetAssignments())) {
			continue
		}
		a := mv.cluster.table.GetAssignments()[want.GetPartition()]
		if len(a.GetTarget()) > 0 {
			return nil
		}
		possible := true
		for _, id := range nodesOf(want.GetTarget()) {
			possible = possible && ring.MemberByID(mv.cluster.table, id) != nil && !excluded(mv.cluster.memberState(id))
		}
		// A target on a node that has left or died would keep the plan open forever.
		if possible && !slices.Equal(nodesOf(a.GetReplicas()), nodesOf(want.GetTarget())) {
			return nil
		}
	}
	return newCommand(Approve.Name(), &messages.ApproveRequest{Epoch: mv.cluster.table.GetEpoch()}, func() {
		mv.observe(Event{Kind: PlanDone, Detail: plan.GetId()})
	})
}
