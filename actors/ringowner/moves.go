package ringowner

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// movesLevel is the feature level that moves require: every node must be able to create
// and remove replicas.
const movesLevel = 1

// settleMoves ends the moves whose groups reached their targets, by the report of the
// newest master.
func (o *owner) settleMoves() bool {
	masters, request := o.masters(), &messages.SettleRequest{}
	for _, a := range o.groups {
		if len(a.GetTarget()) > 0 && o.arrived(a, masters[group.Of(a)]) {
			request.Assignments = append(request.Assignments, &messages.Assignment{Partition: a.GetPartition(), Replicas: a.GetTarget()})
		}
	}
	if len(request.GetAssignments()) == 0 {
		return false
	}
	return o.command(Settle.Name(), request, func() {
		for _, a := range request.GetAssignments() {
			o.observe(Event{Kind: MoveSettled, Partition: a.GetPartition(), Epoch: o.table.GetEpoch()})
		}
	})
}

// arrived reports whether a group's configuration equals the target, according to a
// master that knows this target.
func (o *owner) arrived(a *messages.Assignment, m master) bool {
	if fault.Planted(o.cfg.Faults, "settle-early") {
		return m.ReplicaReport != nil
	}
	return m.ReplicaReport != nil && m.GetTableEpoch() >= o.targetSince(a) && m.has(a.GetTarget())
}

// has reports whether a group consists of exactly these voters.
func (m master) has(voters []*messages.ReplicaAddress) bool {
	if len(m.GetOutgoing()) > 0 || len(m.GetLearners()) > 0 {
		return false
	}
	var want []uint64
	for _, r := range voters {
		want = append(want, r.GetReplicaId())
	}
	slices.Sort(want)
	have := slices.Clone(m.GetVoters())
	slices.Sort(have)
	return slices.Equal(want, have)
}

// knownTarget is a group's target, with the epoch in which this owner first saw it.
type knownTarget struct {
	target []*messages.ReplicaAddress
	epoch  uint64
}

func (o *owner) targetSince(a *messages.Assignment) uint64 {
	known, ok := o.knownTargets[group.Of(a)]
	if !ok || !sameReplicas(known.target, a.GetTarget()) {
		known = knownTarget{a.GetTarget(), o.table.GetEpoch()}
		o.knownTargets[group.Of(a)] = known
	}
	return known.epoch
}

// cancelMoves cancels moves to a failed destination, so that the next plan chooses
// another one. After the new replica has received a vote it is too late: the group has to
// continue with it. Reports of masters that are silent by now do not count.
func (o *owner) cancelMoves() bool {
	masters := o.masters()
	request := &messages.MoveRequest{Epoch: o.table.GetEpoch(), NextReplicaId: o.table.GetNextReplicaId()}
	for _, a := range o.groups {
		if reason := o.cancelReason(a, masters[group.Of(a)]); reason != "" {
			request.Assignments = append(request.Assignments, &messages.Assignment{Partition: a.GetPartition(), Replicas: a.GetReplicas(), Reason: reason})
		}
	}
	if len(request.GetAssignments()) == 0 {
		return false
	}
	return o.command(Move.Name(), request, func() {
		for _, a := range request.GetAssignments() {
			o.observe(Event{Kind: MoveCalledOff, Partition: a.GetPartition(), Epoch: o.table.GetEpoch(), Detail: a.GetReason()})
		}
	})
}

// cancelReason returns the reason to cancel a move, or nothing.
func (o *owner) cancelReason(a *messages.Assignment, m master) string {
	if len(a.GetTarget()) == 0 || !o.reporting(m.node) || len(m.GetOutgoing()) > 0 || m.GetTableEpoch() < o.targetSince(a) {
		return ""
	}
	for _, r := range a.GetTarget() {
		id := r.GetNodeId()
		if slices.Contains(m.GetVoters(), r.GetReplicaId()) || slices.ContainsFunc(a.GetReplicas(), func(p *messages.ReplicaAddress) bool {
			return p.GetReplicaId() == r.GetReplicaId()
		}) {
			continue
		}
		switch state := o.memberState(id); {
		case excluded(state):
			return fmt.Sprintf("its destination %s is %s", o.name(id), stateNames[state])
		case o.silentFor(id) > o.cfg.Limits.MoveGiveUp:
			return fmt.Sprintf("its destination %s has not reported for %v", o.name(id), o.silentFor(id).Round(time.Second))
		case o.failureOf(a, r) != "":
			return fmt.Sprintf("the new replica on %s failed: %s", o.name(id), o.failureOf(a, r))
		}
	}
	return ""
}

