//go:build !unix

package storage

import "io/fs"

// allocated returns how much of the space that was requested for a file the file occupies. Pebble allocates none here.
func allocated(info fs.FileInfo, requested uint64) uint64 {
	if info.Sys() != nil {
		return 0
	}
	return requested // the file is not one of the operating system
}
