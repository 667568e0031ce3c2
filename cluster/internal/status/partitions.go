package status

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// partitions returns what the node knows about each partition, in the order of their IDs.
func (r *Reader) partitions(s *node.Status, table *messages.Table) []apitypes.PartitionStatus {
	masters := r.cfg.Engine.Route().GetMasters()
	reports := map[uint64]*messages.ReplicaReport{}
	for _, report := range s.Replicas {
		reports[report.GetPartition()] = report
	}
	list := make([]apitypes.PartitionStatus, 0, len(masters))
	for i, master := range masters {
		id := uint64(i)
		p := apitypes.PartitionStatus{
			ID: id, Group: ring.GroupOf(table, id), Role: apitypes.RoleNone, Master: ring.NameOf(table, master), MasterID: master,
		}
		if i < len(s.Terms) {
			p.Term = s.Terms[i]
		}
		p.Replicas = apitypes.NamesOf(table, ring.ReplicasOf(table, id))
		if a := ring.AssignmentOf(table, id); len(a.GetTarget()) > 0 {
			p.Target = apitypes.NamesOf(table, a.GetTarget())
			p.MoveReason = a.GetReason()
			p.MoveSince = protocol.TimeOf(a.GetSince())
		}
		if report := reports[id]; report != nil {
			r.addReport(&p, report, table)
		}
		list = append(list, p)
	}
	return list
}

// addReport adds what the replica on this node reports.
func (r *Reader) addReport(p *apitypes.PartitionStatus, report *messages.ReplicaReport, table *messages.Table) {
	p.Role = report.GetRole()
	p.Term = max(p.Term, report.GetTerm())
	p.Failure = report.GetFailure()
	p.Commit = report.GetCommit()
	p.Applied = report.GetApplied()
	p.Outdated = report.GetOutdated()
	p.LiveActors = report.GetLiveActors()
	p.SendsWaiting = report.GetSendsWaiting()
	p.WorksOpen = report.GetWorksOpen()
	p.Troubled = r.failing(report.GetTroubled())
	p.Bytes = report.GetBytes()
	if p.Failure != "" {
		p.Role = apitypes.RoleStopped
	}
	if p.Role != apitypes.RoleMaster {
		return
	}
	p.Recovered = report.GetRecovered()
	p.Blocked = report.GetBlocked()
	p.CallsPerSec = r.cfg.Stats.rate(p.ID, report.GetTerm())
	p.Turns = report.GetTurns()
	p.Reads = report.GetReads()
	nodes := map[uint64]string{}
	a := ring.AssignmentOf(table, p.ID)
	for _, address := range slices.Concat(a.GetReplicas(), a.GetTarget()) {
		nodes[address.GetReplicaId()] = ring.NameOf(table, address.GetNodeId())
	}
	names := func(ids []uint64) (out []string) {
		for _, id := range ids {
			name := nodes[id]
			if name == "" {
				name = fmt.Sprintf("replica %d", id) // left from an earlier move, about to be removed
			}
			out = append(out, name)
		}
		return out
	}
	p.Voters = names(report.GetVoters())
	p.Outgoing = names(report.GetOutgoing())
	p.Learners = names(report.GetLearners())
	p.Copying = apitypes.CopyingOf(report.GetCopies(), nodes)
}

func (r *Reader) failing(list []*messages.TroubledActor) []apitypes.FailingActor {
	var out []apitypes.FailingActor
	for _, t := range list {
		out = append(out, apitypes.FailingActor{
			Actor: t.GetKind() + "/" + t.GetKey(), Panics: t.GetPanics(), Overstays: t.GetOverstays(), Quarantined: t.GetQuarantined(),
			Reason: t.GetReason(), AgoMillis: t.GetAgoMs(), RestsMillis: t.GetRestsMs(),
			Stack: r.cfg.Stats.stackOf(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}),
		})
	}
	return out
}

// lockedActors returns the actors that the masters on this node report as locked, or nil.
func lockedActors(s *node.Status) *apitypes.LockedActors {
	all := &apitypes.LockedActors{}
	for _, report := range s.Replicas {
		all.Count += report.GetBacklog().GetLockedActors()
		for _, l := range report.GetBacklog().GetLocked() {
			all.Oldest = append(all.Oldest, apitypes.LockedActorOf(l))
		}
	}
	if all.Count == 0 {
		return nil
	}
	return all
}

func contendedActors(s *node.Status) (list []apitypes.ContendedActor) {
	for _, report := range s.Replicas {
		for _, c := range report.GetContended() {
			list = append(list, apitypes.ContendedActor{
				Actor: apitypes.ActorText(c.GetActor()), Waits: c.GetWaits(), WaitedMillis: uint64(c.GetWaited() / 1e6),
				Conflicts: c.GetConflicts(),
			})
		}
	}
	return list
}

// transactionCounts returns the node's counts, which each running replica reports, or nil.
func transactionCounts(s *node.Status) *apitypes.TransactionCounts {
	for _, report := range s.Replicas {
		if c := report.GetTransactions(); c != nil {
			return &apitypes.TransactionCounts{
				Committed: c.GetCommitted(), Local: c.GetLocal(), Rejected: c.GetRejected(), Failed: c.GetFailed(),
				Overloaded: c.GetOverloaded(), Waits: c.GetWaits(), WaitedMillis: uint64(c.GetWaited() / 1e6), Conflicts: c.GetConflicts(),
			}
		}
	}
	return nil
}
