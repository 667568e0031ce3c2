package apply

import (
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/messages"
)

// noteEra records an entry if it is the first of its mastership; see package history.
func (s *State) noteEra(e *Entry) {
	if n := len(s.Eras); n > 0 && s.Eras[n-1].GetTerm() >= e.term {
		return
	}
	if term, time, err := rows.EffectsTime(e.data); err == nil && term == e.term {
		s.Eras = history.WithEra(s.Eras, &messages.LogMark{Index: e.Index, Time: time, Term: term})
	}
}

// End marks the applied entry.
func (s *State) End() *messages.LogMark {
	return &messages.LogMark{Index: s.Applied, Time: max(s.Base.GetTime(), s.newestTime())}
}

// HasLeft reports whether a mark is from a history that the log has left, or from another cluster's log. Only a
// master can tell, because it has applied every entry that a mark can come from.
func (s *State) HasLeft(mark *messages.LogMark) bool { return history.Left(mark, s.End(), s.Eras) }
