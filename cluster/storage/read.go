package storage

import (
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage/internal/valuelog"
)

// Get returns a copy of the value at key, as of the newest commit.
func (e *Engine) Get(key []byte) (value []byte, found bool, err error) {
	return e.get(e.db, key)
}

// Scan calls visit for the rows with from <= key < to in order, as of one moment. It
// stops at the first error of visit and returns it. Key and value are valid during visit.
// A disk error in Scan or Get ends the store like any other.
func (e *Engine) Scan(from, to []byte, visit func(key, value []byte) error) error {
	return e.scan(e.db, from, to, false, visit)
}

// ScanBack is Scan in descending order.
func (e *Engine) ScanBack(from, to []byte, visit func(key, value []byte) error) error {
	return e.scan(e.db, from, to, true, visit)
}

// Snapshot returns an unchanging view of the rows. It retains disk space, so close it
// soon.
func (e *Engine) Snapshot() rows.Snapshot {
	e.open.RLock()
	defer e.open.RUnlock()
	v := &view{engine: e}
	if !e.closed {
		v.pin = e.values.log.Pin()
		v.snapshot = e.db.NewSnapshot()
		v.pin = e.values.log.Narrow(v.pin)
		e.views.add(v)
	}
	return v
}

func (e *Engine) get(from pebble.Reader, key []byte) (value []byte, found bool, err error) {
	e.open.RLock()
	defer e.open.RUnlock()
	if e.closed {
		return nil, false, ErrClosed
	}
	defer e.failure.guard(&err)
	defer e.values.log.Unpin(e.values.log.Pin())
	v, closer, err := from.Get(key)
	if halted := e.failure.halted(); halted != nil {
		if err == nil {
			_ = closer.Close() // the failure is what matters
		}
		return nil, false, halted
	}
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, e.failure.fail("read a row", err)
	}
	if !e.values.log.IsPointer(v) {
		return append(make([]byte, 0, len(v)), v...), true, closer.Close()
	}
	value, err = e.readValue(v, nil)
	err = errors.Join(err, closer.Close())
	return value, err == nil, err
}

func (e *Engine) scan(reader pebble.Reader, from, to []byte, back bool, visit func(key, value []byte) error) (err error) {
	e.open.RLock()
	defer e.open.RUnlock()
	if e.closed {
		return ErrClosed
	}
	visiting := false
	defer func() {
		if visiting {
			return // a panic in visit belongs to the caller
		}
		if r := recover(); r != nil {
			err = e.failure.caught(r)
		}
	}()
	defer e.values.log.Unpin(e.values.log.Pin())
	it, err := reader.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return e.failure.fail("read rows", err)
	}
	defer func() {
		if closeErr := it.Close(); err == nil && closeErr != nil {
			err = e.failure.fail("read rows", closeErr)
		}
	}()
	first, next := it.First, it.Next
	if back {
		first, next = it.Last, it.Prev
	}
	var buffer []byte
	for valid := first(); valid; valid = next() {
		value, err := it.ValueAndErr()
		if err != nil {
			return e.failure.fail("read rows", err)
		}
		if err := e.failure.halted(); err != nil {
			return err
		}
		if e.values.log.IsPointer(value) {
			if buffer, err = e.readValue(value, buffer); err != nil {
				return err
			}
			value = buffer
		}
		visiting = true
		err = visit(it.Key(), value)
		visiting = false
		if err != nil {
			return err
		}
	}
	return e.failure.halted() // the iterator's error is returned by its Close
}

// view implements rows.Snapshot. It is used by one goroutine at a time.
type view struct {
	engine *Engine
	// snapshot is nil after the view was closed, or if the store was already closed when
	// the view was created.
	snapshot *pebble.Snapshot
	pin      valuelog.Pin
}

// Get implements rows.Snapshot.
func (v *view) Get(key []byte) (value []byte, found bool, err error) {
	if v.snapshot == nil {
		return nil, false, ErrClosed
	}
	return v.engine.get(v.snapshot, key)
}

// Scan implements rows.Snapshot.
func (v *view) Scan(from, to []byte, visit func(key, value []byte) error) error {
	if v.snapshot == nil {
		return ErrClosed
	}
	return v.engine.scan(v.snapshot, from, to, false, visit)
}

// Close implements rows.Snapshot.
func (v *view) Close() (err error) {
	e := v.engine
	e.open.RLock()
	defer e.open.RUnlock()
	if v.snapshot == nil || !e.views.remove(v) {
		return nil // the store was closed, and the view with it
	}
	defer e.failure.guard(&err)
	snapshot := v.snapshot
	v.snapshot = nil
	e.values.log.Unpin(v.pin)
	return snapshot.Close()
}

// views are the open snapshots of a store. The remaining ones are closed with it.
type views struct {
	mu   sync.Mutex
	open map[*view]struct{}
}

func newViews() views { return views{open: map[*view]struct{}{}} }

func (vs *views) add(v *view) {
	vs.mu.Lock()
	vs.open[v] = struct{}{}
	vs.mu.Unlock()
}

func (vs *views) remove(v *view) bool {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	_, found := vs.open[v]
	delete(vs.open, v)
	return found
}

// list returns the open views.
func (vs *views) list() []*view {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	return slices.Collect(maps.Keys(vs.open))
}

// closeAll is called when the store is no longer in use.
func (vs *views) closeAll() {
	for v := range maps.Keys(vs.open) {
		_ = v.snapshot.Close() // it only fails if it is closed twice, which remove prevents
	}
	clear(vs.open)
}

// EstimateBytes returns the approximate disk usage of the rows with from <= key < to,
// without rows that are only in memory. Large values count after a few seconds.
func (s *Store) EstimateBytes(from, to []byte) (bytes uint64, err error) {
	e := s.engine
	e.open.RLock()
	defer e.open.RUnlock()
	if e.closed {
		return 0, ErrClosed
	}
	defer e.failure.guard(&err)
	bytes, err = e.db.EstimateDiskUsage(from, to)
	if err != nil {
		return 0, e.failure.fail("estimate the size of rows", err)
	}
	return bytes + e.values.collector.EstimateBytes(from, to), nil
}
