package directory

import (
	"slices"
	"sync"
)

// span is the partitions from first to last.
type span struct{ first, last uint64 }

func (s span) size() int { return int(s.last + 1 - s.first) }

// divide returns pieces of at most size partitions; none if first is above last.
func (s span) divide(size int) (pieces []span) {
	for first := s.first; first <= s.last; first += uint64(size) {
		pieces = append(pieces, span{first, min(first+uint64(size)-1, s.last)})
	}
	return pieces
}

// groupEnds remembers the last partitions of the groups that have answered. They are only hints, because each answer
// says what it covers. Groups never merge, so none becomes wrong.
type groupEnds struct {
	mu     sync.Mutex
	sorted []uint64
}

func (e *groupEnds) learn(last uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if i, known := slices.BinarySearch(e.sorted, last); !known && last > 0 {
		e.sorted = slices.Insert(e.sorted, i, last)
	}
}

// within divides a span into the known groups.
func (e *groupEnds) within(s span) []span {
	e.mu.Lock()
	defer e.mu.Unlock()
	all := make([]span, 0, min(len(e.sorted)+1, s.size()))
	for _, last := range e.sorted {
		if s.first <= last && last < s.last {
			all = append(all, span{s.first, last})
			s.first = last + 1
		}
	}
	return append(all, s)
}
