package storage

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/atomicfs"
)

// Pebble records its format and its current manifest in the names of empty files, and can't open a store without
// them. Cleanup jobs and some copy tools drop empty files, so the store restores these markers.

func isMarker(name string) bool { return strings.HasPrefix(name, "marker.") }

// markers lists the marker files that should exist.
type markers struct {
	// mu is held while a marker is created or restored, so a removed marker never returns.
	mu    sync.Mutex
	names []string
}

// markerFS keeps the list of markers current.
type markerFS struct {
	vfs.FS
	markers *markers
}

// Create implements vfs.FS.
func (m markerFS) Create(path string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if name := m.PathBase(path); isMarker(name) {
		m.markers.mu.Lock()
		defer m.markers.mu.Unlock()
		m.markers.names = append(m.markers.names, name)
	}
	return m.FS.Create(path, category)
}

// Remove implements vfs.FS.
func (m markerFS) Remove(path string) error {
	if name := m.PathBase(path); isMarker(name) {
		m.markers.mu.Lock()
		defer m.markers.mu.Unlock()
		m.markers.names = slices.DeleteFunc(m.markers.names, func(n string) bool { return n == name })
	}
	return m.FS.Remove(path)
}

// Unwrap implements vfs.FS.
func (m markerFS) Unwrap() vfs.FS { return m.FS }

// restoreMarkers recreates the markers that were deleted while the store was open.
func (r *fileRepair) restoreMarkers() error {
	r.markers.mu.Lock()
	defer r.markers.mu.Unlock()
	fsys := r.failure.fs
	for _, name := range r.markers.names {
		if !r.isMissing(name) || r.failure.err() != nil {
			continue
		}
		f, err := fsys.Create(fsys.PathJoin(r.failure.dir, name), vfs.WriteCategoryUnspecified)
		if err != nil {
			return err
		}
		if err := cmp.Or(f.Close(), syncDir(fsys, r.failure.dir)); err != nil {
			return err
		}
		r.damage.noteRepair(name, "memory")
	}
	return nil
}

// markerValue is what Pebble records in one marker.
type markerValue struct{ name, value string }

// derivedMarkers returns the values that missing markers must have. It has none unless the sync marks name the newest
// manifest: a later one may be incomplete, and an earlier one may lack tables.
func derivedMarkers(fsys FS, dir string) ([]markerValue, error) {
	marked, _, err := readMarks(fsys, dir)
	if err != nil || marked.number == 0 {
		return nil, err
	}
	names, err := fsys.List(dir)
	if err != nil {
		return nil, err
	}
	var newest uint64
	for _, name := range names {
		if number, ok := manifestNumber(name); ok {
			newest = max(newest, number)
		}
	}
	if newest != marked.number {
		return nil, nil
	}
	return []markerValue{{"format-version", engineFormats[0].String()}, {"manifest", fmt.Sprintf("MANIFEST-%06d", newest)}}, nil
}

// deriveMarkers recreates missing markers before the store opens.
func (r *fileRepair) deriveMarkers() error {
	derived, err := derivedMarkers(r.failure.fs, r.failure.dir)
	if err != nil {
		return err
	}
	for _, m := range derived {
		if err := r.ensureMarker(m.name, m.value); err != nil {
			return err
		}
	}
	return nil
}

// ensureMarker gives a marker a value unless it has one.
func (r *fileRepair) ensureMarker(name, value string) error {
	marker, current, err := atomicfs.LocateMarker(r.failure.fs, r.failure.dir, name)
	if err != nil {
		return err
	}
	if current != "" {
		return marker.Close()
	}
	if err := errors.Join(marker.Move(value), marker.Close()); err != nil {
		return err
	}
	r.damage.noteRepair("marker."+name, marksFile)
	return nil
}

// listedMarkersFS adds the missing markers to the listing of a store, for a reader, which must not create them. Pebble
// reads only their names.
type listedMarkersFS struct {
	FS
	dir     string
	derived []markerValue
}

// List implements vfs.FS.
func (m listedMarkersFS) List(dir string) ([]string, error) {
	names, err := m.FS.List(dir)
	if err != nil || dir != m.dir {
		return names, err
	}
	for _, marker := range m.derived {
		prefix := "marker." + marker.name + "."
		if !slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, prefix) }) {
			names = append(names, prefix+"000001."+marker.value)
		}
	}
	return names, nil
}

// Unwrap implements vfs.FS.
func (m listedMarkersFS) Unwrap() vfs.FS { return m.FS }
