package storage

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage/internal/parity"
)

// bulk implements rows.Bulk with a table file that Pebble ingests. Its rows reach the disk
// once. Ordinary writes go to the log, then to level 0, then through compactions.
type bulk struct {
	store *Store
	path  string
	// idle is closed when the newest background step has ended.
	idle chan struct{}

	mu sync.Mutex
	// table is nil before the first row and after the end.
	table *sstable.Writer
}

// NewBulk starts a large write that bypasses the write-ahead log.
func (s *Store) NewBulk() rows.Bulk {
	b := &bulk{store: s, path: s.engine.temporaryPath(), idle: make(chan struct{})}
	close(b.idle)
	return b
}

// temporaryPath returns a new name of the kind that Pebble removes when it opens the store.
func (e *Engine) temporaryPath() string {
	return e.opts.FS.PathJoin(e.cfg.Dir, fmt.Sprintf("temporary.%06d.dbtmp", e.bulkNumber.Add(1)))
}

// then runs a step in the background, after the earlier ones.
func (b *bulk) then(step func()) {
	before := b.idle
	idle := make(chan struct{})
	b.idle = idle
	go func() {
		defer close(idle)
		<-before
		step()
	}()
}

// Add implements rows.Bulk.
func (b *bulk) Add(puts []rows.Op, done func(error)) {
	b.then(func() { done(b.store.engine.addToBulk(b, puts)) })
}

// Submit implements rows.Bulk.
func (b *bulk) Submit() {
	q := &b.store.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.closed {
		q.bulks = append(q.bulks, queuedBulk{b, len(q.writes)})
		q.wake.Signal()
	}
}

// Discard implements rows.Bulk.
func (b *bulk) Discard() { b.then(b.remove) }

// remove deletes the unfinished file.
func (b *bulk) remove() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if e := b.store.engine; b.table != nil {
		_ = b.table.Close()          // the breaker records a failure of the disk
		_ = e.opts.FS.Remove(b.path) // or else the next start removes it
		b.table = nil
		e.bulks.Delete(b)
	}
}

func (e *Engine) addToBulk(b *bulk, puts []rows.Op) (err error) {
	e.open.RLock()
	defer e.open.RUnlock()
	if e.closed {
		return ErrClosed
	}
	defer e.failure.guard(&err)
	if err := e.failure.err(); err != nil || len(puts) == 0 {
		return err
	}
	if b.table == nil {
		f, err := e.opts.FS.Create(b.path, parity.Ingested)
		if err != nil {
			return e.failure.fail("create a table file", err)
		}
		b.table = sstable.NewWriter(&tableFile{file: f}, e.opts.MakeWriterOptions(len(e.opts.Levels)-1, e.db.TableFormat()))
		e.bulks.Store(b, nil)
	}
	for _, put := range puts {
		if err := b.table.Set(put.Key, put.Value); err != nil {
			return e.failure.fail("write a table file", err)
		}
	}
	return e.failure.err()
}

// ingest makes the rows of a bulk visible and durable. It is called by the committing goroutine.
func (e *Engine) ingest(b *bulk) (err error) {
	<-b.idle
	if err := e.failure.err(); err != nil || b.table == nil {
		return err
	}
	defer e.failure.guard(&err)
	e.bulks.Delete(b)
	// An ingested file is durable at once, so earlier writes must be durable before.
	if err := errors.Join(b.table.Close(), e.db.LogData(nil, pebble.Sync), e.failure.err()); err != nil {
		return e.failure.fail("write a table file", err)
	}
	var stats pebble.IngestOperationStats
	err = e.tables.around(func() (err error) {
		e.values.writer.Lock()
		defer e.values.writer.Unlock()
		e.gaps.beginIngest()
		defer e.gaps.endCommit()
		stats, err = e.db.IngestWithStats(context.Background(), []string{b.path})
		return err
	})
	if err != nil {
		return e.failure.fail("add a table file to the store", err)
	}
	e.counts.bytes.Add(stats.Bytes)
	return e.failure.err()
}

// tableSyncBytes is how much of a table file is written and synced at a time. A sync of the log
// waits for no more than that.
const tableSyncBytes = 256 << 10

// tableFile implements Pebble's objstorage.Writable.
type tableFile struct {
	file   vfs.File
	buffer []byte
}

// Write appends to the file.
func (f *tableFile) Write(p []byte) error {
	f.buffer = append(f.buffer, p...)
	if len(f.buffer) < tableSyncBytes {
		return nil
	}
	return f.flush()
}

func (f *tableFile) flush() error {
	if _, err := f.file.Write(f.buffer); err != nil {
		return err
	}
	f.buffer = f.buffer[:0]
	return f.file.SyncData()
}

// Finish makes the file durable and closes it.
func (f *tableFile) Finish() error { return errors.Join(f.flush(), f.file.Close()) }

// Abort closes the file after an error.
func (f *tableFile) Abort() { _ = f.file.Close() }
