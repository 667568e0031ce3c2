package archive

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// defaultSegmentBytes limits the memory of writers and readers. A larger backlog becomes several segments.
	defaultSegmentBytes = 16 << 20
	// lostAfter is how long a master waits for another replica to report the entries that it lacks. Nodes
	// look every second, and one that restarts needs a few more.
	lostAfter = 10 * time.Second
)

// Writer decides what one node archives, and encodes it. Its methods take the node's answers to CommittedLog, which
// must be newer than the progress, and the node's time.
//
// Normally, the master of a group archives it. But a master may lack the next entries: it got a snapshot in their
// place, or they are in the log from before a split. It then marks them as missing, and each replica that has them
// archives them. If none reports that in time, the chain has a gap.
type Writer struct {
	Node       string
	Store      rows.Store
	Recipients []string
	Every      time.Duration
	// SegmentBytes is the size of the entries at which a segment is full; 0: the default.
	SegmentBytes int
	// Faults is set only in simulations.
	Faults fault.Points
}

// Due reports whether any partition waits for a segment.
func (w *Writer) Due(p *messages.ArchiveProgress, now time.Time) bool {
	return slices.ContainsFunc(p.GetPositions(), func(position *messages.ArchivePosition) bool { return w.due(position, now) })
}

// due counts intervals from midnight, so that all nodes write together. A time in the future is from a wrong clock.
func (w *Writer) due(position *messages.ArchivePosition, now time.Time) bool {
	complete := protocol.TimeOf(position.GetComplete())
	return !continues(position) || position.GetMissing() != 0 || complete.Before(now.Truncate(w.Every)) || complete.After(now.Add(w.Every))
}

// Review records in the progress which entries a master lacks, which of those this node has, and which are lost. It
// needs no segment, so it finds gaps while the store is down.
func (w *Writer) Review(p *messages.ArchiveProgress, logs []*messages.CommittedLog, now time.Time) {
	for _, l := range ofChain(p, logs) {
		if l.GetConfirmed() != 0 {
			change(p, l.GetGroup(), l.GetCount(), func(position *messages.ArchivePosition) {
				switch {
				case !continues(position):
				case position.GetIndex() >= l.GetApplied() || w.hasNext(l, position):
					position.Missing = 0
				case position.GetMissing() == 0:
					position.Missing = now.UnixNano()
				case now.Sub(protocol.TimeOf(position.GetMissing())).Abs() > lostAfter:
					lose(p, position)
				}
			})
		}
		if own := positionOf(p, l.GetGroup()); continues(own) && w.hasNext(l, own) {
			next := own.GetIndex()
			change(p, l.GetGroup(), countAt(l, next+1), func(position *messages.ArchivePosition) {
				if position.GetMissing() != 0 && position.GetIndex() == next {
					position.Missing = now.UnixNano()
				}
			})
		}
	}
}

// ofChain returns the logs of the replicas that keep their entries for a chain.
func ofChain(p *messages.ArchiveProgress, logs []*messages.CommittedLog) []*messages.CommittedLog {
	return slices.DeleteFunc(slices.Clone(logs), func(l *messages.CommittedLog) bool {
		return l.GetEpoch() != p.GetEpoch() || positionOf(p, l.GetGroup()) == nil
	})
}

// hasNext reports whether a replica can read the entry after a position, and knows that it is committed.
func (w *Writer) hasNext(l *messages.CommittedLog, position *messages.ArchivePosition) bool {
	if position.GetIndex() >= l.GetApplied() {
		return false
	}
	value, found, err := w.Store.Get(rows.LogKey(l.GetGroup(), position.GetIndex()+1))
	if err != nil || !found {
		return false
	}
	_, err = decodeEntry(value)
	return err == nil
}

// countAt returns the number of partitions that a group had at an entry.
func countAt(l *messages.CommittedLog, index uint64) uint32 {
	count := l.GetCount()
	for _, s := range l.GetSplits() {
		if s.GetIndex() >= index {
			count = max(count, uint32(s.GetLast()-l.GetGroup()+1))
		}
	}
	return count
}

