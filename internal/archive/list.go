package archive

import (
	"context"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/s3"
	"github.com/ringmaster/ringmaster/messages"
)

// newestHeadersMax limits the headers that List reads of one chain. With more nodes than that, its recovery
// point may be one interval early.
const newestHeadersMax = 64

// Summary describes a chain. A restore also needs a backup of the chain, from before its time and after the last
// gap before that.
type Summary struct {
	Chain
	// From is the time of the oldest segment, and RecoveryPoint the time up to which all partitions are archived.
	From, RecoveryPoint time.Time
	Gaps                []backups.Gap
	Encrypted           bool
	// Problem is set if one of the newest segments is damaged, or in an archive storage class.
	Problem string
	// Progress is how far the stored segments reach.
	Progress *messages.ArchiveProgress
	// recorded is the time of the newest segment that a writer had found in its cluster's progress.
	recorded int64
}

// List describes the chains in a store, the newest first. It reads a few headers of each, and needs no identity.
func List(ctx context.Context, s Store) (all []Summary, err error) {
	chains, err := Chains(ctx, s)
	if err != nil {
		return nil, err
	}
	for _, c := range chains {
		summary, err := (&Reader{Store: s, Chain: c}).Describe(ctx)
		if err != nil {
			return nil, err
		}
		if !summary.From.IsZero() {
			all = append(all, summary)
		}
	}
	slices.SortStableFunc(all, func(a, b Summary) int { return b.RecoveryPoint.Compare(a.RecoveryPoint) })
	return all, nil
}

// Describe describes the reader's chain. From is zero if it has no segment.
func (r *Reader) Describe(ctx context.Context) (Summary, error) {
	s := Summary{Chain: r.Chain}
	for o, err := range r.Segments(ctx, time.Time{}) {
		if err != nil {
			return s, err
		}
		s.From = o.Time
		break
	}
	// The newest segment has the progress before it. Segments that its writer did not know of are not older than that.
	var headers []*messages.ArchiveHeader
	var progress *messages.ArchiveProgress
	read := 0
	for o, err := range r.list(ctx, true, func(string) bool { return true }, func(Object) bool { return true }) {
		if err != nil {
			return s, err
		}
		if read == newestHeadersMax || (progress != nil && !o.Time.After(NeededFrom(progress))) {
			break
		}
		read++
		switch h, err := r.Header(ctx, o); {
		case backups.ReadFailure(err) != nil && !s3.HasCause(err, s3.Cold): // an old chain must not hide the others
			return s, err
		case err != nil:
			s.Problem = err.Error()
		default:
			if progress == nil {
				progress = h.GetProgress()
				s.Encrypted = h.GetEncrypted()
			}
			headers = append(headers, h)
			s.recorded = max(s.recorded, NewestSegment(h.GetProgress()))
		}
	}
	for _, h := range slices.Backward(headers) {
		Record(progress, h)
	}
	s.Progress = progress
	s.RecoveryPoint = Complete(progress)
	s.Gaps = slices.DeleteFunc(Gaps(progress), func(g backups.Gap) bool { return !g.To.IsZero() && !g.To.After(s.From) })
	return s, nil
}

// Period is a time span to which a cluster can be restored.
type Period struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Reach returns the time up to which the chain continues a backup: its next gap, or the recovery point. It is the
// backup's own time if the chain does not continue it.
func (s *Summary) Reach(b backups.Entry) time.Time {
	if b.State != backups.Complete || (Chain{b.Cluster, b.Chain}) != s.Chain || b.Time.Before(s.From) {
		return b.Time
	}
	end := s.RecoveryPoint
	for _, g := range s.Gaps {
		if (g.To.IsZero() || g.To.After(b.Time)) && g.From.Before(end) {
			end = g.From
		}
	}
	if end.Before(b.Time) {
		return b.Time
	}
	return end
}

// Periods returns what the chain and the backups of its location can restore, oldest first. A period begins with a
// backup, and ends with a gap or the recovery point.
func (s *Summary) Periods(all []backups.Entry) []Period {
	var periods []Period
	for _, b := range all {
		if end := s.Reach(b); end.After(b.Time) {
			periods = append(periods, Period{b.Time, end})
		}
	}
	return Join(periods)
}

// Join sorts periods, the oldest first, and joins those that overlap or touch.
func Join(periods []Period) (joined []Period) {
	for _, p := range slices.SortedStableFunc(slices.Values(periods), func(a, b Period) int { return a.From.Compare(b.From) }) {
		if last := len(joined) - 1; last < 0 || p.From.After(joined[last].To) {
			joined = append(joined, p)
		} else if p.To.After(joined[last].To) {
			joined[last].To = p.To
		}
	}
	return joined
}

// Gaps returns the newest gaps of a chain, oldest first.
func Gaps(p *messages.ArchiveProgress) (gaps []backups.Gap) {
	for _, g := range p.GetGaps() {
		gaps = append(gaps, backups.Gap{Number: g.GetNumber(), From: protocol.TimeOf(g.GetFrom()), To: protocol.TimeOf(g.GetTo())})
	}
	return gaps
}
