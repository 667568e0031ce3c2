package archive

import (
	"slices"
	"sort"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// gapsMax is the number of gaps that the progress remembers.
const gapsMax = 32

// NewProgress returns the progress of a table's chain before its first segment.
func NewProgress(t *messages.Table) *messages.ArchiveProgress {
	return &messages.ArchiveProgress{
		ClusterId: t.GetClusterId(), Epoch: t.GetArchive(),
		Positions: []*messages.ArchivePosition{{First: ring.SystemPartition + 1, Count: t.GetPartitionCount()}},
	}
}

// Groups returns the first partition of each group that is archived.
func Groups(t *messages.Table) (groups []uint64) {
	for _, a := range t.GetAssignments() {
		if a.GetPartition() != ring.SystemPartition && !a.GetShared() {
			groups = append(groups, a.GetPartition())
		}
	}
	return groups
}

// positionOf returns nil for a partition that is not archived.
func positionOf(p *messages.ArchiveProgress, partition uint64) *messages.ArchivePosition {
	all := p.GetPositions()
	i := sort.Search(len(all), func(i int) bool { return all[i].GetFirst()+uint64(all[i].GetCount()) > partition })
	if i == len(all) || all[i].GetFirst() > partition {
		return nil
	}
	return all[i]
}

// Archived returns the newest entry of a partition that a chain has; 0 if the progress does not say.
func Archived(p *messages.ArchiveProgress, epoch, partition uint64) uint64 {
	if p.GetEpoch() != epoch {
		return 0
	}
	return positionOf(p, partition).GetIndex()
}

// continues reports whether the next range must connect to a position. Otherwise, it may begin anywhere.
func continues(p *messages.ArchivePosition) bool { return p.GetIndex() != 0 && !p.GetLost() }

// Running reports whether all partitions are being archived. Then the chain continues any backup that begins
// later, up to the next gap.
func Running(p *messages.ArchiveProgress) bool {
	return p != nil && openGap(p) == nil &&
		!slices.ContainsFunc(p.GetPositions(), func(p *messages.ArchivePosition) bool { return !continues(p) })
}

// Complete returns the time up to which all partitions are archived; zero if one has no segment yet.
func Complete(p *messages.ArchiveProgress) time.Time {
	return protocol.TimeOf(least(p, (*messages.ArchivePosition).GetComplete))
}

// NeededFrom returns the time of the oldest segment that a backup may need if it begins now.
func NeededFrom(p *messages.ArchiveProgress) time.Time {
	return protocol.TimeOf(least(p, (*messages.ArchivePosition).GetSegment))
}

// NewestSegment returns the time of the newest segment that a progress has recorded.
func NewestSegment(p *messages.ArchiveProgress) (at int64) {
	for _, position := range p.GetPositions() {
		at = max(at, position.GetSegment())
	}
	return at
}

func least(p *messages.ArchiveProgress, of func(*messages.ArchivePosition) int64) (value int64) {
	for i, position := range p.GetPositions() {
		if i == 0 || of(position) < value {
			value = of(position)
		}
	}
	return value
}

// GapCount returns the number of gaps that a chain has had.
func GapCount(p *messages.ArchiveProgress) uint64 { return newestGap(p).GetNumber() }

func newestGap(p *messages.ArchiveProgress) *messages.ArchiveGap {
	if len(p.GetGaps()) == 0 {
		return nil
	}
	return p.GetGaps()[len(p.GetGaps())-1]
}

func openGap(p *messages.ArchiveProgress) *messages.ArchiveGap {
	if gap := newestGap(p); gap.GetTo() == 0 {
		return gap
	}
	return nil
}

// change calls a function for the positions of some partitions. It divides positions that have other partitions too, and
// then joins those that are equal.
func change(p *messages.ArchiveProgress, first uint64, count uint32, do func(*messages.ArchivePosition)) {
	var all []*messages.ArchivePosition
	for _, old := range p.GetPositions() {
		from := old.GetFirst()
		to := old.GetFirst() + uint64(old.GetCount())
		bounds := []uint64{from, min(max(first, from), to), min(max(first+uint64(count), from), to), to}
		for i := range 3 {
			if bounds[i] == bounds[i+1] {
				continue
			}
			part := old
			if bounds[i] != from || bounds[i+1] != to {
				part = proto.CloneOf(old)
				part.First, part.Count = bounds[i], uint32(bounds[i+1]-bounds[i])
			}
			if i == 1 {
				do(part)
			}
			if n := len(all); n > 0 && samePosition(all[n-1], part) {
				all[n-1].Count += part.GetCount()
			} else {
				all = append(all, part)
			}
		}
	}
	p.Positions = all
}

func samePosition(a, b *messages.ArchivePosition) bool {
	return a.GetIndex() == b.GetIndex() && a.GetComplete() == b.GetComplete() && a.GetSegment() == b.GetSegment() &&
		a.GetMissing() == b.GetMissing() && a.GetLost() == b.GetLost() && a.GetLogTime() == b.GetLogTime()
}

// Record advances the progress by a segment that is in the store. It ignores the ranges that add nothing or do not
// connect, so a late or repeated call does no harm.
func Record(p *messages.ArchiveProgress, h *messages.ArchiveHeader) {
	if h.GetClusterId() != p.GetClusterId() || h.GetEpoch() != p.GetEpoch() {
		return
	}
	for _, r := range h.GetRanges() {
		change(p, r.GetGroup(), r.GetCount(), func(position *messages.ArchivePosition) {
			// A segment that sorts before its predecessor would be missed by readers, and pruned too early.
			if h.GetTime() < position.GetSegment() || r.GetLast() < position.GetIndex() ||
				(continues(position) && r.GetAfter() > position.GetIndex()) {
				return
			}
			if position.GetLost() {
				if continues(positionOf(h.GetProgress(), position.GetFirst())) {
					return // an upload from before the loss; the entries after it are gone too
				}
				position.Lost = false
			}
			position.Index = r.GetLast()
			position.LogTime = r.GetLogTime()
			position.Segment = h.GetTime()
			if r.GetComplete() != 0 {
				position.Complete = r.GetComplete()
			}
		})
	}
	// Entries that are missing may turn out to be lost in the same outage.
	inDoubt := func(p *messages.ArchivePosition) bool { return p.GetLost() || p.GetMissing() != 0 }
	if gap := openGap(p); gap != nil && !slices.ContainsFunc(p.GetPositions(), inDoubt) {
		gap.To = h.GetTime()
	}
}

// lose records that no replica has the entry after a position. Losses count as one gap until all partitions continue.
func lose(p *messages.ArchiveProgress, position *messages.ArchivePosition) {
	position.Lost, position.Missing = true, 0
	if gap := openGap(p); gap != nil {
		gap.From = min(gap.GetFrom(), position.GetComplete())
		return
	}
	p.Gaps = append(p.Gaps, &messages.ArchiveGap{Number: GapCount(p) + 1, From: position.GetComplete()})
	p.Gaps = p.Gaps[max(0, len(p.Gaps)-gapsMax):]
}
