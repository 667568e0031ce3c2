package ringowner

import (
	"maps"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/messages"
)

// balance tracks the mastership transfers that the table asks for.
type balance struct {
	// transfers has each group whose transfer is in progress or failed.
	transfers map[group.ID]*masterTransfer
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

func newBalance() balance { return balance{transfers: map[group.ID]*masterTransfer{}} }

// settle ends the transfers that a node's report shows as done.
func (b *balance) settle(o *owner, m *messages.NodeReport) {
	for _, r := range m.GetReplicas() {
		tr := b.transfers[group.Of(r)]
		if tr == nil || r.GetMaster() != r.GetReplicaId() || r.GetReplicaId() != tr.replica {
			continue
		}
		if tr.started != 0 {
			b.inProgress--
			o.observe(Event{Kind: TransferDone, Partition: r.GetPartition(), Node: tr.to})
		}
		delete(b.transfers, group.Of(r))
	}
}

// expire ends transfers that ran past their time limit.
func (b *balance) expire(o *owner) {
	limits := o.cfg.Limits
	for _, g := range slices.Sorted(maps.Keys(b.transfers)) {
		tr := b.transfers[g]
		if tr.started == 0 || o.now-tr.started < int64(limits.TransferTimeout) {
			continue
		}
		b.inProgress--
		tr.started = 0
		pause := min(limits.Interval<<min(tr.failures, 16), limits.BackoffMax)
		tr.failures++
		tr.retryAt = o.now + int64(pause)
		o.observe(Event{Kind: TransferFailed, Partition: g.First(), Node: tr.to})
		o.cfg.Logger.Warn("mastership transfer failed", "group", g.First(), "to", tr.to,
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
		g := group.Of(o.groups[(i+1)%len(o.groups)])
		if o.balance.inProgress >= o.cfg.Limits.TransfersMax || started >= o.cfg.Limits.TransfersMax {
			return
		}
		if o.balance.isDue(o, g, masters[g], wanted[g]) {
			o.transfer(g, masters[g], wanted[g])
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
func (o *owner) masters() map[group.ID]master {
	found := map[group.ID]master{}
	for _, m := range o.table.GetMembers() {
		report := o.reports[m.GetNodeId()]
		if report == nil {
			continue
		}
		for _, r := range report.GetReplicas() {
			claims := r.GetMaster() != 0 && r.GetMaster() == r.GetReplicaId()
			if claims && r.GetTerm() >= found[group.Of(r)].GetTerm() {
				found[group.Of(r)] = master{m.GetNodeId(), r}
			}
		}
	}
	return found
}

// isDue reports whether a mastership should be transferred now: the current master
// reports that the wanted one has caught up.
func (b *balance) isDue(o *owner, g group.ID, present master, wanted *messages.ReplicaAddress) bool {
	if len(o.table.GetAssignments()[g].GetTarget()) > 0 {
		return false // the move transfers the mastership itself if necessary
	}
	if wanted == nil || present.ReplicaReport == nil || present.GetReplicaId() == wanted.GetReplicaId() {
		return false
	}
	if !o.reporting(present.node) {
		return false // its last report is out of date
	}
	if tr := b.transfers[g]; tr != nil && (tr.started != 0 || o.now < tr.retryAt) {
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
func (o *owner) transfer(g group.ID, present master, wanted *messages.ReplicaAddress) {
	tr := o.balance.transfers[g]
	if tr == nil || tr.replica != wanted.GetReplicaId() {
		tr = &masterTransfer{to: wanted.GetNodeId(), replica: wanted.GetReplicaId()}
		o.balance.transfers[g] = tr
	}
	tr.started = max(o.now, 1)
	o.balance.inProgress++
	o.observe(Event{Kind: TransferAsked, Partition: g.First(), Node: tr.to, Epoch: o.table.GetEpoch()})
	o.ctx.Send(actor.NewPID(present.node, NodeName), &messages.TransferMastership{
		Partition: g.First(), ToReplica: wanted.GetReplicaId(),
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
func (o *owner) wantedMasters() map[group.ID]*messages.ReplicaAddress {
	all := make(map[group.ID]*messages.ReplicaAddress, len(o.groups))
	masters := map[string]int{}
	available := func(id string) bool { return mayMaster(o.memberState(id)) && !o.away(id) }
	for _, a := range o.groups {
		g := group.Of(a)
		if rs := a.GetReplicas(); len(rs) > 0 && available(rs[0].GetNodeId()) {
			all[g] = rs[0]
			masters[rs[0].GetNodeId()]++
		}
	}
	for _, a := range o.groups {
		g := group.Of(a)
		if all[g] != nil {
			continue
		}
		for _, r := range a.GetReplicas() {
			if available(r.GetNodeId()) && (all[g] == nil || masters[r.GetNodeId()] < masters[all[g].GetNodeId()]) {
				all[g] = r
			}
		}
		if all[g] != nil {
			masters[all[g].GetNodeId()]++
		}
	}
	return all
}
