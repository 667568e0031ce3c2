package consensus

import (
	"slices"

	"go.etcd.io/raft/v3/tracker"

	"github.com/ringmaster/ringmaster/messages"
)

// Report returns the replica's own view. With figures it has the size of each partition.
func (mb *Member) Report(figures bool) *messages.ReplicaReport {
	count := mb.state.Count()
	rep := &messages.ReplicaReport{
		Partition: mb.env.Group.First(), Others: uint32(count - 1), ReplicaId: mb.env.ID, Term: mb.env.Term,
		Applied: mb.state.Applied, Master: mb.raft.lead, Role: mb.raft.roleName(),
		Commit: mb.raft.BasicStatus().GetCommit(), Bytes: mb.size(),
	}
	if figures && count > 1 {
		for _, pt := range mb.state.Partitions() {
			rep.Figures = append(rep.Figures, &messages.PartitionFigures{Bytes: pt.Bytes + uint64(mb.raft.log.Bytes/count)})
		}
	}
	if mb.raft.leading != nil {
		rep.Established = mb.raft.appliedTerm == mb.env.Term && mb.roster.placement.assignment.GetSplitting()
		mb.reportMembers(rep)
	}
	return rep
}

// Planned is the number of the group's partitions in the newest table; 0 without one.
func (mb *Member) Planned() int { return mb.roster.placement.partitions }

// Log returns the member's log, for reading.
func (mb *Member) Log() *Log { return mb.raft.log }

// size estimates the bytes that the replica takes in the store.
func (mb *Member) size() uint64 {
	return mb.state.Size(mb.host.Disk.Background) + uint64(mb.raft.log.Bytes)
}

// reportMembers adds what a master knows about its group to a report.
func (mb *Member) reportMembers(rep *messages.ReplicaReport) {
	sorted := func(ids []uint64) []uint64 { return slices.Sorted(slices.Values(ids)) }
	cs := mb.roster.conf.state
	rep.Voters = sorted(cs.GetVoters())
	rep.Outgoing = sorted(cs.GetVotersOutgoing())
	rep.Learners = sorted(cs.GetLearners())
	rep.TableEpoch = mb.roster.placement.epoch
	rep.Recovered = mb.roster.conf.epoch > mb.roster.placement.epoch && len(mb.roster.conf.voters()) == 1
	progress := mb.raft.Status().Progress
	for _, id := range mb.roster.conf.voters() {
		p := progress[id]
		if id == mb.env.ID || (mb.roster.active(id) && p.Match+mb.env.LagAllowed() >= mb.raft.log.Last) {
			rep.CaughtUp = append(rep.CaughtUp, id)
		}
		if id == mb.env.ID || (mb.roster.active(id) && p.Match > 0 && p.Match+mb.env.LagAllowed() >= mb.expectedIndex()) {
			rep.Current = append(rep.Current, id)
		}
	}
	for _, id := range rep.GetLearners() {
		p := progress[id]
		rep.Copies = append(rep.Copies, mb.learnerProgress(id, &p))
	}
}

// following delays the commit index against which the slaves are measured. due is the delayed index. next was
// the commit index at the tick at, and replaces due an election timeout later.
type following struct {
	at, due, next uint64
}

// expectedIndex is the index that every voter should have by now: what was committed at least an
// election timeout ago. Right after the election it is the whole log.
func (mb *Member) expectedIndex() uint64 {
	f := &mb.raft.leading.following
	if f.at == 0 {
		*f = following{at: mb.env.Tick, due: mb.raft.log.Last, next: mb.raft.log.Last}
	}
	if mb.env.Tick-f.at >= uint64(mb.env.Cfg.Limits.ElectionTicks) {
		*f = following{at: mb.env.Tick, due: f.next, next: mb.raft.BasicStatus().GetCommit()}
	}
	return f.due
}

// learnerProgress reports the progress of a new replica.
func (mb *Member) learnerProgress(id uint64, p *tracker.Progress) *messages.CopyProgress {
	c := &messages.CopyProgress{ReplicaId: id, Match: p.Match, Last: mb.raft.log.Last}
	o := mb.sender.outgoing[id]
	switch {
	case o != nil:
		c.SnapshotTotal = max(o.bytes, mb.size())
		c.Step, c.SnapshotSent = "receiving a snapshot", o.bytes
		if o.away {
			c.Step = "waiting for its node to resume a snapshot"
		}
	case !mb.roster.active(id):
		c.Step = "waiting for its node"
	case p.State == tracker.StateReplicate:
		c.Step = "catching up"
	default:
		c.Step = "waiting for a snapshot"
	}
	if mb.raft.leading.progress.steady[id] >= caughtUpTicks {
		c.Step = "caught up"
	}
	return c
}

// RecoveryReport returns what a recovery needs to know about the replica.
func (mb *Member) RecoveryReport() *messages.CopyReport {
	conf, log, base := &mb.roster.conf, mb.raft.log, mb.state.Base
	c := &messages.CopyReport{
		Partition: mb.env.Group.First(), Others: uint32(len(base.GetOthers())), ReplicaId: mb.env.ID,
		NodeId: mb.env.Cfg.NodeID, Role: mb.raft.roleName(), Term: mb.env.Term, Master: mb.raft.lead,
		Commit: mb.raft.BasicStatus().GetCommit(), Applied: mb.state.Applied, LastIndex: log.Last,
		LastTerm: log.TermOf(log.Last), LastTime: max(base.GetTime(), log.NewestTime()),
		Learners: conf.state.GetLearners(), TableEpoch: conf.epoch,
	}
	for _, id := range conf.state.GetVoters() {
		c.Voters = append(c.Voters, &messages.ReplicaAddress{ReplicaId: id, NodeId: mb.NodeOf(id)})
	}
	for _, id := range conf.state.GetVotersOutgoing() {
		c.Outgoing = append(c.Outgoing, &messages.ReplicaAddress{ReplicaId: id, NodeId: mb.NodeOf(id)})
	}
	return c
}
