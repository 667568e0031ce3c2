package storage

import (
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// logRecycler keeps one obsolete write-ahead log, the spare, and reuses it as the next log: a sync
// is cheaper if it overwrites a file than if it extends one. Pebble would keep five logs, each as
// large as a memtable, and never release them.
type logRecycler struct {
	vfs.FS

	mu sync.Mutex
	// own is the set of this boot's logs that are in use. Only these logs are reused: after a crash, an older
	// file may have records with the number of a future log.
	own map[string]bool
	// spare is a path; empty: there is none.
	spare      string
	spareBytes uint64
	// reusedBytes is the size that the newest log started with.
	reusedBytes uint64
}

func newLogRecycler(fs vfs.FS) *logRecycler { return &logRecycler{FS: fs, own: map[string]bool{}} }

// Create implements vfs.FS.
func (r *logRecycler) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if !strings.HasSuffix(name, ".log") {
		return r.FS.Create(name, category)
	}
	r.mu.Lock()
	spare := r.spare
	r.own[name] = true
	r.reusedBytes = r.spareBytes
	r.spare = ""
	r.spareBytes = 0
	r.mu.Unlock()
	if spare == "" {
		return r.FS.Create(name, category)
	}
	return r.ReuseForWrite(spare, name, category)
}

// Remove implements vfs.FS. A log becomes the spare, unless the spare is larger.
func (r *logRecycler) Remove(name string) error {
	name = r.exchange(name)
	if name == "" {
		return nil
	}
	return r.FS.Remove(name)
}

// exchange takes an obsolete file, and returns the file to remove in its place, if any.
func (r *logRecycler) exchange(name string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.own[name] {
		return name
	}
	delete(r.own, name)
	if info, err := r.Stat(name); err == nil && uint64(info.Size()) > r.spareBytes {
		r.spareBytes = uint64(info.Size())
		name, r.spare = r.spare, name
	}
	return name
}

// Unwrap implements vfs.FS.
func (r *logRecycler) Unwrap() vfs.FS { return r.FS }

// sizes returns the size of the spare, and the size that the newest log started with.
func (r *logRecycler) sizes() (spare, reused uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.spareBytes, r.reusedBytes
}

// forget prevents the reuse of all existing logs: the end of a reused log keeps its old records.
func (r *logRecycler) forget() {
	r.mu.Lock()
	clear(r.own)
	r.mu.Unlock()
	r.trim(0)
}

// trim removes the spare if it is larger than limit.
func (r *logRecycler) trim(limit uint64) {
	r.mu.Lock()
	spare := ""
	if r.spareBytes > limit {
		spare, r.spare, r.spareBytes = r.spare, "", 0
	}
	r.mu.Unlock()
	if spare != "" {
		_ = r.FS.Remove(spare) // or else the next start removes it
	}
}

// noRecycling is a pebble.Cleaner that deletes files, and turns Pebble's recycling of logs off.
// Pebble has no option for that, but recycles nothing if its cleaner has the unexported method of
// an ArchiveCleaner. The other methods are DeleteCleaner's, because it is embedded less deeply.
type noRecycling struct {
	pebble.DeleteCleaner
	archiveMarker
}

type archiveMarker struct{ pebble.ArchiveCleaner }
