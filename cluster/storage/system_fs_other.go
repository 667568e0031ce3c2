//go:build !windows

package storage

import "github.com/cockroachdb/pebble/v2/vfs"

// systemFS returns the real file system.
func systemFS() FS { return vfs.Default }
