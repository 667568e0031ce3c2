package storage

import (
	"bufio"
	"errors"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// tunedFS makes writes to logs and tables cheaper.
type tunedFS struct{ vfs.FS }

// Create implements vfs.FS.
func (fs tunedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, category)
	switch {
	case err != nil:
		return nil, err
	case strings.HasSuffix(name, ".log"):
		return &paddedLog{File: f}, nil
	case strings.HasSuffix(name, ".sst"):
		return &bufferedTable{File: f, buffer: bufio.NewWriterSize(f, tableBufferBytes)}, nil
	}
	return f, nil
}

// ReuseForWrite implements vfs.FS. Only logs are reused, and they may outgrow their old size.
func (fs tunedFS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	old, err := fs.Stat(oldname)
	if err != nil {
		return nil, err
	}
	f, err := fs.FS.ReuseForWrite(oldname, newname, category)
	if err != nil {
		return nil, err
	}
	return &paddedLog{File: f, size: old.Size()}, nil
}

// Unwrap implements vfs.FS.
func (fs tunedFS) Unwrap() vfs.FS { return fs.FS }

const (
	tableBufferBytes = 256 << 10
	// tableSlice is how long the writer of a table runs before it yields the processor.
	tableSlice = 4 * time.Millisecond
)

// bufferedTable is a table file that is being written. Pebble would make a system call for each block.
// Only a sync writes the last bytes; Pebble syncs every table that it keeps.
type bufferedTable struct {
	vfs.File
	buffer  *bufio.Writer
	yielder sched.Yielder
	// sliceBegan is when the last yield returned.
	sliceBegan time.Time
}

// Write implements vfs.File. It yields the processor after each slice.
//
// A compaction is two goroutines that wake each other for every block, so the run queue of their processor is
// never empty. Go then serves its global queue only once in 61 time slices. Goroutines whose sockets have become
// ready wait there, and on a busy node heartbeats would wait for longer than the election timeout.
func (f *bufferedTable) Write(p []byte) (int, error) {
	if time.Since(f.sliceBegan) > tableSlice {
		f.yielder.Yield()
		f.sliceBegan = time.Now()
	}
	return f.buffer.Write(p)
}

// Sync implements vfs.File.
func (f *bufferedTable) Sync() error { return errors.Join(f.buffer.Flush(), f.File.Sync()) }

// SyncData implements vfs.File.
func (f *bufferedTable) SyncData() error { return errors.Join(f.buffer.Flush(), f.File.SyncData()) }

// SyncTo implements vfs.File. It never reports a full sync, because it skips the buffer.
func (f *bufferedTable) SyncTo(length int64) (full bool, err error) {
	_, err = f.File.SyncTo(length)
	return false, err
}
