package ringowner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// masterships asks masters to transfer their masterships to the preferred replicas, and tracks
// these transfers.
type masterships struct {
	*env
	cluster *clusterState
	// transfers holds the groups whose transfer is in progress or has failed.
	transfers map[protocol.GroupID]*masterTransfer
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

// settle ends the transfers that a node's report shows as done.
func (ms *masterships) settle(m *messages.NodeReport) {
	for _, r := range m.GetReplicas() {
		tr := ms.transfers[protocol.GroupOf(r)]
		if tr == nil || r.GetMaster() != r.GetReplicaId() || r.GetReplicaId() != tr.replica {
			continue
		}
		if tr.started != 0 {
			ms.inProgress--
			ms.observe(Event{Kind: TransferDone, Partition: r.GetPartition(), Node: tr.to})
		}
		delete(ms.transfers, protocol.GroupOf(r))
	}
}

// expire ends transfers that ran past their time limit.
func (ms *masterships) expire() {
	limits := ms.cfg.Limits
	for _, g := range slices.Sorted(maps.Keys(ms.transfers)) {
		tr := ms.transfers[g]
		if tr.started == 0 || ms.now-tr.started < int64(limits.TransferTimeout) {
			continue
		}
		ms.inProgress--
		tr.started = 0
		pause := backoff.Delay(limits.Interval, limits.BackoffMax, min(tr.failures, 16))
		tr.failures++
		tr.retryAt = ms.now + int64(pause)
		ms.observe(Event{Kind: TransferFailed, Partition: g.First(), Node: tr.to})
		ms.cfg.Logger.Warn("mastership transfer failed", "group", g.First(), "to", tr.to,
			"failures", tr.failures, "retry_in", pause)
	}
}

// balance asks masters to transfer their masterships to where the table wants them, a few at a
// time, while the members that are not away are steady. The system partition comes last, because
// the owner moves with it.
func (ms *masterships) balance(ctx actor.Context) {
	ms.expire()
	if ms.cluster.unsteady() != "" {
		return
	}
	masters := ms.cluster.masters()
	wanted := ms.wantedMasters()
	started := 0
	most := ms.cluster.limits().TransfersMax
	for i := range ms.cluster.groups {
		g := protocol.GroupOf(ms.cluster.groups[(i+1)%len(ms.cluster.groups)])
		if ms.inProgress >= most || started >= most {
			return
		}
		if ms.isDue(g, masters[g], wanted[g]) {
			ms.transfer(ctx, g, masters[g], wanted[g])
			started++
		}
	}
}

// isDue reports whether a mastership should be transferred now: the current master reports that the wanted
// replica has caught up.
func (ms *masterships) isDue(g protocol.GroupID, present master, wanted *messages.ReplicaAddress) bool {
	if len(ms.cluster.table.GetAssignments()[g].GetTarget()) > 0 {
		return false // the move transfers the mastership itself if necessary
	}
	if wanted == nil || present.ReplicaReport == nil || present.GetReplicaId() == wanted.GetReplicaId() {
		return false
	}
	if !ms.cluster.reporting(present.node) {
		return false // its last report is out of date
	}
	if tr := ms.transfers[g]; tr != nil && (tr.started != 0 || ms.now < tr.retryAt) {
		return false
	}
	return slices.Contains(present.GetCaughtUp(), wanted.GetReplicaId())
}

// transfer asks the current master of a group to transfer its mastership.
func (ms *masterships) transfer(ctx actor.Context, g protocol.GroupID, present master, wanted *messages.ReplicaAddress) {
	tr := ms.transfers[g]
	if tr == nil || tr.replica != wanted.GetReplicaId() {
		tr = &masterTransfer{to: wanted.GetNodeId(), replica: wanted.GetReplicaId()}
		ms.transfers[g] = tr
	}
	tr.started = max(ms.now, 1)
	ms.inProgress++
	ms.observe(Event{Kind: TransferAsked, Partition: g.First(), Node: tr.to, Epoch: ms.cluster.table.GetEpoch()})
	ctx.Send(actor.NewPID(present.node, NodeName), &messages.TransferMastership{
		Partition: g.First(), ToReplica: wanted.GetReplicaId(),
	})
}

// wantedMasters returns the replica of each group that should be master. Normally this is the replica that the
// table prefers. If its node is away or may not have masterships, it is the replica in the best zone, on the node with the
// fewest masterships.
func (ms *masterships) wantedMasters() map[protocol.GroupID]*messages.ReplicaAddress {
	all := make(map[protocol.GroupID]*messages.ReplicaAddress, len(ms.cluster.groups))
	masters := map[string]int{}
	available := func(id string) bool { return mayMaster(ms.cluster.memberState(id)) && !ms.cluster.away(id) }
	better := func(a, b string) bool {
		return cmp.Or(ms.cluster.rank(a)-ms.cluster.rank(b), masters[a]-masters[b]) < 0
	}
	for _, a := range ms.cluster.groups {
		g := protocol.GroupOf(a)
		if rs := a.GetReplicas(); len(rs) > 0 && available(rs[0].GetNodeId()) {
			all[g] = rs[0]
			masters[rs[0].GetNodeId()]++
		}
	}
	// Substitutes are chosen in a second pass, when the counts include all preferred masters.
	for _, a := range ms.cluster.groups {
		g := protocol.GroupOf(a)
		if all[g] != nil {
			continue
		}
		for _, r := range a.GetReplicas() {
			if available(r.GetNodeId()) && (all[g] == nil || better(r.GetNodeId(), all[g].GetNodeId())) {
				all[g] = r
			}
		}
		if all[g] != nil {
			masters[all[g].GetNodeId()]++
		}
	}
	return all
}
