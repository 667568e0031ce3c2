package consensus

import (
	"slices"

	"go.etcd.io/raft/v3"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// Flush submits the rows of the applied entries, as far as they fit into memory, unless such a write is pending.
func (mb *Member) Flush() {
	// A repair needs a write even without new entries.
	if mb.state.Writing() || !mb.repairs.allowsFlush() || mb.env.Stopped ||
		(mb.state.Applied == mb.state.Base.GetIndex() && !mb.state.ReplacementDue()) || mb.env.Fails("replica.postponeRows") {
		return
	}
	if ahead := mb.state.Prepare(); ahead != nil {
		mb.host.Disk.Add(ahead, false, &write{inbox: &mb.inbox, rows: mb.state.Base.GetIndex()})
		return
	}
	// Raft returns entries to apply only once they are stable, and reads them from this
	// log. Committed entries are not replaced, and cutLog stops at the rows.
	index := mb.state.NextIndex()
	ops := mb.state.Build(mb.raft.log.TermOf(index))
	if !mb.env.Planted("conf-not-in-batch") {
		mb.roster.withConfigurationAtIndex(mb.state.Base)
	}
	if mb.state.AtSplit() {
		created, done := mb.divide()
		ops = append(ops, created...)
		defer mb.reportResized(done)
	}
	ops = append(ops, rows.PutMessage(rows.MetaKey(mb.env.Group.First(), rows.MetaApplied), mb.state.Base))
	if mb.env.Planted("applied-before-rows") {
		mb.host.Disk.Add(ops[len(ops)-1:], true, nil)
		mb.host.Disk.Submit()
		ops = ops[:len(ops)-1]
	}
	mb.env.At("replica.flush")
	mb.host.Disk.Add(ops, false, &write{inbox: &mb.inbox, rows: index})
}

// rowsWritten cuts the log once the store has the rows up to an entry.
func (mb *Member) rowsWritten(index uint64) {
	mb.env.At("replica.rowsWritten")
	if !mb.state.Written(index) {
		return // a snapshot has replaced these rows
	}
	mb.raft.log.RowsWritten(mb.state.Base)
	if mb.raft.leading != nil {
		mb.raft.leading.master.RowsWritten(index)
	}
	mb.env.Observe(shared.EventFlush, index, "", "")
	mb.cutLog()
}

// logSharesMax limits how many partitions of a group add their Limits.LogBytesMax to its log.
const logSharesMax = 16

// historyShare of Limits.LogBytes stays on disk for each partition after the first, so that the history
// of an actor in a shared log reaches about as far back as in a log of its own.
const historyShare = 8

// cutLog removes old entries whose rows are written from memory, and from the store unless a
// lagging member, an audit or the archive needs them.
func (mb *Member) cutLog() {
	cut := mb.raft.log.Cuttable()
	if cut == 0 {
		return
	}
	ops, deleted := mb.raft.log.Cut(cut, mb.logToKeep(cut))
	mb.env.ReachedIf(deleted > 0 && mb.raft.role == raft.StateLeader && mb.memberLacks(deleted),
		"a log was cut that a slave still needed")
	mb.host.Disk.Add(ops, false, nil)
	mb.env.At("replica.logCut")
}

// trimTicks is the interval of trimLog: ten seconds by default.
const trimTicks = 200

// trimLog deletes the log that is no longer needed, because a member has caught up or a crash has
// prevented a cut. Only new entries cause cuts, so an idle group would keep it forever.
func (mb *Member) trimLog() {
	if mb.env.Stopped || mb.state.Waiting() > 0 {
		return
	}
	mb.cutLog()
	if log := mb.raft.log; len(log.Kept) > 0 {
		if ops, deleted := log.Trim(mb.logToKeep(log.Start())); deleted > 0 {
			mb.env.Reached("an idle replica deleted log that it had kept")
			mb.host.Disk.Add(ops, false, nil)
		}
	} else {
		mb.archiveUsage.Set(&mb.env.Archive, 0)
	}
}

// logToKeep returns how many bytes of the log up to an entry stay in the store.
func (mb *Member) logToKeep(cut uint64) int {
	limits := &mb.env.Cfg.Limits
	partitions := mb.state.Count()
	keep := max(partitions*limits.KeptLogBytes, (partitions-1)*limits.LogBytes/historyShare)
	if mb.memberLacks(cut) {
		keep = max(keep, min(partitions, logSharesMax)*limits.LogBytesMax)
	}
	// Any replica may be the master when a learner needs the entries after its snapshot.
	if mb.sender.needs(cut) || len(mb.roster.conf.state.GetLearners()) > 0 {
		keep = max(keep, limits.SnapshotLogBytes)
	}
	return max(keep, mb.reserveForArchive(cut))
}

// memberLacks reports whether another replica may lack an entry. A slave knows only which
// nodes are unreachable; it may be the master when they return.
func (mb *Member) memberLacks(index uint64) bool {
	if mb.raft.role != raft.StateLeader {
		return slices.ContainsFunc(mb.roster.conf.voters(), mb.roster.unreachable)
	}
	for id, p := range mb.raft.Status().Progress {
		if id != mb.env.ID && p.Match < index {
			return true
		}
	}
	return false
}
