//go:build unix

package storage

import (
	"io/fs"
	"syscall"
)

// allocated returns how much of the space that was requested for a file the file occupies.
func allocated(info fs.FileInfo, requested uint64) uint64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return min(uint64(stat.Blocks)*512, requested)
	}
	return requested // the file is not one of the operating system
}
