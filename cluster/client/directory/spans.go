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

// spans divides all partitions into the known groups.
func (e *groupEnds) spans(partitions uint64) []span {
	e.mu.Lock()
	defer e.mu.Unlock()
	all := make([]span, 0, len(e.sorted)+1)
	first := uint64(1)
	for _, last := range e.sorted {
		if last < partitions {
			all = append(all, span{first, last})
			first = last + 1
		}
	}
	return append(all, span{first, partitions})
}
