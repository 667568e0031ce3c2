package shared

import (
	"cmp"
	"slices"
)

// passScanRows is about a millisecond of reading. A call takes about four passes.
const passScanRows = 1000

// Scans makes lists and lookups yield to calls. Nothing is written or sent before a pass ends, so a pass starts no
// further scan once it has read passScanRows.
type Scans struct {
	// rows is what this pass has read, and count numbers all scans.
	rows  int
	count uint64
	// waiting are the replicas that were refused in this pass.
	waiting []*Env
	// owed may start one scan in any case, so that a busy group can't starve the others.
	owed *Env
}

// MayScan reports whether a list or lookup may run now. If not, the replica is woken in the next pass.
func (e *Env) MayScan() bool {
	s := &e.Scans
	if s.owed == e {
		s.owed = nil
		return true
	}
	if s.rows < passScanRows {
		return true
	}
	if !slices.Contains(s.waiting, e) {
		s.waiting = append(s.waiting, e)
	}
	return false
}

// Scanned counts the rows that a list or lookup has read.
func (e *Env) Scanned(rows int) {
	e.Scans.rows += rows
	e.Scans.count++
	e.lastScan = e.Scans.count
}

// PassEnded wakes the waiting replicas, starting with the one whose last scan is the oldest.
func (s *Scans) PassEnded() {
	s.rows = 0
	if len(s.waiting) == 0 {
		return
	}
	slices.SortStableFunc(s.waiting, func(a, b *Env) int { return cmp.Compare(a.lastScan, b.lastScan) })
	s.owed = s.waiting[0]
	for _, e := range s.waiting {
		e.Wake()
	}
	s.waiting = nil
}
