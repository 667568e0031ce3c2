package library

import (
	"cmp"
	"iter"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Scans of unwritten writes
//
// Three layers of writes lie on an actor's stored entries: those of the running turn, those of the earlier turns of its
// batch, and those that wait for the next write of rows. Each layer is a map, which is all that a point read needs.
// The first scan of a bucket sorts that bucket's writes into a [SortedWrites], and later writes go to both.
//
// Order alone does not make a queue cheap. Its scan would still pass each deletion, and each entry below that a deletion
// hides. So a scan that has passed many of them replaces them with one deleted range, which the next scan jumps over.
// That range states only what the scan saw: no entry is visible there. A put splits it, and it ends with its layer.

// SortedWrites are one layer's writes to one bucket, in the order of their keys. It is safe for concurrent use.
type SortedWrites struct {
	bucket string
	mu     sync.Mutex
	ranges protocol.KeyRanges[Write]
}

// Write is a put or a deletion.
type Write struct {
	Value   []byte
	Deleted bool
}

// SortedBuckets has a layer's [SortedWrites] for the buckets that were scanned. Its zero value is empty. The layer must
// reset it whenever it drops a write.
type SortedBuckets map[string]*SortedWrites

// Of returns the sorted writes to a bucket. The first call gets them from writes.
func (b *SortedBuckets) Of(bucket string, writes iter.Seq2[string, Write]) *SortedWrites {
	s := (*b)[bucket]
	if s == nil {
		s = &SortedWrites{bucket: bucket}
		for key, w := range writes {
			s.add(key, w)
		}
		if *b == nil {
			*b = SortedBuckets{}
		}
		(*b)[bucket] = s
	}
	return s
}

// Add records a further write of the layer.
func (b SortedBuckets) Add(bucket, key string, w Write) {
	if s := b[bucket]; s != nil {
		s.add(key, w)
	}
}

func (s *SortedWrites) add(key string, w Write) {
	end := key + "\x00"
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ranges.Set(end[:len(key)], end, w)
}

// joinDeleted records that a scan has found no entry in a range. Writes since the start of that scan are all in s, so only a
// put there can prove it wrong.
func (s *SortedWrites) joinDeleted(from, to string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for r := s.ranges.After(from); r != nil && r.From < to; r = s.ranges.After(r.To) {
		if !r.Value.Deleted {
			return
		}
		from, to = min(from, r.From), max(to, r.To)
	}
	s.ranges.Set(from, to, Write{Deleted: true})
}

// ScanFunc is the Scan of a [Store].
type ScanFunc func(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error

const (
	// joinedDeletions is the number of deletions and hidden entries in a row that is worth a deleted range.
	joinedDeletions = 8
	// hiddenMax entries under one deleted range cost about as much as a new scan that starts behind it.
	hiddenMax = 4
)

// afterAllKeys stands in for a missing upper limit. It is longer than any key.
var afterAllKeys = strings.Repeat("\xff", 4<<10)

// Scan is the Scan of a [Store] that has these writes on top of the entries below, which is nil if there are none. It
// ignores writes that are added while it runs.
func (s *SortedWrites) Scan(below ScanFunc, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	s.mu.Lock()
	writes := s.ranges.Snapshot()
	s.mu.Unlock()
	if writes.Empty() && below != nil {
		return below(s.bucket, from, to, reverse, visit)
	}
	m := &merge{owner: s, writes: writes, from: string(from), to: string(to), reverse: reverse, visit: visit}
	if len(to) == 0 {
		m.to = afterAllKeys
	}
	end := m.to
	m.start = m.from
	if reverse {
		m.start, end = m.to, m.from
	}
	m.next = writes.First(m.from, m.to, reverse)
	for m.jumps = below != nil; m.jumps; {
		m.jumps = false
		for m.next != nil && m.next.Value.Deleted && m.startsInNext() {
			m.pass()
		}
		if m.from >= m.to {
			break
		}
		var limit []byte
		if m.to != afterAllKeys {
			limit = []byte(m.to)
		}
		if err := below(s.bucket, []byte(m.from), limit, reverse, m.visitBelow); err != nil {
			return err
		}
	}
	for m.next != nil && !m.ended {
		m.pass()
	}
	if m.skipped >= joinedDeletions {
		m.joinRun(end)
	}
	return nil
}

// merge is one call of [SortedWrites.Scan].
type merge struct {
	owner   *SortedWrites
	writes  protocol.KeyRangesView[Write]
	reverse bool
	visit   func(key, value []byte) bool
	// from and to are the part of the scan's range behind the writes that it has passed. next is the first write there.
	from, to string
	next     *protocol.KeyRange[Write]
	// hidden counts the entries under next. jumps is set if the scan below was stopped to continue behind next.
	hidden int
	jumps  bool
	ended  bool
	// start is the limit at which the scan has begun, and last the key of its last visit.
	start string
	last  []byte
	// skipped counts the deletions and hidden entries since then.
	skipped int
}

func (m *merge) startsInNext() bool {
	if m.reverse {
		return m.next.To >= m.to
	}
	return m.next.From <= m.from
}

// visitBelow takes the next entry below the writes.
func (m *merge) visitBelow(key, value []byte) bool {
	for m.next != nil && !m.ended {
		less, greater := string(key) < m.next.From, string(key) >= m.next.To
		switch {
		case (less && m.reverse) || (greater && !m.reverse):
			m.pass()
		case less || greater:
			return m.yield(key, value)
		case !m.next.Value.Deleted:
			m.pass()
			return !m.ended
		default:
			m.skipped++
			m.hidden++
			m.jumps = m.hidden == hiddenMax
			if m.jumps {
				m.pass()
			}
			return !m.jumps
		}
	}
	return !m.ended && m.yield(key, value)
}

// pass moves behind the next write, and visits it if it is a put.
func (m *merge) pass() {
	w := m.next
	if m.reverse {
		m.to = w.From
	} else {
		m.from = w.To
	}
	m.next = m.writes.First(m.from, m.to, m.reverse)
	m.hidden = 0
	if w.Value.Deleted {
		m.skipped++
	} else {
		m.yield([]byte(w.From), w.Value.Value)
	}
}

func (m *merge) yield(key, value []byte) bool {
	if m.skipped >= joinedDeletions {
		if m.reverse {
			m.joinRun(string(key) + "\x00")
		} else {
			m.joinRun(string(key))
		}
	}
	m.skipped = 0
	m.last = append(m.last[:0], key...)
	m.ended = !m.visit(key, value)
	return !m.ended
}

// joinRun turns the keys between the last visit and a limit into one deleted range.
func (m *merge) joinRun(limit string) {
	switch {
	case m.reverse:
		m.owner.joinDeleted(limit, cmp.Or(string(m.last), m.start))
	case m.last == nil:
		m.owner.joinDeleted(m.start, limit)
	default:
		m.owner.joinDeleted(string(m.last)+"\x00", limit)
	}
}
