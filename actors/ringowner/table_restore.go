package ringowner

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Restore starts, completes or aborts the restore of a backup. Until it is completed, the
// partitions serve no client. Each request can be repeated.
var Restore = actors.NewCommand[*messages.RestoreRequest, *messages.RingChange](ring.SystemKind, "Restore")

// RejectRestored means that the cluster already contains a backup, or a part of another one.
const RejectRestored = "restored"

// RejectLevel means that the request would write data that older programs cannot read, and
// members can still be downgraded.
const RejectLevel = "level"

func restore(tx *actors.Tx[*messages.Table], m *messages.RestoreRequest) (*messages.RingChange, error) {
	table := tx.State
	if err := checkCanPause(table); err != nil && m.GetPaused() {
		return nil, err
	}
	same := table.GetRestoredBackup() == m.GetBackup()
	switch {
	case m.GetBackup() == "":
		return nil, actors.Reject(RejectInvalid, "a restore needs the ID of a backup")
	case m.GetAbort():
		return abortRestore(tx, m)
	case table.GetRestoreAborted():
		return nil, actors.Reject(RejectRestored,
			"the restore of backup %s is being aborted; run 'ringmaster restore --abort' to complete the abort", table.GetRestoredBackup())
	case !m.GetDone() && table.GetRestoredBackup() == "":
		table.Restoring = tx.Now().UnixNano()
		table.RestoredBackup = m.GetBackup()
		table.Archive = 0
		pauseForRestore(tx, m)
		return advance(table), nil
	case !m.GetDone() && same && table.GetRestoring() != 0:
		// A repetition can add the pause, but never ends it.
		if pauseForRestore(tx, m) {
			advance(table)
		}
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	case m.GetDone() && same && table.GetRestoring() == 0:
		// A repetition succeeds, because the first reply may have been lost.
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	case m.GetDone() && same:
		table.Restoring = 0
		return advance(table), nil
	case m.GetDone():
		return nil, actors.Reject(RejectInvalid, "no restore of backup %s has started in this cluster", m.GetBackup())
	case table.GetRestoring() != 0:
		return nil, actors.Reject(RejectRestored, "another backup, %s, is being restored; "+
			"run its restore again to complete it, or abort it with 'ringmaster restore --abort'", table.GetRestoredBackup())
	}
	return nil, actors.Reject(RejectRestored, "backup %s was already restored into this cluster; restore into a new cluster",
		table.GetRestoredBackup())
}

// abortRestore aborts a restore, in two steps if partitions already contain data of the backup. The first step
// makes it impossible to complete the restore. No client is served before the second step, so the data that
// the partitions delete was never visible.
func abortRestore(tx *actors.Tx[*messages.Table], m *messages.RestoreRequest) (*messages.RingChange, error) {
	table := tx.State
	inProgress := table.GetRestoring() != 0 && table.GetRestoredBackup() == m.GetBackup()
	switch {
	case !inProgress && table.GetRestoredBackup() == "":
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil // already aborted
	case !inProgress:
		return nil, actors.Reject(RejectRestored, "backup %s is not being restored", m.GetBackup())
	case m.GetDone():
		table.Restoring, table.RestoredBackup, table.RestoreAborted = 0, "", false
		if table.GetPausedWork().GetByRestore() {
			setPaused(tx, protocol.PauseClasses(), false)
		}
		return advance(table), nil
	case table.GetRestoreAborted():
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	case !feature.AbortedRestores.InUse(table): // older programs cannot delete the data
		return nil, actors.Reject(RejectLevel,
			"partitions contain a part of backup %s and cannot delete it before the upgrade of the cluster is finalized: "+
				"run 'ringmaster upgrade finalize' and abort again, or run the restore again to complete it", m.GetBackup())
	}
	table.RestoreAborted = true
	return advance(table), nil
}
