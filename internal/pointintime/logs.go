package pointintime

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/messages"
)

// entry is a committed entry of a group with count partitions.
type entry struct {
	group, index uint64
	count        int
	time         int64
	// data is empty for an entry without effects.
	data []byte
	// effects are the decoded data, in the memory of decoder.
	effects *messages.Entry
	decoder *rows.Decoder
}

// entryOverhead is the memory of an entry besides its data, in bytes.
const entryOverhead = 80

func (e *entry) size() int { return entryOverhead + len(e.data) }

var decoders = sync.Pool{New: func() any { return new(rows.Decoder) }}

func (e *entry) decode() (err error) {
	e.decoder = decoders.Get().(*rows.Decoder)
	e.effects, err = e.decoder.Decode(e.data)
	if err != nil {
		return fmt.Errorf("entry %d of group %d cannot be read: %w; use a newer program", e.index, e.group, err)
	}
	return nil
}

// release lets another entry use the memory of the effects.
func (e *entry) release() { decoders.Put(e.decoder) }

// logs turns the segments after a base backup into one unbroken log for each partition, up to a time.
type logs struct {
	reader *archive.Reader
	// The partitions from first to last are read, from the time of the base backup up to until.
	first, last  uint64
	since, until time.Time
	// index is the newest entry of each partition so far, and complete the time up to which it has no later one.
	index    []uint64
	complete []int64
	// reached is until, unless the time of a log was ahead.
	reached int64
	// toLatest is set if until is the recovery point. For the other two, see clocks.go.
	toLatest    bool
	corrections []correction
	undated     []archive.Period
	// limits are those of the node that wrote the current segment.
	limits atomic.Pointer[replica.Limits]
	// damage is the error of the newest segment that was skipped. A duplicate may have its entries.
	damage error
}

// logsAfter reads only the partition of an actor with a key.
func (a *Archive) logsAfter(m *messages.BackupManifest, only actors.ActorID, until time.Time) *logs {
	count := m.GetTable().GetPartitionCount()
	l := &logs{
		reader: &archive.Reader{Store: a.folder, Chain: archive.ChainOf(m.GetTable()), Identities: a.identities},
		first:  1, last: uint64(count), since: time.Unix(0, m.GetTime()), until: until, reached: until.UnixNano(),
		toLatest: !until.Before(a.Latest().Truncate(time.Millisecond)),
	}
	if only.Key != "" {
		l.first = ring.Partition(only.Kind, only.Key, count)
		l.last = l.first
	}
	for _, f := range m.GetFiles() {
		l.index = append(l.index, f.GetIndex())
		l.complete = append(l.complete, m.GetTime())
	}
	return l
}

// covered returns the time up to which all partitions were read so far.
func (l *logs) covered() time.Time {
	return time.Unix(0, min(slices.Min(l.complete[l.first:l.last+1]), l.until.UnixNano()))
}

// read visits each entry once, those of a partition in order, and calls pause after each segment.
func (l *logs) read(ctx context.Context, visit func(*entry) error, pause func() error) error {
	if !l.covered().Before(l.until) {
		return nil
	}
	after := map[uint64]uint64{}
	for p := l.first; p <= l.last; p++ {
		after[p] = l.index[p]
	}
	start, err := l.reader.Start(ctx, after, l.since)
	if err != nil {
		return err
	}
	if err := l.findCorrections(ctx, start); err != nil {
		return err
	}
	for s := range loadSegments(ctx, l.reader, l.reader.Segments(ctx, start)) {
		// After a change of keys, the first segments may be for the old key, and have only entries of the base backup.
		if archive.Skippable(s.err) || errors.Is(s.err, backups.ErrWrongIdentity) {
			l.damage = s.err
			continue
		} else if s.err != nil {
			return s.err
		}
		limits := s.Header.GetLimits()
		l.limits.Store(&replica.Limits{
			EventsKept: int(limits.GetEventsKept()), EventTTL: limits.GetEventTtl(),
			StoredReplyBytes: int(limits.GetStoredReplyBytes()), SessionTTL: limits.GetSessionTtl(),
		})
		for i := range s.Header.GetRanges() {
			if err := l.readRange(s, i, visit); err != nil {
				return err
			}
		}
		if err := pause(); err != nil || !l.covered().Before(l.until) {
			return err
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return l.broken("the newest entries are missing")
}

// readRange visits the new entries of a segment's range.
func (l *logs) readRange(s *segment, number int, visit func(*entry) error) error {
	r := s.Header.GetRanges()[number]
	until := l.until.UnixNano()
	if r.GetGroup()+uint64(r.GetCount()) > uint64(len(l.index)) {
		return fmt.Errorf("the segment %s has partitions that the base backup lacks", s.key)
	}
	first := max(r.GetGroup(), l.first)
	last := min(r.GetGroup()+uint64(r.GetCount())-1, l.last)
	if first > last || l.complete[first] >= until {
		return nil
	}
	if r.GetAfter() > l.index[first] {
		return l.broken(fmt.Sprintf("entries %d to %d of group %d are missing before the segment %s",
			l.index[first]+1, r.GetAfter(), r.GetGroup(), s.key))
	}
	written := l.writtenBy(s.Header, r)
	index := l.index[first]
	complete := r.GetComplete()
	if written < s.Header.GetTime() {
		complete = min(complete, written)
	}
	ahead := slices.ContainsFunc(s.Entries[number], func(e archive.Entry) bool { return e.Index > index && e.Time > written+aheadMin })
	if ahead {
		l.noteUndated(l.complete[first], written)
	}
	for _, stored := range s.Entries[number] {
		if stored.Index <= index {
			continue
		}
		e := &entry{group: r.GetGroup(), count: int(r.GetCount()), index: stored.Index, time: stored.Time}
		if ahead {
			e.time = min(e.time, written)
		}
		if e.time > until {
			if ahead {
				l.reached = min(l.reached, l.complete[first])
			}
			complete = until
			break
		}
		e.data = bytes.Clone(stored.Data) // an entry that waits must not keep its segment in memory
		index = e.index
		if err := visit(e); err != nil {
			return err
		}
	}
	index = min(index, r.GetLast()) // beyond a repeated range, the group may have fewer partitions
	for p := first; p <= last; p++ {
		l.index[p], l.complete[p] = max(l.index[p], index), max(l.complete[p], complete)
	}
	return nil
}

// broken returns the error for a log that ends too early.
func (l *logs) broken(why string) error {
	if errors.Is(l.damage, backups.ErrWrongIdentity) {
		return l.damage
	}
	if l.damage != nil {
		why = l.damage.Error() + "\n" + why
	}
	return fmt.Errorf("cannot recover to %s: %s\nTimes up to %s can be recovered, and those after the next backup",
		exact(l.until, l.until), why, exact(l.covered(), l.until))
}

// readPartition is read for one partition. It visits the entries that the partition would have in a group of its own.
func (l *logs) readPartition(ctx context.Context, visit func(*entry) error) error {
	return l.read(ctx, func(e *entry) error {
		if len(e.data) == 0 {
			return nil
		}
		if err := e.decode(); err != nil {
			return err
		}
		defer e.release()
		e.effects = rows.SeparateEffects(e.effects, e.group, e.count)[l.first-e.group]
		e.group, e.count = l.first, 1
		return visit(e)
	}, func() error { return nil })
}
