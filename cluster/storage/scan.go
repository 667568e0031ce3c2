package storage

import (
	"bytes"
	"cmp"

	"github.com/cockroachdb/pebble/v2"
)

// rowScan is one call of Scan or ScanBack.
type rowScan struct {
	reader pebble.Reader
	// version is the version of the tables' damage before the reader got its view.
	version  uint64
	from, to []byte
	back     bool
	visit    func(key, value []byte) error

	// last is the key of the last visit, after which the scan continues if it meets a damaged table.
	last     []byte
	visited  bool
	visiting bool
	// result ends the scan, and is no failure of the store.
	result error
}

func (e *Engine) scan(s *rowScan) (err error) {
	e.open.RLock()
	defer e.open.RUnlock()
	if e.closed {
		return ErrClosed
	}
	defer func() {
		if s.visiting {
			return // a panic in visit belongs to the caller
		}
		if r := recover(); r != nil {
			err = e.failure.caught(r)
		}
	}()
	defer e.values.log.Unpin(e.values.log.Pin())
	// interrupted is the error after which a scan of the newest rows has continued at a later moment.
	var interrupted error
	err = e.tables.around(func() error {
		err := e.scanRest(s)
		if err != nil && s.visited && s.reader == pebble.Reader(e.db) {
			interrupted = err
		}
		return err
	})
	if s.result == nil {
		err = cmp.Or(err, interrupted)
	}
	if err != nil {
		return e.failure.fail("read rows", err)
	}
	return cmp.Or(s.result, e.failure.halted())
}

// scanRest visits the remaining rows, up to the first damage. It returns only the errors of Pebble.
func (e *Engine) scanRest(s *rowScan) (err error) {
	from, to := s.from, s.to
	switch {
	case s.visited && s.back:
		to = bytes.Clone(s.last)
	case s.visited:
		from = successor(s.last)
	}
	it, gaps, err := e.newIter(s.reader, from, to)
	if err != nil {
		return err
	}
	defer func() {
		if gaps != nil {
			gaps.end()
		}
		e.gaps.steps.Add(it.Stats().InternalStats.PointCount)
		if closeErr := it.Close(); err == nil && s.result == nil { // it returns the iterator's error
			err = closeErr
		}
	}()
	lost := e.damage.tables.first(s.version, from, to, s.back)
	switch {
	case lost == nil:
	case s.back && (to == nil || bytes.Compare(lost.To, to) < 0):
		from = lost.To
	case !s.back && bytes.Compare(from, lost.From) < 0:
		to = lost.From
	default:
		// The scan starts inside the lost range.
		s.result = e.damage.readError(lost.damage())
		return nil
	}
	if gaps != nil {
		err = e.visitAround(s, it, gaps, string(from), string(to))
	} else {
		it.SetBounds(from, to)
		err = e.visitAll(s, it, nil)
	}
	if err != nil {
		return err
	}
	// The visitor wants more rows. Ending without an error would pass the lost ones off as absent.
	if s.result == nil && lost != nil {
		s.result = e.damage.readError(lost.damage())
	}
	return nil
}

// newIter returns an iterator, with the gaps of its view if it can have any. A snapshot may have rows in today's gaps.
func (e *Engine) newIter(reader pebble.Reader, from, to []byte) (*pebble.Iterator, *gapScan, error) {
	bounds := &pebble.IterOptions{LowerBound: from, UpperBound: to}
	if reader != pebble.Reader(e.db) || !mayHaveGaps(from) || to == nil {
		it, err := reader.NewIter(bounds)
		return it, nil, err
	}
	return e.gaps.newIter(from, to, func() (*pebble.Iterator, error) { return reader.NewIter(bounds) })
}

// visitAround visits the rows with from <= key < to. It seeks over the known gaps, and records new ones.
func (e *Engine) visitAround(s *rowScan, it *pebble.Iterator, gaps *gapScan, from, to string) error {
	// A run is the keys between two rows. Its cost is the steps of the iterator since runStart, and its seeks.
	var runStart, seeks uint64
	// endRun ends a run at a row, or with nil at the end of the range.
	endRun := func(row []byte) {
		steps := it.Stats().InternalStats.PointCount
		if steps-runStart+seeks*seekSteps >= gapSteps {
			low, high := s.last, row
			if s.back {
				low, high = high, low
			}
			gapFrom := from
			if low != nil {
				gapFrom = string(low) + "\x00"
			}
			gaps.found(gapFrom, cmp.Or(string(high), to))
		}
		runStart, seeks = steps, 0
	}
	for restFrom, restTo := from, to; restFrom < restTo; seeks++ {
		low, high := restFrom, restTo
		gap := gaps.known.First(low, high, s.back)
		switch {
		case gap == nil:
		case s.back:
			low, restTo = gap.To, gap.From
		default:
			high, restFrom = gap.From, gap.To
		}
		if low < high {
			it.SetBounds([]byte(low), []byte(high))
			if err := e.visitAll(s, it, endRun); err != nil || s.result != nil {
				return err
			}
		}
		if gap == nil {
			break
		}
	}
	endRun(nil)
	return nil
}

// visitAll visits the rows within the iterator's bounds. It first passes each key to reached, unless that is nil.
func (e *Engine) visitAll(s *rowScan, it *pebble.Iterator, reached func(key []byte)) error {
	first, next := it.First, it.Next
	if s.back {
		first, next = it.Last, it.Prev
	}
	var buffer []byte
	for valid := first(); valid; valid = next() {
		value, err := it.ValueAndErr()
		err = cmp.Or(err, e.failure.halted())
		if err != nil {
			return err
		}
		if reached != nil {
			reached(it.Key())
		}
		if e.values.log.IsPointer(value) {
			buffer, s.result = e.readValue(it.Key(), value, buffer)
			if s.result != nil {
				return nil
			}
			value = buffer
		}
		s.last = append(s.last[:0], it.Key()...)
		s.visited, s.visiting = true, true
		s.result = s.visit(it.Key(), value)
		s.visiting = false
		if s.result != nil {
			return nil
		}
	}
	return it.Error()
}
