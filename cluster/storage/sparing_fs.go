package storage

import (
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// compactionOutput is Pebble's category for the tables that compactions write.
const compactionOutput vfs.DiskWriteCategory = "pebble-compaction"

// preallocateAbove is the free space from which logs may allocate their full size at once.
const preallocateAbove = 4 << 30

// sparingFS stops work that can wait from using the last free space, which would end the store at
// its next write.
type sparingFS struct {
	vfs.FS
	dir         string
	compactions *compactions
}

// Create implements vfs.FS.
func (fs sparingFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, category)
	switch {
	case err != nil:
		return nil, err
	case strings.HasSuffix(name, ".log"):
		return sparingLog{f, fs}, nil
	case category == compactionOutput:
		return sparingTable{f, fs}, nil
	}
	return f, nil
}

// ReuseForWrite implements vfs.FS. Pebble reuses only logs.
func (fs sparingFS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.ReuseForWrite(oldname, newname, category)
	if err != nil {
		return nil, err
	}
	return sparingLog{f, fs}, nil
}

// Unwrap implements vfs.FS.
func (fs sparingFS) Unwrap() vfs.FS { return fs.FS }

// lacks reports whether less than so many bytes are known to be free.
func (fs sparingFS) lacks(bytes uint64) bool {
	disk, err := fs.GetDiskUsage(fs.dir)
	return err == nil && disk.TotalBytes > 0 && disk.AvailBytes < bytes
}

// sparingLog is a write-ahead log.
type sparingLog struct {
	vfs.File
	fs sparingFS
}

// Preallocate implements vfs.File.
func (f sparingLog) Preallocate(offset, length int64) error {
	if f.fs.lacks(preallocateAbove) {
		return nil
	}
	return f.File.Preallocate(offset, length)
}

// sparingTable is the output of a compaction.
type sparingTable struct {
	vfs.File
	fs sparingFS
}

// Write implements vfs.File. It cancels a compaction that does not fit; Pebble then deletes
// the output.
func (f sparingTable) Write(p []byte) (int, error) {
	if c := f.fs.compactions; f.fs.lacks(c.floor.Load() + uint64(len(p))) {
		c.pause()
		return 0, pebble.ErrCancelledCompaction
	}
	return f.File.Write(p)
}
