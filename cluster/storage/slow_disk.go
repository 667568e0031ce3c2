package storage

import (
	"io"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// slowAfter is the duration of a disk operation from which it is logged.
const slowAfter = 5 * time.Second

// watchedFS returns a file system that calls slow for operations that take long. Close the closer to end this.
func watchedFS(inner FS, slow func(vfs.DiskSlowInfo)) (FS, io.Closer) {
	checked, closer := vfs.WithDiskHealthChecks(inner, slowAfter, nil, slow)
	return timedFS{checked, slow}, closer
}

// timedFS watches the files from OpenReadWrite, such as value files, which Pebble's own checks leave out.
type timedFS struct {
	vfs.FS
	slow func(vfs.DiskSlowInfo)
}

// OpenReadWrite implements vfs.FS.
func (fs timedFS) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.OpenReadWrite(name, category, opts...)
	// Every commit writes the marks, without a sync. A timer for that would delay its acknowledgment.
	if err != nil || fs.PathBase(name) == marksFile {
		return f, err
	}
	return timedFile{f, name, fs.slow}, nil
}

// Unwrap implements vfs.FS.
func (fs timedFS) Unwrap() vfs.FS { return fs.FS }

type timedFile struct {
	vfs.File
	path string
	slow func(vfs.DiskSlowInfo)
}

// watch reports an operation while it still runs, because it may never end.
func (f timedFile) watch(op vfs.OpType) *time.Timer {
	return time.AfterFunc(slowAfter, func() { f.slow(vfs.DiskSlowInfo{Path: f.path, OpType: op, Duration: slowAfter}) })
}

// WriteAt implements vfs.File.
func (f timedFile) WriteAt(p []byte, offset int64) (int, error) {
	defer f.watch(vfs.OpTypeWrite).Stop()
	return f.File.WriteAt(p, offset)
}

// SyncData implements vfs.File.
func (f timedFile) SyncData() error {
	defer f.watch(vfs.OpTypeSyncData).Stop()
	return f.File.SyncData()
}
