package consensus

import (
	"math"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// pendingPurge is an erasure whose purge waits for the archive. Later erasures wait for the next purge: under a steady
// stream of them, the archive would never have the newest one.
type pendingPurge struct {
	// index is the entry of the erasure, and newest its messages.Erasures.newest.
	index  uint64
	newest int64
	wait   archiveWait
}

// PurgeLog deletes the entries that may have data of a partition's erased actors. That includes the entries from
// before a split that moved the partition to another group. It returns the messages.Erasures.newest up to which the
// replica is rid of that data: math.MaxInt64 for all, or 0 if the caller must ask again later.
func (mb *Member) PurgeLog(partition uint64) (purged int64) {
	pending := mb.purges[partition]
	pt := mb.state.PartitionAt(partition)
	if pending == nil || (pt == nil && pending.newest != math.MaxInt64) {
		pending = &pendingPurge{index: rows.SplitOf(mb.state.Base, partition).GetIndex(), newest: math.MaxInt64}
		if pt != nil {
			pending.index = pt.Base.GetErasures().GetIndex()
			pending.newest = pt.Base.GetErasures().GetNewest()
		}
	}
	index := pending.index
	if mb.state.Splitting() || index > mb.state.Stored || (pt != nil && mb.receiver.incoming != nil) {
		return 0
	}
	if index != 0 && mb.raft.log.Has(index) {
		if pending.wait.continues(&mb.roster, index) {
			mb.purges[partition] = pending
			return 0
		}
		if !mb.purge(index) {
			return 0
		}
	}
	delete(mb.purges, partition)
	if pt == nil || pending.newest == pt.Base.GetErasures().GetNewest() {
		return math.MaxInt64
	}
	return pending.newest
}

// purge deletes the entries up to an index, unless a slave needs them.
func (mb *Member) purge(index uint64) bool {
	if _, needed := mb.roster.archived(); !needed {
		index = max(index, mb.raft.log.Start()) // nothing needs the other entries that were cut from memory
	}
	if mb.sparesSlaves(index) {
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