// Build returns the node's next segment; nil if none is due. The group that is furthest behind comes first.
func (w *Writer) Build(p *messages.ArchiveProgress, logs []*messages.CommittedLog, now time.Time) (*Upload, error) {
	at := func(l *messages.CommittedLog) *messages.ArchivePosition { return positionOf(p, l.GetGroup()) }
	logs = slices.DeleteFunc(ofChain(p, logs), func(l *messages.CommittedLog) bool {
		return l.GetConfirmed() == 0 && at(l).GetMissing() == 0
	})
	slices.SortStableFunc(logs, func(a, b *messages.CommittedLog) int { return cmp.Compare(at(a).GetComplete(), at(b).GetComplete()) })
	logs = slices.DeleteFunc(logs, func(l *messages.CommittedLog) bool { return !w.due(at(l), now) })

	h := &messages.ArchiveHeader{ClusterId: p.GetClusterId(), Epoch: p.GetEpoch(), Time: now.UnixNano(), Node: w.Node}
	e := &encoder{}
	for _, l := range logs {
		if !continues(at(l)) { // only a later backup can be rolled forward, so it needs no older entry
			h.Ranges = append(h.Ranges, newRange(l, l.GetApplied()))
			continue
		}
		ranges, err := w.read(l, at(l).GetIndex(), e, now)
		if err != nil {
			return nil, fmt.Errorf("read the log of group %d: %w", l.GetGroup(), err)
		}
		h.Ranges = append(h.Ranges, ranges...)
	}
	if len(h.GetRanges()) == 0 {
		return nil, nil
	}
	h.Time = max(h.GetTime(), NewestSegment(p)+1)
	h.Limits = logs[0].GetLimits()
	h.Progress = proto.CloneOf(p)
	return e.finish(h, w.Recipients)
}

// newRange returns a range without entries.
func newRange(l *messages.CommittedLog, after uint64) *messages.ArchiveRange {
	r := &messages.ArchiveRange{Group: l.GetGroup(), Count: countAt(l, after+1), After: after, Last: after}
	if l.GetStoresLogTime() && r.GetCount() == l.GetCount() { // the partitions that a split has moved have their own time
		r.LogTime = l.GetLogTime()
	}
	if after == l.GetApplied() {
		r.Complete = l.GetConfirmed()
	}
	return r
}

// read adds the committed entries after an index to a segment, until that is full or an entry is missing.
func (w *Writer) read(l *messages.CommittedLog, after uint64, e *encoder, now time.Time) ([]*messages.ArchiveRange, error) {
	if after > l.GetApplied() {
		return nil, nil
	}
	r := newRange(l, after)
	ranges := []*messages.ArchiveRange{r}
	err := w.Store.Scan(rows.LogKey(l.GetGroup(), after+1), rows.LogKey(l.GetGroup(), l.GetApplied()+1), func(key, value []byte) error {
		index := rows.LogIndex(key)
		if _, err := decodeEntry(value); err != nil || index != r.GetLast()+1 || e.bytes >= cmp.Or(w.SegmentBytes, defaultSegmentBytes) {
			return rows.ErrStop
		}
		if countAt(l, index) != r.GetCount() {
			r = newRange(l, index-1)
			ranges = append(ranges, r)
		}
		stamp, err := e.add(value)
		// Times never decrease within a log, so all earlier writes are in the range.
		r.Last = index
		r.Complete = max(r.GetComplete(), min(stamp, now.UnixNano()))
		return err
	})
	// Review finds a damaged entry missing, once it is the next one.
	if _, damaged := rows.AsDamage(err); err != nil && !damaged && !errors.Is(err, rows.ErrStop) {
		return nil, err
	}
	if (r.GetLast() == l.GetApplied() || fault.Planted(w.Faults, "archive-backlog-hidden")) && l.GetConfirmed() != 0 {
		if r.GetCount() != l.GetCount() { // the master does not speak for the partitions that a split has just moved
			r = newRange(l, r.GetLast())
			ranges = append(ranges, r)
		}
		r.Complete = l.GetConfirmed()
	} else if r.GetLast() == after {
		return nil, nil
	}
	return ranges, nil
}
