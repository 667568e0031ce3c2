package storage

import (
	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// compactionOutput is Pebble's category for the tables that compactions write.
const compactionOutput vfs.DiskWriteCategory = "pebble-compaction"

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
	if err != nil || category != compactionOutput {
		return f, err
	}
	return sparingTable{f, fs}, nil
}

// Unwrap implements vfs.FS.
func (fs sparingFS) Unwrap() vfs.FS { return fs.FS }

// lacks reports whether less than so many bytes are known to be free.
func (fs sparingFS) lacks(bytes uint64) bool {
	disk, err := fs.GetDiskUsage(fs.dir)
	return err == nil && disk.TotalBytes > 0 && disk.AvailBytes < bytes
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