// movesBlocked returns the reason why no balancing moves start; empty: there is none.
func (o *owner) movesBlocked() string {
	if o.table.GetLevel() < movesLevel {
		return fmt.Sprintf("moves need feature level %[2]d, and the cluster is at level %[1]d; upgrade all nodes", o.table.GetLevel(), movesLevel)
	}
	if o.table.GetRestoring() != 0 {
		return "a backup is being restored"
	}
	if !o.majorityReports() {
		return "no majority of members is reporting to the ring owner"
	}
	for _, m := range o.table.GetMembers() {
		id := m.GetNodeId()
		if !o.reporting(id) && o.memberState(id) != messages.StandingState_STANDING_STATE_DEAD && replicasOn(o.table, id) > 0 {
			return fmt.Sprintf("%s has not reported for %v", m.GetName(), o.silentFor(id).Round(time.Second))
		}
	}
	if o.splitting() {
		return "the groups of partitions split first"
	}
	if o.cfg.Manual && o.table.GetApproved() == nil {
		return "moves wait for approval: ringmaster rebalance plan"
	}
	return ""
}

// startMoves starts the most urgent moves that fit the limits.
func (o *owner) startMoves() bool {
	if o.table.GetLevel() < movesLevel || o.table.GetRestoring() != 0 || !o.majorityReports() {
		return false
	}
	request := &messages.MoveRequest{Epoch: o.table.GetEpoch(), NextReplicaId: o.table.GetNextReplicaId()}
	masters := o.masters()
	traffic := o.traffic(masters)
	waits := o.movesBlocked()
	for _, s := range traffic.spread(o.dueSteps(), masters) {
		if !s.repair && waits != "" {
			break
		}
		a := o.table.GetAssignments()[s.group]
		if !s.reorder && (masters[s.group].ReplicaReport == nil || !traffic.admit(a, s, moveCost(masters[s.group]), o.cfg.Limits)) {
			continue // a group cannot change without a master
		}
		request.Assignments = append(request.Assignments, o.assignmentFor(a, s, request))
		if s.reorder && len(request.GetAssignments()) >= reordersMax {
			break
		}
	}
	if len(request.GetAssignments()) == 0 {
		return o.exchangeMasters(request)
	}
	return o.command(Move.Name(), request, func() {
		for _, a := range request.GetAssignments() {
			kind := MoveStarted
			if len(a.GetTarget()) == 0 {
				kind = MasterChosen
			}
			o.observe(Event{Kind: kind, Partition: a.GetPartition(), Epoch: o.table.GetEpoch(), Detail: a.GetReason()})
		}
	})
}

// reordersMax limits the preferred masters that one command changes. Each change emits an event,
// and a turn's effects are limited.
const reordersMax = 64

// dueSteps returns the steps that may be taken now. In manual mode these are repairs and the
// steps of the approved plan.
func (o *owner) dueSteps() []step {
	all := o.steps()
	if !o.cfg.Manual {
		return all
	}
	approved := map[uint64]*messages.Assignment{} // by partition
	for _, a := range o.table.GetApproved().GetAssignments() {
		approved[a.GetPartition()] = a
	}
	all = slices.DeleteFunc(all, func(s step) bool { return !s.repair })
	for _, a := range o.groups {
		plan := approved[a.GetPartition()]
		if plan == nil || len(a.GetTarget()) > 0 || a.GetSplitting() || slices.ContainsFunc(all, func(s step) bool { return s.group == group.Of(a) }) {
			continue
		}
		if s, ok := o.stepTowards(a, nodesOf(plan.GetTarget())); ok {
			all = append(all, s)
		}
	}
	return all
}

// assignmentFor returns the assignment of a step, with new IDs for new replicas.
func (o *owner) assignmentFor(a *messages.Assignment, s step, request *messages.MoveRequest) *messages.Assignment {
	next := &messages.Assignment{Partition: s.group.First(), Replicas: a.GetReplicas(), Reason: s.reason}
	var list []*messages.ReplicaAddress
	for _, node := range s.nodes {
		if id, ok := ring.ReplicaOn(o.table, s.group.First(), node); ok && !s.renew[node] {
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
func (o *owner) endPlan() bool {
	plan := o.table.GetApproved()
	if plan == nil {
		return false
	}
	for _, want := range plan.GetAssignments() {
		if want.GetPartition() >= uint64(len(o.table.GetAssignments())) {
			continue
		}
		a := o.table.GetAssignments()[want.GetPartition()]
		if len(a.GetTarget()) > 0 {
			return false
		}
		possible := true
		for _, id := range nodesOf(want.GetTarget()) {
			possible = possible && ring.MemberByID(o.table, id) != nil && !excluded(o.memberState(id))
		}
		if possible && !slices.Equal(nodesOf(a.GetReplicas()), nodesOf(want.GetTarget())) {
			return false
		}
	}
	return o.command(Approve.Name(), &messages.ApproveRequest{Epoch: o.table.GetEpoch()}, func() { o.observe(Event{Kind: PlanDone, Detail: plan.GetId()}) })
}
