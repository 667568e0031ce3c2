package query

import (
	"container/heap"
	"slices"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/ranges"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// loadPauseTicks is how long a list loads nothing after it has met damage, or states that are too large to scan: a minute.
const loadPauseTicks = 1200

// cachedRead answers one question from a cached list, and loads the ranges that it lacks.
type cachedRead struct {
	cache *listCache
	list  *cachedList
	*search
	// filled is set once the question has taken its step towards a complete list.
	filled bool
	// buffer has the text of the entry that was read last.
	buffer []byte
}

// read returns the first hits of a search in the whole group, or their count. It returns false if the partitions must answer instead,
// and then leaves them the whole budget for entries.
func (c *listCache) read(l *cachedList, s *search) (all portion, ok bool) {
	defer c.trim()
	r := cachedRead{cache: c, list: l, search: s}
	if s.counts {
		return r.count()
	}
	return r.first()
}

// fillBeside loads a list's next gap beside a question that only some partitions answer. Without the cache, a filter with many
// values takes a question for every few partitions. Together, they load so much that the next such list is fast.
func (c *listCache) fillBeside(s *search) {
	l := c.open(c.state.Partitions(), s.behavior, s.index)
	if l == nil {
		return
	}
	if _, found := l.set.FirstGap(l.all.From, l.all.To); found {
		(&cachedRead{cache: c, list: l, search: s}).fill()
		c.trim()
	}
}

// count loads no range of its own, because the partitions count faster than they load. Repeated counts still complete the list.
func (r *cachedRead) count() (all portion, ok bool) {
	for _, span := range r.branches[0].Ranges {
		count, known := r.list.set.Count(span.From, span.To)
		if !known && r.fill() {
			count, known = r.list.set.Count(span.From, span.To)
		}
		if !known {
			return portion{}, false
		}
		all.count += uint64(count)
	}
	r.left.entries.Rows -= len(r.branches[0].Ranges) + int(all.count/countedPerRow)
	return all, true
}

// countedPerRow cached entries take as long to count as one row takes to read.
const countedPerRow = 500

// branchCursor is the next hit of a branch.
type branchCursor struct {
	branch *index.Branch
	// cursor is in the branch's range that precedes later.
	cursor ranges.Cursor
	later  []index.Range

	position   []byte
	offset     uint8
	entryBytes int
}

// first merges the branches. No hit is certain before the first one of each branch is known.
func (r *cachedRead) first() (all portion, ok bool) {
	cursors := make([]branchCursor, len(r.branches))
	open := &cursorHeap{descending: r.descending}
	for i := range cursors {
		c := &cursors[i]
		c.branch, c.later = &r.branches[i], r.branches[i].Ranges
		switch r.advance(c, r.limit/len(cursors)) {
		case atHit:
			open.cursors = append(open.cursors, c)
		case atGap:
			return portion{}, false
		case atEnd:
		}
	}
	heap.Init(open)
	partitions := r.cache.state.Partitions()
	for open.Len() > 0 {
		c := open.cursors[0]
		all.hits = append(all.hits, hit{pt: partitions[c.offset], position: c.position, size: c.entryBytes})
		r.left.entries.Spend(c.entryBytes)
		reached := r.advance(c, r.limit-len(all.hits))
		if reached == atEnd {
			heap.Pop(open)
		} else {
			heap.Fix(open, 0)
		}
		full := len(all.hits) == r.limit || r.left.entries.Spent()
		if reached == atGap || (full && open.Len() > 0) {
			all.next = all.hits[len(all.hits)-1].position
			break
		}
	}
	return all, true
}

// stop is where a cursor has stopped.
type stop int

const (
	atHit stop = iota
	atEnd
	// atGap: the cache lacks what follows, and this question can't load it.
	atGap
)

// advance moves a cursor to its next hit. wanted estimates how many hits the page needs from it.
func (r *cachedRead) advance(c *branchCursor, wanted int) stop {
	for {
		if e, ok := c.cursor.Next(r.buffer); ok {
			r.buffer = e.Text
			c.position = c.branch.Position(e.Text)
			c.offset, c.entryBytes = e.Source, len(e.Text)
			return atHit
		}
		from, to, lacks := c.cursor.Rest()
		switch {
		case lacks:
			if !r.fill() && !r.load(from, to, r.descending, wanted) {
				return atGap
			}
		case len(c.later) == 0:
			return atEnd
		default:
			c.cursor = r.list.set.Read(c.later[0].From, c.later[0].To, r.descending)
			c.later = c.later[1:]
		}
	}
}

// fill loads the list's next gap, and reports whether it did. Each question that meets a gap does so once, while there is room. So
// lookups of scattered values complete the list after few misses, instead of loading one value at a time.
func (r *cachedRead) fill() bool {
	l := r.list
	if r.filled || !r.cache.hasRoom() {
		return false
	}
	r.filled = true
	gap, found := l.set.FirstGap(l.filledTo, l.all.To)
	if !found {
		gap, _ = l.set.FirstGap(l.all.From, l.all.To) // a range was evicted
	}
	l.filledTo = gap
	return r.load(gap, l.all.To, false, r.cache.env.Cfg.Limits.ScanRows)
}

// readAhead is how many entries a load reads from each partition beyond the wanted ones. They cost less than the seek.
const readAhead = 6

// load reads the start of a range from all partitions, and reports whether the cache has more of the range now.
func (r *cachedRead) load(from, to []byte, descending bool, wanted int) bool {
	env := r.cache.env
	l := r.list
	span := r.cache.state.Partitions()
	if r.left.loads.Spent() || env.Tick < l.pausedUntil {
		return false
	}
	// A load is of no use unless it covers all partitions, so the budget limits its share of each, and not their number.
	share := max(min(2*wanted/len(span)+readAhead, env.Cfg.Limits.ScanRows/2/len(span)), 1)
	start := shared.Budget{Rows: env.Cfg.Limits.ScanRows + len(span)*(seekRows+2), Bytes: env.Cfg.Limits.ScanBytes}
	budget := start
	m := merge{env: env, budget: &budget, descending: descending, limit: share * len(span)}
	m.read = func(pt *apply.Partition, limit int) (*portion, error) {
		return l.readPartition(pt, index.Range{From: from, To: to}, descending, limit, &budget)
	}
	covered, err := m.readEach(span, share)
	r.left.loads.Rows -= start.Rows - budget.Rows
	r.left.loads.Bytes -= start.Bytes - budget.Bytes
	if err != nil || covered < len(span) {
		// The partitions answer instead, and report an error that concerns the question.
		l.pausedUntil = env.Tick + loadPauseTicks
		return false
	}
	loaded := m.combine()
	entries := make([]ranges.Entry, len(loaded.hits))
	for i, h := range loaded.hits {
		entries[i] = ranges.Entry{Text: h.position, Source: uint8(h.pt.Offset)}
	}
	if descending {
		slices.Reverse(entries)
	}
	switch {
	case len(loaded.next) == 0:
	case descending:
		from = loaded.next
	default:
		to = append(slices.Clip(loaded.next), 0)
	}
	l.set.Fill(from, to, entries)
	env.Reached("a cached range of a list was loaded")
	return true
}

// readPartition returns the first entries of a range in one partition. Each is its own position.
func (l *cachedList) readPartition(
	pt *apply.Partition, span index.Range, descending bool, limit int, budget *shared.Budget,
) (*portion, error) {
	if l.index == nil {
		keys := listing{
			pt: pt, kind: l.kind, keys: span, descending: descending, hidesWorkers: l.hidesWorkers, mode: listsKeys,
			limit: limit, budget: budget,
		}
		return keys.read()
	}
	return newEntryScan(pt, l.kind, []index.Branch{{Ranges: []index.Range{span}}}, descending, budget).first(limit)
}

// cursorHeap has the cursor with the first position on top.
type cursorHeap struct {
	cursors    []*branchCursor
	descending bool
}

func (h *cursorHeap) Len() int { return len(h.cursors) }

func (h *cursorHeap) Less(i, j int) bool {
	return comparePositions(h.cursors[i].position, h.cursors[j].position, h.descending) < 0
}

func (h *cursorHeap) Swap(i, j int) { h.cursors[i], h.cursors[j] = h.cursors[j], h.cursors[i] }

func (h *cursorHeap) Push(c any) { h.cursors = append(h.cursors, c.(*branchCursor)) }

func (h *cursorHeap) Pop() any {
	last := h.cursors[len(h.cursors)-1]
	h.cursors = h.cursors[:len(h.cursors)-1]
	return last
}
