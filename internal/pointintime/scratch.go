package pointintime

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/pebblebatch"
)

const (
	// flushBytes of writes go to a table together. At most twice as many wait in memory.
	flushBytes = 32 << 20
	// tableBytes is large because each table stays open.
	tableBytes = 64 << 20
	cacheBytes = 32 << 20
)

// scratch is the temporary store of a replay.
type scratch struct {
	// Store is nil. A replay calls only Get and Scan, and writes by itself.
	rows.Store
	db *pebble.DB
	fs *scratchFS
	// failure ends with the first error of Pebble's background work, such as a full disk.
	failure context.Context

	mu sync.Mutex
	// unflushed is the size of the writes since the last flush began. flushed is closed when that flush ends.
	unflushed int
	flushed   <-chan struct{}
}

func newScratch() (s *scratch, err error) {
	failure, fail := context.WithCancelCause(context.Background())
	s = &scratch{fs: &scratchFS{FS: vfs.NewMem()}, failure: failure}
	options := &pebble.Options{
		FS: s.fs, DisableWAL: true, Logger: quietLogger{pebble.DefaultLogger}, MaxManifestFileSize: 1 << 20,
		EventListener: &pebble.EventListener{BackgroundError: fail},
		// Pebble deducts its memtables from the cache.
		MemTableSize: 2 * flushBytes, CacheSize: cacheBytes + 4*flushBytes,
		// Pebble would stall a write forever on a full disk. The method write waits instead.
		MemTableStopWritesThreshold: math.MaxInt16, L0StopWritesThreshold: math.MaxInt16,
		L0CompactionThreshold: 8, LBaseMaxBytes: 8 * flushBytes,
	}
	options.Levels[0] = pebble.LevelOptions{FilterPolicy: bloom.FilterPolicy(10), BlockSize: 16 << 10}
	for level := range options.TargetFileSizes {
		options.TargetFileSizes[level] = tableBytes
	}
	s.db, err = pebble.Open("", options)
	return s, err
}

// quietLogger leaves errors to BackgroundError.
type quietLogger struct{ pebble.Logger }

func (quietLogger) Infof(string, ...any) {}

func (quietLogger) Errorf(string, ...any) {}

// write applies operations in order.
func (s *scratch) write(ops ...rows.Op) (err error) {
	batch := s.db.NewBatch()
	defer func() { _ = batch.Close() }() // fails only if it is called twice
	if err := pebblebatch.Append(batch, ops); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unflushed += batch.Len()
	if err := batch.Commit(pebble.NoSync); err != nil || s.unflushed < flushBytes {
		return err
	}
	if s.flushed != nil {
		select {
		case <-s.flushed:
		case <-s.failure.Done():
		}
	}
	if err := context.Cause(s.failure); err != nil {
		return temporaryError(err)
	}
	s.unflushed = 0
	s.flushed, err = s.db.AsyncFlush()
	return err
}

func temporaryError(err error) error {
	return fmt.Errorf("keep the rows in temporary files: %w; TMPDIR selects another directory", err)
}

// Get implements rows.Store.
func (s *scratch) Get(key []byte) ([]byte, bool, error) {
	value, closer, err := s.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, false, nil
	} else if err != nil {
		return nil, false, err
	}
	defer closer.Close()
	return bytes.Clone(value), true, nil
}

// Scan implements rows.Store.
func (s *scratch) Scan(from, to []byte, visit func(key, value []byte) error) error {
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return err
	}
	for it.First(); it.Valid(); it.Next() {
		if err := visit(it.Key(), it.Value()); err != nil {
			_ = it.Close() // it has no error, since it is valid
			return err
		}
	}
	return it.Close()
}

// Close deletes the rows.
func (s *scratch) Close() error {
	defer s.fs.removeTables()
	return s.db.Close()
}
