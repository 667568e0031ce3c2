package archive

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/s3"
	"github.com/ringmaster/ringmaster/messages"
)

// headerBytes is the first guess for the size of a header.
const headerBytes = 16 << 10

// ErrDamaged marks the error of a segment whose content is wrong, as opposed to a store that fails.
var ErrDamaged = errors.New("damaged")

// Skippable reports whether a reader may continue after the error of a segment, because it may not need that segment.
// The segment is damaged, or was deleted after it was listed. Pruning deletes segments that [Reader.Start] includes.
func Skippable(err error) bool {
	return errors.Is(err, ErrDamaged) || errors.Is(err, fs.ErrNotExist) || s3.HasCause(err, s3.Gone)
}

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

// Start returns the time from which the segments have all entries after the given index of each partition. near is about
// the time of those entries, and only saves reads: clocks may have disagreed. So Start goes back until the progress in a
// header is at or below each index. All segments that continue a position sort after the one that has set it.
func (r *Reader) Start(ctx context.Context, after map[uint64]uint64, near time.Time) (time.Time, error) {
	start := near
	open := maps.Clone(after)
	delete(open, ring.SystemPartition)
	for o, err := range r.segmentsBefore(ctx, near) {
		if err != nil {
			return time.Time{}, err
		}
		h, err := r.Header(ctx, o)
		if err != nil && !Skippable(err) { // an older header serves as well
			return time.Time{}, err
		}
		for partition, index := range open {
			if p := positionOf(h.GetProgress(), partition); p != nil && p.GetIndex() <= index {
				start = slices.MinFunc([]time.Time{start, protocol.TimeOf(p.GetSegment())}, time.Time.Compare)
				delete(open, partition)
			}
		}
		if len(open) == 0 {
			return start, nil
		}
	}
	return time.Time{}, nil
}
