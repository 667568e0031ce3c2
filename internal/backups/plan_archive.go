package backups

import (
	"cmp"
	"slices"
	"time"
)

// The limits of Schedule.LogEveryMillis. Erasures and moves wait for the next segment, so it cannot be rare.
const (
	LogEveryMin = time.Second
	LogEveryMax = time.Minute
)

// lagMin is the least age of the recovery point that needs an operator. A failover or a restart takes less.
const lagMin = time.Minute

// Base is the state of the archive when an attempt began. Its Epoch is 0 if there was no archive.
type Base struct {
	// Epoch identifies the chain; see package archive.
	Epoch uint64 `json:"epoch"`
	// Gaps is the number of gaps that the chain has had.
	Gaps uint64 `json:"gaps,omitempty"`
	// Running means that all partitions were being archived, so the chain continues the backup up to its next gap.
	Running bool `json:"running,omitempty"`
	// Needs is the time of the oldest segment that the backup may need.
	Needs time.Time `json:"needs,omitzero"`
	// Rekeyed identifies the chain's newest change of recipients, if the backup needs no segment from before it.
	Rekeyed int64 `json:"rekeyed,omitempty"`
}

// continuedBy reports whether the chain has had no gap between two of its states.
func (b Base) continuedBy(now Base) bool {
	return b.Running && b.Epoch == now.Epoch && b.Gaps == now.Gaps
}

// Gap is a period to which a cluster cannot be restored.
type Gap struct {
	Number uint64    `json:"number"`
	From   time.Time `json:"from"`
	// To is zero while the gap is open.
	To time.Time `json:"to,omitzero"`
}

// ChainState is the state of the current chain of the archive.
type ChainState struct {
	// Base is what an attempt records if it begins now.
	Base Base
	URL  string
	// Complete is the time up to which all partitions are archived.
	Complete time.Time
	Gaps     []Gap
	Problem  string
}

// ArchiveView describes the archive of the log.
type ArchiveView struct {
	// URL is the folder of the current chain; empty while it starts.
	URL string `json:"url,omitempty"`
	// RecoveryPoint is the newest time to which the cluster can be restored; zero without a good backup.
	RecoveryPoint time.Time `json:"recovery_point,omitzero"`
	// LagMillis is its age. Without one, it is the time since the location was set.
	LagMillis int64 `json:"lag_ms"`
	// Behind means that the lag needs an operator.
	Behind bool `json:"behind,omitempty"`
	// Gap means that entries were lost, and no good backup follows them yet.
	Gap bool `json:"gap,omitempty"`
	// Gaps are those after the oldest backup, oldest first. Each ends with the next backup.
	Gaps []Gap `json:"gaps,omitempty"`
	// Problem is why a node could not write its last segment.
	Problem string `json:"problem,omitempty"`
}

// LogEvery returns the interval between segments; 0: the log is not archived.
func (s *Schedule) LogEvery() time.Duration {
	if s == nil {
		return 0
	}
	return millis(s.LogEveryMillis)
}

// NeedsBase reports whether a backup should start because the chain continues none for its current keys.
// Unlike Request, that does not end a backoff.
func (s *ScheduleState) NeedsBase(now Base) bool {
	return now.Running && s.Schedule.LogEvery() > 0 && s.Running == nil && s.Elapsed >= s.Retry.Elapsed &&
		!slices.ContainsFunc(s.Backups, func(b RunRecord) bool {
			return s.current(&b) && b.Base.continuedBy(now) && b.Base.Rekeyed >= now.Rekeyed
		})
}

// SetBase records the state of the archive in the attempt that has just begun, and returns that attempt.
func (s *ScheduleState) SetBase(b Base) Attempt {
	s.FirstChain = cmp.Or(s.FirstChain, b.Epoch)
	s.Running.Base = b
	return *s.Running
}

// LastGoodBase returns the Base of the last good backup; zero without one.
func (s *ScheduleState) LastGoodBase() Base {
	if b := s.lastGood(); b != nil {
		return b.Base
	}
	return Base{}
}

// Needs returns the time of the oldest segment of a chain that a backup may need, or false if none needs the chain.
// The running attempt counts too. So do the backups of a former location that the chain continues, because the current
// location may have the same files: after a move, or through a link.
func (s *ScheduleState) Needs(epoch uint64) (from time.Time, needed bool) {
	note := func(b Base) {
		if b.Epoch == epoch && (!needed || b.Needs.Before(from)) {
			from, needed = b.Needs, true
		}
	}
	if s.Running != nil {
		note(s.Running.Base)
	}
	for i := range s.Backups {
		if b := &s.Backups[i]; s.current(b) || b.Base.Running {
			note(b.Base)
		}
	}
	return from, needed
}

// ArchiveView describes the archive; nil if the schedule has none.
func (s *ScheduleState) ArchiveView(chain ChainState, now time.Time) *ArchiveView {
	if s.Schedule.LogEvery() == 0 {
		return nil
	}
	v := &ArchiveView{URL: chain.URL, Problem: chain.Problem, Gaps: s.gapsBetweenBackups(chain)}
	v.Gap = len(v.Gaps) > 0 && v.Gaps[len(v.Gaps)-1].To.IsZero()
	since := s.Since
	if good := s.lastGood(); good != nil {
		v.RecoveryPoint = good.Time
		if until := good.Base.continuedUntil(chain); until.After(good.Time) {
			v.RecoveryPoint = until
		}
		since = v.RecoveryPoint
	}
	lag := max(0, now.Sub(since))
	v.LagMillis = lag.Milliseconds()
	// A base backup may take long. Its time limit ends it.
	awaitsBase := s.Running != nil && s.Streak == 0 && s.Running.Base.continuedBy(chain.Base)
	if awaitsBase {
		lag = now.Sub(chain.Complete)
	}
	v.Behind = lag > max(lagMin, 3*s.Schedule.LogEvery())
	return v
}

// continuedUntil returns the time up to which a chain continues a backup; zero if it does not. The schedule knows the
// number of the gaps before each backup. Readers of a store don't, so archive.Summary.Reach compares times instead.
func (b Base) continuedUntil(chain ChainState) time.Time {
	if b.continuedBy(chain.Base) {
		return chain.Complete
	}
	i := slices.IndexFunc(chain.Gaps, func(g Gap) bool { return g.Number == b.Gaps+1 })
	if !b.Running || b.Epoch != chain.Base.Epoch || i < 0 {
		return time.Time{}
	}
	return slices.MinFunc([]time.Time{chain.Complete, chain.Gaps[i].From}, time.Time.Compare)
}

// gapsBetweenBackups extends each gap to the next good backup that the chain continues, and joins those that overlap.
func (s *ScheduleState) gapsBetweenBackups(chain ChainState) (gaps []Gap) {
	for _, g := range chain.Gaps {
		g.To = time.Time{}
		follows := false
		for i := range s.Backups {
			switch b := &s.Backups[i]; {
			case !s.current(b) || !b.good():
			case b.Base.Running && b.Base.Epoch == chain.Base.Epoch && b.Base.Gaps >= g.Number:
				g.To = b.Time
			default:
				follows = true
			}
		}
		switch n := len(gaps); {
		case n > 0 && (gaps[n-1].To.IsZero() || !g.From.After(gaps[n-1].To)):
			gaps[n-1].To = g.To
		case follows || g.To.IsZero():
			gaps = append(gaps, g)
		}
	}
	return gaps
}
