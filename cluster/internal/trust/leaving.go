package trust

import (
	"os"

	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// updateMarker keeps the marker of the access file true; see [protocol.LeavingSuffix]. It marks the file before the removal,
// because an edit takes seconds to spread.
func (s *Share) updateMarker() {
	marker := s.tls.AccessFile + protocol.LeavingSuffix
	leaving := s.nodes.Leaving()
	switch {
	case !leaving:
		_ = os.Remove(marker) // usually there is none
	case !s.marked: // a member on this machine may use the same file, and its deletion of the marker must last
		if err := files.Replace(marker, nil, 0o644); err != nil {
			s.logger.Warn("this node is leaving, so edits of its access file may not reach the cluster", "error", err)
		}
	}
	s.marked = leaving
}
