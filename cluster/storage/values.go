package storage

import (
	"cmp"
	"context"
	"errors"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage/internal/valuelog"
	"github.com/ringmaster/ringmaster/internal/feature"
)

// valuesFormat is the first format with value files.
var valuesFormat = feature.ValueFiles.Level()

// values is the part of a store that keeps large values outside Pebble.
type values struct {
	log       *valuelog.Log
	writer    *valuelog.Writer
	collector *valuelog.Collector
}

// openValues follows the opening of Pebble, and precedes the first read of a row.
func (e *Engine) openValues() (err error) {
	v := &e.values
	e.damage.db = e.db
	e.points = pointReads{db: e.db, cacheBytes: uint64(e.cfg.CacheBytes)}
	e.tables = tableRepair{
		failure: &e.failure, db: e.db, opts: e.opts, parity: e.parity, values: v, identity: &e.identity, damage: &e.damage,
		readOnly: e.readOnly,
	}
	v.log, err = valuelog.Open(e.db, e.failure.fs, e.cfg.Dir)
	if err == nil {
		v.writer = valuelog.NewWriter(v.log)
		v.writer.FileBytes = cmp.Or(uint64(max(e.cfg.ValueFileBytes, 0)), v.writer.FileBytes)
		v.writer.GroupBytes = cmp.Or(uint64(max(e.cfg.ValueGroupBytes, 0)), v.writer.GroupBytes)
		v.collector, err = valuelog.NewCollector(v.writer, valuesHost{e})
	}
	if err != nil {
		return e.failure.fail("open the value files", err)
	}
	return e.damage.loadTables(e.Get)
}

// close ignores errors, because every value that a row refers to was synced.
func (v *values) close() {
	if v.log != nil {
		_ = v.writer.Close()
		_ = v.log.Close()
	}
}

// separate returns writes as Pebble gets them. The caller holds the lock of the values' writer.
func (e *Engine) separate(writes []*rows.Write) ([]*rows.Write, error) {
	if e.identity.format() < valuesFormat {
		return writes, nil
	}
	separated, err := e.values.writer.Separate(writes)
	if err != nil {
		return nil, e.failure.fail("write a value file", err)
	}
	return separated, nil
}

// readValue returns the value of a row with a pointer, in buffer if it fits.
func (e *Engine) readValue(key, pointer, buffer []byte) ([]byte, error) {
	value, err := e.values.log.Read(pointer, buffer)
	if err == nil {
		return value, nil
	}
	damage, ok := errors.AsType[*valuelog.DamageError](err)
	if !ok {
		return nil, e.failure.fail("read a value", err)
	}
	// If the row's newest version cannot be read either, the check records that.
	if added, _ := e.damage.recordValue(key, damage); added {
		e.damage.suspect(damage.File)
	}
	return nil, e.damage.readError(damage.Damage(key))
}

// CollectValues returns the space of dead values, which a Store does in the background.
func (e *Engine) CollectValues() (err error) {
	e.open.RLock()
	defer e.open.RUnlock()
	if e.closed {
		return ErrClosed
	}
	defer e.failure.guard(&err)
	err = e.tables.around(func() error {
		_, err := e.values.collector.Sweep(context.Background())
		return err
	})
	if err != nil {
		return e.failure.fail("collect value files", err)
	}
	return nil
}

// collectValues starts to return the space of dead values in the background.
func (e *Engine) collectValues() (stop func()) {
	if e.cfg.DisableCompactions {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		var err error
		defer e.failure.guard(&err)
		err = e.tables.around(func() error { return e.values.collector.Run(ctx) })
		if err != nil {
			_ = e.failure.fail("collect value files", err)
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

// valuesHost implements valuelog.Host.
type valuesHost struct{ engine *Engine }

// Err implements valuelog.Host.
func (h valuesHost) Err() error { return h.engine.failure.err() }

// Damaged implements valuelog.Host.
func (h valuesHost) Damaged(key []byte, damage *valuelog.DamageError) error {
	_, err := h.engine.damage.recordValue(key, damage)
	return err
}

// HasRoom implements valuelog.Host. It leaves as much as compactions do.
func (h valuesHost) HasRoom(bytes uint64) bool {
	e := h.engine
	return !sparingFS{FS: e.failure.fs, dir: e.cfg.Dir}.lacks(e.compactions.floor.Load() + bytes)
}
