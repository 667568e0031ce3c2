package consensus

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// While the ring's table names a chain of the archive, the node reads committed entries from the store and uploads them.
// Any replica may be the one that has to supply them, so each keeps what is not archived yet. Writes never wait for the
// archive. Past Limits.ArchiveLogBytes or Limits.ArchiveWaitTicks, the entries are deleted, and the archive has a gap.

// archived returns the newest entry that the archive has, or false if it needs none of this group.
func (ro *roster) archived() (index uint64, needed bool) {
	epoch := ro.env.Table().GetArchive()
	if epoch == 0 || ro.env.Cfg.Archived == nil || ro.env.Group.First() == ring.SystemPartition {
		return 0, false
	}
	return ro.env.Cfg.Archived(epoch, ro.env.Group.First()), true
}

// archiveWait limits how long a deletion waits for the archive.
type archiveWait struct {
	// until is the tick at which the wait ends; 0 before it has begun.
	until uint64
}

// continues reports whether the deletion of the entries up to an index must still wait.
func (w *archiveWait) continues(ro *roster, index uint64) bool {
	if archived, needed := ro.archived(); !needed || archived >= index {
		return false
	}
	if w.until == 0 {
		w.until = ro.env.Tick + ro.env.Cfg.Limits.ArchiveWaitTicks
	}
	return ro.env.Tick < w.until
}

// reserveForArchive returns how many bytes of the log up to an entry stay in the store for the archive. A group gets an
// equal share of the node's limit, or what the others leave: with its share alone, one busy group among many would
// cause gaps while the store works.
func (mb *Member) reserveForArchive(cut uint64) int {
	mb.archiveUsage.Set(&mb.env.Archive, 0)
	archived, needed := mb.roster.archived()
	if !needed || archived >= cut || mb.env.Planted("archive-log-cut") {
		return 0
	}
	limits := &mb.env.Cfg.Limits
	limit := max(limits.ArchiveLogBytes/max(mb.env.Groups.Load(), 1), limits.ArchiveLogBytes-mb.env.Archive.Load())
	if low := mb.env.Cfg.DiskLow; low != nil && low() {
		limit = min(limit, limits.LogBytesMax)
	}
	keep := min(limit, mb.raft.log.BytesAfter(archived))
	mb.archiveUsage.Set(&mb.env.Archive, keep)
	return keep
}

// CommittedLog reports the applied entries, which the store has unless they were deleted. It returns nil while the
// report would mislead: a split is not written yet, or a recovery has reused indexes and the table does not know it.
func (mb *Member) CommittedLog(confirmed int64) *messages.CommittedLog {
	table := mb.env.Table()
	limits := &mb.env.Cfg.Limits
	if mb.state.Splitting() || mb.state.Base.GetTableEpoch() > table.GetEpoch() {
		return nil
	}
	splits := slices.Clone(mb.state.Base.GetSplits())
	if mb.env.Planted("archive-split-ignored") {
		splits = nil
	}
	return &messages.CommittedLog{
		Group: mb.env.Group.First(), Count: uint32(mb.state.Count()), Applied: mb.state.Applied, Confirmed: confirmed,
		Splits: splits, Epoch: table.GetArchive(),
		LogTime: mb.state.End().GetTime(), Eras: mb.state.Eras, StoresLogTime: mb.env.Writes(feature.Histories),
		Limits: &messages.ArchiveLimits{
			EventsKept: uint64(limits.EventsKept), EventTtl: limits.EventTTL, SessionTtl: limits.SessionTTL,
			StoredReplyBytes: uint64(limits.StoredReplyBytes),
		},
	}
}
