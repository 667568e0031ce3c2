package storage

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Gaps
//
// A deleted row leaves a tombstone, and Pebble steps over each one until a compaction into the bottom level drops it. So
// the first row of a queue costs as much as all rows that have left it. Two simpler remedies fail:
//
//   - A compaction of the range first flushes the memtable, and a busy queue would need one every second.
//   - A range deletion slows down all reads of the memtable, and Pebble still steps over the keys that it covers there.
//
// Instead, a scan that has stepped far between two rows records that range as a gap, and later scans seek over it. Gaps
// are only in memory, and any of them may be forgotten. At all times, no gap contains a visible row:
//
//  1. A commit cuts its puts out of the gaps before they become visible.
//  2. A scan may miss the puts of commits that overlap it in time. It leaves those out of the gaps that it records.
//  3. An ingested table ends all gaps, and spoils the running scans in the same way.
//
// All other writes go to the node's own rows, which have no gaps, or rewrite a row that exists.

const (
	// gapSteps is the least cost of a range that becomes a gap. The seek over a gap costs about seekSteps.
	gapSteps, seekSteps = 32, 16
	// The gaps may take the size of the cache divided by gapsShare.
	gapsShare = 16
	// Nobody knows which parts of a cut gap have the tombstones, and each needless part costs a seek. So one commit leaves
	// at most gapParts of a gap, and after gapCuts commits a scan has to find it again.
	gapParts, gapCuts = 8, 16
)

// gaps are the ranges that are known to have no rows.
type gaps struct {
	bytesMax int
	// changes grows whenever keys leave the gaps. That includes evictions, because no later commit notices a put into such a gap.
	changes atomic.Uint64
	// steps counts the keys that scans have read from Pebble, with tombstones and old versions.
	steps atomic.Uint64

	mu sync.Mutex
	// ranges has the number of cuts of each gap.
	ranges protocol.KeyRanges[int]
	// evicted is the end of the last evicted gap. Evictions go round.
	evicted string
	scans   []*gapScan
	// applying are the writes of the running commit. ingesting is set instead while a table is added.
	applying  []*rows.Write
	ingesting bool
}

// mayHaveGaps excludes the node's own rows and the logs, which get most of the puts.
func mayHaveGaps(key []byte) bool { return len(key) > 0 && key[0] > prefixLogs }

// putKeys returns the keys of the puts that may fall into gaps.
func putKeys(writes []*rows.Write) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for _, w := range writes {
			for i := range w.Ops {
				op := &w.Ops[i]
				if op.Kind != rows.Delete && op.Kind != rows.DeleteRange && mayHaveGaps(op.Key) && !yield(op.Key) {
					return
				}
			}
		}
	}
}

// beginCommit must precede the application of writes, and endCommit must follow it.
func (g *gaps) beginCommit(writes []*rows.Write) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.applying = writes
	if g.ranges.Empty() {
		return
	}
	var hits []string
	var last []byte
	var next *protocol.KeyRange[int]
	for key := range putKeys(writes) {
		// Rows mostly arrive in order, so one search serves all keys up to the end of the next gap.
		if last == nil || bytes.Compare(key, last) < 0 || (next != nil && string(key) >= next.To) {
			next = g.ranges.After(string(key))
		}
		last = key
		if next != nil && string(key) >= next.From {
			hits = append(hits, string(key))
		}
	}
	if len(hits) == 0 {
		return
	}
	g.changes.Add(1)
	slices.Sort(hits)
	for len(hits) > 0 {
		gap := *g.ranges.After(hits[0])
		n, _ := slices.BinarySearch(hits, gap.To)
		g.cut(gap, hits[:n])
		hits = hits[n:]
	}
	g.evict()
}

