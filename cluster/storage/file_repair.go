package storage

import (
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/internal/machine"
)

// fileRepair looks after the files without which a store does not open: the lock, the markers, Pebble's options, and at
// a start the manifest and the logs. It needs no open Pebble. See also markers.go and verify.go.
//
//  1. It restores only what it knows: from memory, from the sync marks, or from a record's checksum. It never guesses.
//  2. If a manifest or a log has lost synced data, the start fails before Pebble can drop the rest.
//  3. For a Reader, it changes no file.
type fileRepair struct {
	failure  *failure
	damage   *damageRecords
	readOnly bool

	markers markers
	// restoredLock replaces the engine's lock after its file was deleted. Only the check and Close use it.
	restoredLock io.Closer
}

func (r *fileRepair) isMissing(name string) bool {
	_, err := r.failure.fs.Stat(r.failure.fs.PathJoin(r.failure.dir, name))
	return errors.Is(err, fs.ErrNotExist)
}

// restoreLock locks the directory again if its lock file was deleted. Otherwise a second process could open the store.
func (r *fileRepair) restoreLock() {
	if !r.isMissing(lockFile) {
		return
	}
	r.releaseRestoredLock()
	// Pebble refuses a path that this process has locked already, so this one is spelled differently.
	lock, err := r.failure.fs.Lock(r.failure.dir + "/./" + lockFile)
	if err != nil {
		r.failure.log.Warn("cannot replace the deleted lock file; start no other process on this directory",
			"dir", r.failure.dir, "error", err)
		return
	}
	r.restoredLock = lock
	r.damage.noteRepair(lockFile, "memory")
}

func (r *fileRepair) releaseRestoredLock() {
	if r.restoredLock != nil {
		r.restoredLock.Close()
		r.restoredLock = nil
	}
}

// removeDamagedOptions deletes the files of Pebble's options that would prevent a start. Pebble only compares them with
// its current options, and writes a new file at each start.
func (r *fileRepair) removeDamagedOptions(opts *pebble.Options) {
	fsys := r.failure.fs
	names, _ := fsys.List(r.failure.dir)
	if !slices.Contains(names, marksFile) {
		return // the store may belong to another program
	}
	for _, name := range names {
		if !strings.HasPrefix(name, "OPTIONS-") {
			continue
		}
		path := fsys.PathJoin(r.failure.dir, name)
		text, err := readFile(fsys, path)
		damaged := machine.Is(err, syscall.EIO) || (err == nil && opts.CheckCompatibility(r.failure.dir, string(text)) != nil)
		if damaged && fsys.Remove(path) == nil {
			_ = syncDir(opts.FS, r.failure.dir) // the breaker records a failure
			r.damage.noteRepair(name, "the program")
		}
	}
}

func readFile(fsys FS, path string) ([]byte, error) {
	f, err := fsys.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}
