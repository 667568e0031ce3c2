package pointintime

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/messages"
)

// The times of entries and of segments never go back. After a clock that was ahead is corrected, both stay ahead for a
// while. Only the time up to which a range is complete follows the clock, so it dates the range's entries.

// aheadMin is the lead over a clock from which a time in the archive is not the time of that clock.
const aheadMin = int64(time.Second)

// correction is a moment at which a clock that was ahead was set back.
type correction struct {
	// segment is the time of the first segment after it, and clock when that was really written.
	segment, clock int64
}

// findCorrections looks for clocks that went back, in the segments from a time on.
func (l *logs) findCorrections(ctx context.Context, start time.Time) error {
	// pauses are the periods without segments that are longer than all later ones.
	var pauses []archive.Period
	var previous time.Time
	stalled := false
	for o, err := range l.reader.Segments(ctx, start) {
		if err != nil {
			return err
		}
		pause := archive.Period{From: cmp.Or(previous, o.Time), To: o.Time}
		wasStalled := stalled
		stalled = length(pause) == 1 // see archive.Writer.Build
		previous = o.Time
		pauses = append(slices.DeleteFunc(pauses, func(p archive.Period) bool { return length(p) <= length(pause) }), pause)
		if !stalled || wasStalled {
			continue
		}
		h, err := l.reader.Header(ctx, o)
		if archive.Skippable(err) {
			stalled = false // the next header shows the same
		} else if err != nil {
			return err
		} else if clock := clockSetBack(h); clock != 0 {
			l.noteSetback(correction{h.GetTime(), clock}, pauses)
		}
	}
	return nil
}

func length(p archive.Period) int64 { return int64(p.To.Sub(p.From)) }

// clockSetBack returns the time at which a segment was written if a group's clock has just gone back, else 0.
func clockSetBack(h *messages.ArchiveHeader) int64 {
	for _, r := range h.GetRanges() {
		for _, p := range h.GetProgress().GetPositions() {
			ofGroup := p.GetFirst() <= r.GetGroup() && r.GetGroup() < p.GetFirst()+uint64(p.GetCount())
			if ofGroup && r.GetComplete() != 0 && r.GetComplete()+aheadMin < p.GetComplete() {
				return r.GetComplete()
			}
		}
	}
	return 0
}

// noteSetback decides whether the clock was wrong before it went back. A jump forward has then left a pause.
func (l *logs) noteSetback(c correction, pauses []archive.Period) {
	for _, p := range slices.Backward(pauses) {
		if length(p) >= c.segment-c.clock && p.From.UnixNano() < c.clock {
			l.corrections = append(l.corrections, c)
			l.noteUndated(p.From.UnixNano(), c.clock)
			return
		}
	}
	// The clock showed these times twice, and either may be right. Only the recovery point surely means the second.
	l.noteUndated(c.clock, c.segment)
	if l.toLatest && l.until.UnixNano() < c.segment {
		l.corrections = append(l.corrections, c)
	}
}

func (l *logs) noteUndated(from, to int64) {
	l.undated = append(l.undated, archive.Period{From: time.Unix(0, from), To: time.Unix(0, to)})
}

// writtenBy returns the latest time at which a range can have been written.
func (l *logs) writtenBy(h *messages.ArchiveHeader, r *messages.ArchiveRange) int64 {
	clock := h.GetTime()
	for _, c := range l.corrections {
		if h.GetTime() < c.segment {
			clock = min(clock, c.clock)
		} else if h.GetTime() < c.segment+int64(time.Millisecond) && r.GetComplete() != 0 { // each segment adds a nanosecond
			clock = min(clock, r.GetComplete())
		}
	}
	return clock
}

// dropFutureBases ignores the backups that were made while a clock was ahead, if the archive continues an older one.
// They would count as the recovery point, and hide the changes after them.
func (a *Archive) dropFutureBases() {
	now := time.Now()
	i := slices.IndexFunc(a.bases, func(b base) bool { return b.Time.Before(now.Add(time.Duration(aheadMin))) })
	if i > 0 && a.bases[i].until.Before(now) && a.bases[i].until.After(a.bases[i].Time) && a.bases[i].Chain == a.bases[0].Chain {
		a.bases = a.bases[i:]
	}
}

// Undated returns the period around a time whose changes the replay could not date, because of a wrong clock. It may
// have put them on the wrong side of that time.
func (s *State) Undated(at time.Time) (around archive.Period, found bool) {
	for _, p := range s.undated {
		if p.From.Before(at) && p.To.After(at) && length(p) > length(around) {
			around, found = p, true
		}
	}
	return around, found
}
