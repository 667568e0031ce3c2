package ringowner

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/messages"
)

// balance tracks the mastership transfers that the table asks for.
type balance struct {
	// transfers has each group whose transfer is in progress or failed.
	transfers map[uint64]*masterTransfer
	// inProgress counts the transfers in progress.
	inProgress int
}

// masterTransfer is one group's mastership transfer.
type masterTransfer struct {
	// to is the node that should become master, and replica its replica there.
	to      string
	replica uint64
	// started is when the current master was asked; 0: no request is pending.
	started int64
	// failures counts successive failures; retryAt is when the next attempt is due.
	failures int
	retryAt  int64
}

func newBalance() balance { return balance{transfers: map[uint64]*masterTransfer{}} }

// settle ends the transfers that a node's report shows as done.
func (b *balance) settle(o *owner, m *messages.NodeReport) {
	for _, r := range m.GetReplicas() {
		tr := b.transfers[r.GetPartition()]
		if tr == nil || r.GetMaster() != r.GetReplicaId() || r.GetReplicaId() != tr.replica {
			continue
		}
		if tr.started != 0 {
			b.inProgress--
			o.observe(Event{Kind: TransferDone, Partition: r.GetPartition(), Node: tr.to})
		}
		delete(b.transfers, r.GetPartition())
	}
}

// expire ends transfers that ran past their time limit.
func (b *balance) expire(o *owner) {
	limits := o.cfg.Limits
	for group := range uint64(len(o.table.GetAssignments())) {
		tr := b.transfers[group]
		if tr == nil || tr.started == 0 || o.now-tr.started < int64(limits.TransferTimeout) {
			continue
		}
		b.inProgress--
		tr.started = 0
		pause := min(limits.Interval<<min(tr.failures, 16), limits.BackoffMax)
		tr.failures++
		tr.retryAt = o.now + int64(pause)
		o.observe(Event{Kind: TransferFailed, Partition: group, Node: tr.to})
		o.cfg.Logger.Warn("mastership transfer failed", "group", group, "to", tr.to,
			"failures", tr.failures, "retry_in", pause)
	}
}

// balanceMasters asks masters to transfer their masterships to where the table wants
// them, a few at a time, while the members that are not away are steady. The system
// partition comes last, because the owner moves with it.
func (o *owner) balanceMasters() {
	o.balance.expire(o)
	if !o.steady(o.away) {
		return
	}
	masters, wanted := o.masters(), o.wantedMasters()
	started := 0
	for i := range o.groups {
		group := o.groups[(i+1)%len(o.groups)].GetPartition()
		if o.balance.inProgress >= o.cfg.Limits.TransfersMax || started >= o.cfg.Limits.TransfersMax {
			return
		}
		if o.balance.isDue(o, group, masters[group], wanted[group]) {
			o.transfer(group, masters[group], wanted[group])
			started++
		}
	}
}

// awayAfter is how long masterships wait for a silent member before they are balanced without
// it. Most restarts take less.
const awayAfter = 10 * time.Second

// away reports whether a member has been silent for longer than a restart takes.
func (o *owner) away(id string) bool { return !o.reporting(id) && o.silentFor(id) > awayAfter }

// canReconfigure reports whether all members are steady.
func (o *owner) canReconfigure() bool { return o.steady(func(string) bool { return false }) }

// steady reports whether every member that is not ignored reports, has the newest table and is
// not shutting down, and no replica failed. Dead members and silent ones without replicas do
// not matter, nor do members that are drained or leaving.
func (o *owner) steady(ignored func(id string) bool) bool {
	for _, m := range o.table.GetMembers() {
		state := o.memberState(m.GetNodeId())
		if ignored(m.GetNodeId()) || state == messages.StandingState_STANDING_STATE_DEAD || !o.reporting(m.GetNodeId()) && replicasOn(o.table, m.GetNodeId()) == 0 {
			continue
		}
		r := o.reports[m.GetNodeId()]
		if r == nil || o.now-r.at > int64(o.cfg.Limits.ReportAge) || r.GetEpoch() != o.table.GetEpoch() {
			return false
		}
		if r.GetDraining() && mayMaster(state) {
			return false
		}
		for _, replica := range r.GetReplicas() {
			if replica.GetFailure() != "" {
				return false
			}
		}
	}
	return true
}

