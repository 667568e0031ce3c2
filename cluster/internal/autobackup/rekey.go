package autobackup

import (
	"context"

	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/messages"
)

// A chain continues when its recipients change, because a new chain would leave a gap that no repair can span. A base
// backup follows once it needs no segment for the old keys, so the new keys alone recover all later times.

func changesOnlyKeys(s *messages.ArchiveState, schedule *backups.Schedule) bool {
	return schedule.LogEvery() > 0 && s.GetLocation() == schedule.Location && !writesFor(s, schedule) &&
		len(s.GetRecipients()) > 0 && len(schedule.Recipients) > 0
}

func (a *archiver) rekey(ctx context.Context, recipients []string) error {
	_, err := a.update(ctx, func(s *messages.ArchiveState) {
		s.Recipients = recipients
		s.Rekeyed = max(s.GetRekeyed(), archive.NewestSegment(s.GetProgress()))
	})
	return err
}
