package archive

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/messages"
)

// Diverged reports whether a chain has entries of a history that a log has left. Nothing may continue such a chain.
//
// If all disks went back, the shared progress did too, and only the store has the evidence. So a node also passes
// [Summary.Progress], which it reads before its first upload.
func (w *Writer) Diverged(p *messages.ArchiveProgress, logs []*messages.CommittedLog) bool {
	if fault.Planted(w.Faults, "archive-rollback-unnoticed") {
		return false
	}
	return slices.ContainsFunc(ofChain(p, logs), func(l *messages.CommittedLog) bool {
		position := positionOf(p, l.GetGroup())
		archived := &messages.LogMark{Index: position.GetIndex(), Time: position.GetLogTime()}
		end := &messages.LogMark{Index: l.GetApplied(), Time: l.GetLogTime()}
		return l.GetConfirmed() != 0 && history.Left(archived, end, l.GetEras())
	})
}

// AheadOf reports whether the shared progress has gone back: a stored segment continues a later one. That reveals a
// copy of the cluster even if no log has changed since. The progress must be newer than the summary.
func (s *Summary) AheadOf(p *messages.ArchiveProgress) bool { return s.recorded > NewestSegment(p) }
