package archive

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// headerBytes is the first guess for the size of a header.
	headerBytes = 16 << 10
	// startMargin is how long before a backup the search for its first segment begins. It covers a segment that a slow
	// node has written twice.
	startMargin = time.Minute
)

// ErrDamaged marks the error of a segment whose content is wrong, as opposed to a store that fails.
var ErrDamaged = errors.New("damaged")

// Reader reads one chain. It is safe for concurrent use.
//
// Segments may overlap. A range continues a partition whose newest entry lies between its After and its Last. If no
// range does, although later ones exist, the chain has a gap.
type Reader struct {
	Store Store
	Chain Chain
	// Identities are the texts of identity files. Headers need none.
	Identities []string
}

// Segments returns the segments from a time on, oldest first. It lists one hour at a time, and reads no segment.
func (r *Reader) Segments(ctx context.Context, since time.Time) iter.Seq2[Object, error] {
	first := r.Chain.hourKey(since)
	return r.list(ctx, false, func(hour string) bool { return hour >= first }, func(o Object) bool { return !o.Time.Before(since) })
}

// segmentsBefore returns the segments before a time, newest first.
func (r *Reader) segmentsBefore(ctx context.Context, end time.Time) iter.Seq2[Object, error] {
	last := r.Chain.hourKey(end)
	return r.list(ctx, true, func(hour string) bool { return hour <= last }, func(o Object) bool { return o.Time.Before(end) })
}

func (r *Reader) list(ctx context.Context, backward bool, inHour func(string) bool, wanted func(Object) bool) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		all, err := hours(ctx, r.Store, r.Chain)
		if backward {
			slices.Reverse(all)
		}
		for i := 0; err == nil && i < len(all); i++ {
			if !inHour(all[i]) {
				continue
			}
			var objects []Object
			objects, err = objectsIn(ctx, r.Store, all[i])
			if backward {
				slices.Reverse(objects)
			}
			for _, o := range objects {
				if err == nil && !o.temporary && wanted(o) && !yield(o, nil) {
					return
				}
			}
		}
		if err != nil {
			yield(Object{}, err)
		}
	}
}

// Header reads the header of a segment.
func (r *Reader) Header(ctx context.Context, o Object) (*messages.ArchiveHeader, error) {
	content, err := r.Store.Read(ctx, o.Object, headerBytes)
	if end, _ := bodyStart(content); err == nil && end > int64(len(content)) && end <= segmentBytesMax {
		content, err = r.Store.Read(ctx, o.Object, end)
	}
	if err != nil {
		return nil, segmentError(o, err)
	}
	h, _, _, err := decodeHeader(o.Key, content)
	return h, segmentError(o, err)
}

// Load reads a segment.
func (r *Reader) Load(ctx context.Context, o Object) (*Segment, error) {
	content, err := r.Store.Read(ctx, o.Object, segmentBytesMax)
	if err != nil {
		return nil, segmentError(o, err)
	}
	s, err := decode(o.Key, content, r.Identities)
	return s, segmentError(o, err)
}

func segmentError(o Object, err error) error {
	switch {
	case err == nil:
		return nil
	case backups.ReadFailure(err) != nil, errors.Is(err, backups.ErrNoIdentity), errors.Is(err, backups.ErrWrongIdentity):
		return fmt.Errorf("the segment %s/%s: %w", FolderName, o.Key, err)
	}
	return fmt.Errorf("the segment %s/%s is %w: %w", FolderName, o.Key, ErrDamaged, err)
}

// Start returns the time of the first segment that may have entries after the given index of each partition. near is
// about the time of those entries. The clocks may have disagreed, so Start goes back from there until the headers
// confirm it.
func (r *Reader) Start(ctx context.Context, after map[uint64]uint64, near time.Time) (time.Time, error) {
	start, open := near.Add(-startMargin), maps.Clone(after)
	delete(open, ring.SystemPartition)
	for o, err := range r.segmentsBefore(ctx, start) {
		if err != nil {
			return start, err
		}
		start = o.Time
		h, err := r.Header(ctx, o)
		if backups.ReadFailure(err) != nil {
			return start, err
		}
		for _, g := range h.GetRanges() {
			for p := g.GetGroup(); p < g.GetGroup()+uint64(g.GetCount()); p++ {
				if index, wanted := open[p]; wanted && g.GetAfter() <= index {
					delete(open, p)
				}
			}
		}
		if len(open) == 0 {
			break
		}
	}
	return start, nil
}