// cut takes sorted keys out of a gap. It keeps the gap's ends and the widest parts between the keys, such as that between
// two priorities of a queue.
func (g *gaps) cut(gap protocol.KeyRange[int], keys []string) {
	g.ranges.Remove(gap.From, gap.To)
	cuts := gap.Value + 1
	if cuts == gapCuts {
		return
	}
	g.ranges.Set(gap.From, keys[0], cuts)
	g.ranges.Set(keys[len(keys)-1]+"\x00", gap.To, cuts)
	type part struct{ first, sharedBytes int }
	parts := make([]part, len(keys)-1)
	for i := range parts {
		n := 0
		for n < min(len(keys[i]), len(keys[i+1])) && keys[i][n] == keys[i+1][n] {
			n++
		}
		parts[i] = part{i, n}
	}
	slices.SortFunc(parts, func(a, b part) int { return cmp.Or(a.sharedBytes-b.sharedBytes, a.first-b.first) })
	for _, p := range parts[:min(len(parts), gapParts-2)] {
		g.ranges.Set(keys[p.first]+"\x00", keys[p.first+1], cuts)
	}
}

// beginIngest is beginCommit for a table, whose keys are not at hand.
func (g *gaps) beginIngest() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.changes.Add(1)
	g.ranges, g.ingesting = protocol.KeyRanges[int]{}, true
}

func (g *gaps) endCommit() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.scans {
		s.noteCommit()
	}
	g.applying, g.ingesting = nil, false
}

func (g *gaps) evict() {
	for g.ranges.Bytes() > g.bytesMax {
		gap := cmp.Or(g.ranges.After(g.evicted), g.ranges.After(""))
		g.evicted = gap.To
		g.changes.Add(1)
		g.ranges.Remove(gap.From, gap.To)
	}
}

// add records a gap, which absorbs those that it touches.
func (g *gaps) add(from, to string) {
	if from >= to {
		return
	}
	if before := g.ranges.Before(from); before != nil && before.To >= from {
		from = before.From
	}
	if after := g.ranges.After(to); after != nil && after.From <= to {
		to = after.To
	}
	g.ranges.Set(from, to, 0)
}

// gapScan is a running scan of the newest rows with from <= key < to.
type gapScan struct {
	gaps     *gaps
	from, to string
	// known are gaps in which its iterator sees no row.
	known protocol.KeyRangesView[int]
	// putFrom and putTo enclose the puts to its range that it may have missed. putTo is empty if there are none. The
	// lock of gaps guards both.
	putFrom, putTo string
}

// newIter begins a scan with an iterator from open. Unless it fails, the caller must end the scan.
func (g *gaps) newIter(from, to []byte, open func() (*pebble.Iterator, error)) (*pebble.Iterator, *gapScan, error) {
	for {
		s := &gapScan{gaps: g, from: string(from), to: string(to)}
		// The lock does not cover open, which may sort all range deletions of the memtable while commits wait.
		g.mu.Lock()
		s.known = g.ranges.Snapshot()
		changes := g.changes.Load()
		g.scans = append(g.scans, s)
		g.mu.Unlock()
		it, err := open()
		if err == nil && changes == g.changes.Load() {
			return it, s, nil
		}
		s.end()
		if err == nil {
			err = it.Close() // it may see rows in the known gaps
		}
		if err != nil {
			return nil, nil, err
		}
	}
}

func (s *gapScan) end() {
	g := s.gaps
	g.mu.Lock()
	defer g.mu.Unlock()
	i := slices.Index(g.scans, s)
	g.scans = slices.Delete(g.scans, i, i+1)
}

// noteCommit adds the puts of the running commit to those that the scan may have missed.
func (s *gapScan) noteCommit() {
	if s.gaps.ingesting {
		s.putFrom, s.putTo = s.from, s.to
	}
	for key := range putKeys(s.gaps.applying) {
		if string(key) < s.from || string(key) >= s.to {
			continue
		}
		if s.putTo == "" || string(key) < s.putFrom {
			s.putFrom = string(key)
		}
		if string(key) >= s.putTo {
			s.putTo = string(key) + "\x00"
		}
	}
}

// found records that the scan has seen no row with from <= key < to.
func (s *gapScan) found(from, to string) {
	g := s.gaps
	g.mu.Lock()
	defer g.mu.Unlock()
	s.noteCommit()
	if s.putTo == "" {
		g.add(from, to)
	} else {
		g.add(from, min(to, s.putFrom))
		g.add(max(from, s.putTo), to)
	}
	g.evict()
}
