package consensus

import "github.com/ringmaster/ringmaster/actors/replica/rows"

// PurgeLog deletes the entries that may have data of a partition's erased actors, and reports whether
// the replica is rid of that data. That includes the entries from before a split that moved the
// partition to another group. If it returns false, the caller asks again later.
func (mb *Member) PurgeLog(partition uint64) bool {
	index := rows.SplitOf(mb.state.Base, partition).GetIndex()
	pt := mb.state.PartitionAt(partition)
	if pt != nil {
		index = pt.Base.GetErasures().GetIndex()
	}
	if mb.state.Splitting() || index > mb.state.Stored || pt != nil && mb.receiver.incoming != nil {
		return false
	}
	if index == 0 || !mb.raft.log.Has(index) {
		return true
	}
	if mb.sparesSlaves(max(index, mb.raft.log.Start())) {
		return false
	}
	mb.env.Reached("a log was cut after an erasure")
	mb.host.Disk.Add(mb.raft.log.Purge(index), false, nil)
	return true
}

// sparesSlaves reports whether a master keeps an entry for now, because a slave would otherwise need a
// snapshot. The master waits for snapshots in progress, and for other slaves as long as a restart takes.
func (mb *Member) sparesSlaves(index uint64) bool {
	l := mb.raft.leading
	if l == nil {
		return false
	}
	if !mb.memberLacks(index) {
		l.spareUntil = 0
		return false
	}
	if l.spareUntil == 0 {
		l.spareUntil = mb.env.Tick + mb.env.Cfg.Limits.SnapshotAwayTicks
	}
	return mb.env.Tick < l.spareUntil || mb.sender.needs(index)
}
