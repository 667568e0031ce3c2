package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// verify refuses a store whose manifest or write-ahead logs have lost synced data. It runs
// before Pebble opens the store, which would drop everything after the damage and delete
// the files. It returns the mark of the current manifest. See syncMarks for the method.
func (r *fileRepair) verify() (mark, error) {
	fsys, dir := r.failure.fs, r.failure.dir
	found, err := pebble.Peek(dir, fsys)
	if err != nil || !found.Exists {
		return mark{}, err
	}
	marked, logs, err := readMarks(fsys, dir)
	if err != nil {
		return mark{}, err
	}
	name := fsys.PathBase(found.ManifestFilename)
	var manifest mark
	manifest.number, _ = manifestNumber(name)
	// The mark of another manifest says nothing about the length of this one.
	if manifest.number == marked.number {
		manifest = marked
	}
	intact, err := r.verifyOrCorrect(name, 0, manifest.length)
	if err != nil {
		return mark{}, err
	}
	if manifest.number > marked.number || (manifest.number == marked.number && intact > marked.length) {
		logs = nil // the manifest has changed since, so the logs may have been deleted
	}
	names, err := fsys.List(dir)
	if err != nil {
		return mark{}, err
	}
	var newest uint64
	for _, name := range names {
		if number, ok := logNumber(name); ok {
			newest = max(newest, number)
		}
	}
	if newest > 0 && !slices.ContainsFunc(logs, func(m mark) bool { return m.number == newest }) {
		logs = append(logs, mark{number: newest})
	}
	for _, log := range logs {
		if _, err := r.verifyOrCorrect(fmt.Sprintf("%06d.log", log.number), uint32(log.number), log.length); err != nil {
			return mark{}, err
		}
	}
	return manifest, nil
}

// verifyOrCorrect is verifyFile, after the correction of flipped bits if it has found damage.
func (r *fileRepair) verifyOrCorrect(name string, log uint32, synced uint64) (intact uint64, err error) {
	fsys, dir := r.failure.fs, r.failure.dir
	intact, err = verifyFile(fsys, dir, name, log, synced)
	if err == nil || r.readOnly || !correctRecords(fsys, fsys.PathJoin(dir, name), log, synced) {
		return intact, err
	}
	r.damage.noteRepair(name, "its checksums")
	return verifyFile(fsys, dir, name, log, synced)
}

// verifyFile returns how much of a file is intact, or an error if more was synced.
func verifyFile(fsys FS, dir, name string, log uint32, synced uint64) (intact uint64, err error) {
	corrupt := func(format string, args ...any) error {
		return &Error{Kind: Corrupt, Dir: dir, What: "the store is corrupt: " + name + fmt.Sprintf(format, args...), Next: nextReplace}
	}
	f, err := fsys.Open(fsys.PathJoin(dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, corrupt(" is missing")
	}
	if err != nil {
		return 0, err
	}
	scan, err := scanRecords(f, log)
	err = errors.Join(err, f.Close())
	switch {
	case err != nil:
		return 0, err
	case scan.intact < synced:
		return 0, corrupt(" is damaged or cut off at byte %d of %d synced bytes", scan.intact, synced)
	case scan.damaged:
		return 0, corrupt(" is damaged at byte %d, before records that were synced later", scan.intact)
	}
	return scan.intact, nil
}
