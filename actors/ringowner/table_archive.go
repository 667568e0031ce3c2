package ringowner

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// SetArchive starts or ends a chain of the log's archive. It can be repeated. A restore and a recovery end the
// chain too, because later entries do not continue its history.
var SetArchive = actors.NewCommand[*messages.ArchiveRequest, *messages.RingChange](ring.SystemKind, "SetArchive")

func setArchive(tx *actors.Tx[*messages.Table], m *messages.ArchiveRequest) (*messages.RingChange, error) {
	table := tx.State
	switch {
	case m.GetOn() == (table.GetArchive() != 0):
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	case !m.GetOn():
		table.Archive = 0
		return advance(table), nil
	case !feature.Archive.InUse(table):
		return nil, actors.Reject(RejectLevel, "the archive needs feature level %d", feature.Archive.Level())
	case table.GetRestoring() != 0:
		return nil, actors.Reject(RejectRestored, "the archive starts when the restore has ended")
	}
	change := advance(table)
	table.Archive = table.GetEpoch()
	return change, nil
}