// master is a replica that reports to be the master.
type master struct {
	node string
	*messages.ReplicaReport
}

// masters returns each group's master by the reports. If several replicas claim it,
// the newest term wins.
func (o *owner) masters() map[uint64]master {
	found := map[uint64]master{}
	for _, m := range o.table.GetMembers() {
		report := o.reports[m.GetNodeId()]
		if report == nil {
			continue
		}
		for _, r := range report.GetReplicas() {
			claims := r.GetMaster() != 0 && r.GetMaster() == r.GetReplicaId()
			if claims && r.GetTerm() >= found[r.GetPartition()].GetTerm() {
				found[r.GetPartition()] = master{m.GetNodeId(), r}
			}
		}
	}
	return found
}

// isDue reports whether a mastership should be transferred now: the current master
// reports that the wanted one has caught up.
func (b *balance) isDue(o *owner, group uint64, present master, wanted *messages.ReplicaAddress) bool {
	if len(o.table.GetAssignments()[group].GetTarget()) > 0 {
		return false // the move transfers the mastership itself if necessary
	}
	if wanted == nil || present.ReplicaReport == nil || present.GetReplicaId() == wanted.GetReplicaId() {
		return false
	}
	if !o.reporting(present.node) {
		return false // its last report is out of date
	}
	if tr := b.transfers[group]; tr != nil && (tr.started != 0 || o.now < tr.retryAt) {
		return false
	}
	for _, id := range present.GetCaughtUp() {
		if id == wanted.GetReplicaId() {
			return true
		}
	}
	return false
}

// transfer asks the current master of a group to transfer its mastership.
func (o *owner) transfer(group uint64, present master, wanted *messages.ReplicaAddress) {
	tr := o.balance.transfers[group]
	if tr == nil || tr.replica != wanted.GetReplicaId() {
		tr = &masterTransfer{to: wanted.GetNodeId(), replica: wanted.GetReplicaId()}
		o.balance.transfers[group] = tr
	}
	tr.started = max(o.now, 1)
	o.balance.inProgress++
	o.observe(Event{Kind: TransferAsked, Partition: group, Node: tr.to, Epoch: o.table.GetEpoch()})
	o.ctx.Send(actor.NewPID(present.node, NodeName), &messages.TransferMastership{
		Partition: group, ToReplica: wanted.GetReplicaId(),
	})
}

// mayMaster reports whether a member in this state may have masterships.
func mayMaster(state messages.StandingState) bool {
	return state == messages.StandingState_STANDING_STATE_UNSPECIFIED || state == messages.StandingState_STANDING_STATE_QUARANTINED
}

// excluded reports whether a member must not have replicas: it is dead or leaves for good.
func excluded(state messages.StandingState) bool {
	return state == messages.StandingState_STANDING_STATE_DEAD || state == messages.StandingState_STANDING_STATE_LEAVING
}

// wantedMasters returns the replica of each group that should be master. This is the one that the
// table prefers. If its node is away or may not have masterships, it is the replica on the node
// with the fewest.
func (o *owner) wantedMasters() []*messages.ReplicaAddress {
	all := make([]*messages.ReplicaAddress, len(o.table.GetAssignments()))
	masters := map[string]int{}
	available := func(id string) bool { return mayMaster(o.memberState(id)) && !o.away(id) }
	for _, a := range o.groups {
		i := a.GetPartition()
		if rs := a.GetReplicas(); len(rs) > 0 && available(rs[0].GetNodeId()) {
			all[i] = rs[0]
			masters[rs[0].GetNodeId()]++
		}
	}
	for _, a := range o.groups {
		i := a.GetPartition()
		if all[i] != nil {
			continue
		}
		for _, r := range a.GetReplicas() {
			if available(r.GetNodeId()) && (all[i] == nil || masters[r.GetNodeId()] < masters[all[i].GetNodeId()]) {
				all[i] = r
			}
		}
		if all[i] != nil {
			masters[all[i].GetNodeId()]++
		}
	}
	return all
}
