package storage

import (
	"bufio"
	"errors"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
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

const tableBufferBytes = 256 << 10

// bufferedTable is a table file that is being written. Pebble would make a system call for each block.
// Only a sync writes the last bytes; Pebble syncs every table that it keeps.
type bufferedTable struct {
	vfs.File
	buffer *bufio.Writer
}

// Write implements vfs.File.
func (f *bufferedTable) Write(p []byte) (int, error) { return f.buffer.Write(p) }

// Sync implements vfs.File.
func (f *bufferedTable) Sync() error { return errors.Join(f.buffer.Flush(), f.File.Sync()) }

// SyncData implements vfs.File.
func (f *bufferedTable) SyncData() error { return errors.Join(f.buffer.Flush(), f.File.SyncData()) }

// SyncTo implements vfs.File. It never reports a full sync, because it skips the buffer.
func (f *bufferedTable) SyncTo(length int64) (full bool, err error) {
	_, err = f.File.SyncTo(length)
	return false, err
}
