package history

import (
	"math"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	// Skip returns multiples of alignment, so a number shows where a gap can precede it.
	alignment = 1 << 16
	// skippedMin is above every counter that started at 0, and below every time after 1970.
	skippedMin = 1 << 40
	// A counter that leads the time by more than leadMax shows that a clock was or is wrong. It skips lostMax numbers.
	leadMax = 1 << 20
	lostMax = 1 << 24
	// firstEntryLag is how long before its first entry a master may take its first number. A restart takes longer.
	firstEntryLag = int64(time.Second)
)

// Skip returns the value from which a counter continues in a new era. last is its value in the log, and now the
// cluster's time in nanoseconds.
//
// The result is about the time in microseconds. No counter advances that fast, so the result exceeds all numbers of lost
// entries, unless their era began at a later time.
func Skip(last uint64, now int64) uint64 {
	start := uint64(max(now/1e3, skippedMin))
	if last > start+leadMax {
		start = last + lostMax
	}
	return max(last, start-start%alignment)
}

// RunStart returns the lowest number from which a counter has surely used all numbers up to n.
func RunStart(n uint64) uint64 {
	if n <= skippedMin {
		return 1
	}
	return n - (n-1)%alignment
}

// Follows reports whether a counter can use n directly after previous.
func Follows(previous, n uint64) bool { return n == previous+1 || (n > previous && n == RunStart(n)) }

// FirstNumber returns the lowest number that the master of a term can have used, given the eras up to that term.
func FirstNumber(term uint64, eras []*messages.LogMark) uint64 {
	if len(eras) == 0 || eras[len(eras)-1].GetTerm() < term {
		return math.MaxUint64 // the term has no entry with effects
	}
	return Skip(0, eras[len(eras)-1].GetTime()-firstEntryLag)
}
