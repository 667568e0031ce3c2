// Package machine reads facts about the machine that a node runs on, and about its program. It also reserves ports
// for tests and chaos runs.
package machine

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// ErrUnsupported is returned for facts that this package cannot read on the current system.
var ErrUnsupported = errors.New("not measured on this operating system")

// FileSystem describes the file system of a directory.
type FileSystem struct {
	// Type is its name, such as "ext4"; in hex if unknown.
	Type string
	// Free counts the bytes that this user may write. Size is the size of the whole file system.
	Free, Size uint64
}

// Process is a running process.
type Process struct {
	ID   int
	Name string
}

// SyncTime writes small records to a temporary file in a directory, syncs each, and returns
// the median time. The file has no name while it is written, so that an interruption leaves
// nothing behind.
func SyncTime(dir string, records int) (median time.Duration, err error) {
	f, err := os.CreateTemp(dir, "temporary.")
	if err != nil {
		return 0, err
	}
	removed := os.Remove(f.Name()) == nil
	defer func() {
		err = errors.Join(err, f.Close())
		if !removed { // Windows removes no open files
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	record := make([]byte, 4096)
	times := make([]time.Duration, records)
	for i := range times {
		began := time.Now()
		if _, err := f.Write(record); err != nil {
			return 0, err
		}
		if err := f.Sync(); err != nil {
			return 0, err
		}
		times[i] = time.Since(began)
	}
	slices.Sort(times)
	return times[len(times)/2], nil
}

// Existing returns a path, or its nearest parent that exists.
func Existing(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	for {
		if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) || path == filepath.Dir(path) {
			return path, err
		}
		path = filepath.Dir(path)
	}
}

// MemoryKills counts the processes that the kernel has killed for lack of memory.
type MemoryKills struct {
	// Machine counts all of them, and Group those in this process's control group.
	Machine, Group uint64
	// GroupID changes when the group is recreated; 0: the group is unknown.
	GroupID uint64
}

// RoseSince reports whether the kernel may have killed the process that read the earlier counts. A restarted container
// or service gets a new group, and then only the machine's count remains.
func (k MemoryKills) RoseSince(earlier MemoryKills) bool {
	if k.GroupID != 0 && k.GroupID == earlier.GroupID {
		return k.Group > earlier.Group
	}
	return k.Machine > earlier.Machine
}
