package storage

import (
	"io"
	"maps"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage/internal/valuelog"
)

// Get returns a copy of the value at key, as of the newest commit.
func (e *Engine) Get(key []byte) (value []byte, found bool, err error) {
	return e.get(e.db, e.damage.tables.version(), key)
}

// Scan calls visit for the rows with from <= key < to in order, as of one moment. It
// stops at the first error of visit and returns it. Key and value are valid during visit.
// Damaged rows fail Scan and Get as rows.Damage describes. Any other disk error ends the store.
func (e *Engine) Scan(from, to []byte, visit func(key, value []byte) error) error {
	return e.scan(&rowScan{reader: e.db, version: e.damage.tables.version(), from: from, to: to, visit: visit})
}

// ScanBack is Scan in descending order.
func (e *Engine) ScanBack(from, to []byte, visit func(key, value []byte) error) error {
	return e.scan(&rowScan{reader: e.db, version: e.damage.tables.version(), from: from, to: to, back: true, visit: visit})
}

// Snapshot returns an unchanging view of the rows. It retains disk space, so close it
// soon.
func (e *Engine) Snapshot() rows.Snapshot {
	e.open.RLock()
	defer e.open.RUnlock()
	v := &view{engine: e, version: e.damage.tables.version()}
	if !e.closed {
		v.pin = e.values.log.Pin()
		v.snapshot = e.db.NewSnapshot()
		v.pin = e.values.log.Narrow(v.pin)
		e.views.add(v)
	}
	return v
}

func (e *Engine) get(from pebble.Reader, version uint64, key []byte) (value []byte, found bool, err error) {
	e.open.RLock()
	defer e.open.RUnlock()
	if e.closed {
		return nil, false, ErrClosed
	}
	return e.getRow(from, version, key)
}

// getRow is get for a caller that keeps the store open.
func (e *Engine) getRow(from pebble.Reader, version uint64, key []byte) (value []byte, found bool, err error) {
	defer e.failure.guard(&err)
	defer e.values.log.Unpin(e.values.log.Pin())
	var v []byte
	var closer io.Closer
	err = e.tables.around(func() (err error) {
		v, closer, err = e.points.get(from, key)
		return err
	})
	if closer != nil {
		defer closer.Close() // it has no error of its own
	}
	if halted := e.failure.halted(); halted != nil {
		return nil, false, halted
	}
	if err != nil {
		return nil, false, e.failure.fail("read a row", err)
	}
	if lost := e.damage.tables.at(version, key); lost != nil {
		return nil, false, e.damage.readError(lost.damage())
	}
	switch {
	case closer == nil:
		return nil, false, nil
	case !e.values.log.IsPointer(v):
		return append(make([]byte, 0, len(v)), v...), true, nil
	}
	value, err = e.readValue(key, v, nil)
	return value, err == nil, err
}

// view implements rows.Snapshot. It is used by one goroutine at a time.
type view struct {
	engine *Engine
	// snapshot is nil after the view was closed, or if the store was already closed when
	// the view was created.
	snapshot *pebble.Snapshot
	pin      valuelog.Pin
	// version is the version of the tables' damage when the view was created.
	version uint64
}

// Get implements rows.Snapshot.
func (v *view) Get(key []byte) (value []byte, found bool, err error) {
	if v.snapshot == nil {
		return nil, false, ErrClosed
	}
	return v.engine.get(v.snapshot, v.version, key)
}

// Scan implements rows.Snapshot.
func (v *view) Scan(from, to []byte, visit func(key, value []byte) error) error {
	if v.snapshot == nil {
		return ErrClosed
	}
	return v.engine.scan(&rowScan{reader: v.snapshot, version: v.version, from: from, to: to, visit: visit})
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
	err = e.tables.around(func() (err error) {
		bytes, err = e.db.EstimateDiskUsage(from, to)
		return err
	})
	if err != nil {
		return 0, e.failure.fail("estimate the size of rows", err)
	}
	return bytes + e.values.collector.EstimateBytes(from, to), nil
}
