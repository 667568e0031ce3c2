package valuelog

import "math"

// Pin prevents the deletion of the files that a reader may find in pointers. The reader got its view
// of the rows between the epochs from and to, so the pin covers a file f if
//
//	from < f.retired and f.born <= to
type Pin struct{ from, to uint64 }

// Pin must be called before rows are read, and Unpin after the last of their values.
func (l *Log) Pin() Pin {
	s := &l.files
	s.mu.Lock()
	defer s.mu.Unlock()
	p := Pin{s.epoch, math.MaxUint64}
	s.readers[p]++
	return p
}

// Narrow replaces the pin of a reader that has taken its snapshot. Files that are created from
// now on can be deleted while it reads.
func (l *Log) Narrow(p Pin) Pin {
	s := &l.files
	s.mu.Lock()
	narrow := Pin{p.from, s.epoch}
	s.readers[narrow]++
	s.mu.Unlock()
	l.Unpin(p)
	return narrow
}

// Unpin ends a pin.
func (l *Log) Unpin(p Pin) {
	s := &l.files
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readers[p]--
	if s.readers[p] == 0 {
		delete(s.readers, p)
	}
}

// checkPins asserts that no pin was ended twice, which could cancel the equal pin of another reader. The caller holds mu.
func (s *files) checkPins() error {
	for p, readers := range s.readers {
		if readers <= 0 {
			return Violation("the pin of the epochs %d to %d has %d readers", p.from, p.to, readers)
		}
	}
	return nil
}

// needed reports whether a reader may have a pointer into a retired file. The caller holds mu.
func (s *files) needed(f *file) bool {
	for p := range s.readers {
		if p.from < f.retired && f.born <= p.to {
			return true
		}
	}
	return false
}
