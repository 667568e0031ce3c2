package storage

import (
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
)

func markersIn(t *testing.T, fsys FS) []string {
	t.Helper()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(readFiles(t, fsys))), func(name string) bool { return !isMarker(name) })
}

func removeFiles(t *testing.T, fsys FS, names ...string) {
	t.Helper()
	for _, name := range names {
		must(t, fsys.Remove("store/"+name))
	}
	must(t, syncDir(fsys, "store"))
}

func TestCheckRestoresMarkersAndMarks(t *testing.T) {
	disk := NewDisk()
	must(t, open(t, Config{FS: disk.FS()}).Close())
	s := open(t, Config{FS: disk.FS(), DisableCompactions: true})
	writeLargeThenSmall(t, s, "a")
	// An erasure replaces the manifest, and may come before the next check.
	removeFiles(t, disk.FS(), markersIn(t, disk.FS())...)
	must(t, s.engine.replaceManifest(t.Context(), t.Context().Err))

	want := markersIn(t, disk.FS())
	removeFiles(t, disk.FS(), append(want, marksFile)...)
	checkAll(t, s)
	after := disk.Crash(0, nil).FS()
	if got := markersIn(t, after); len(got) != 2 || !slices.Equal(got, want) {
		t.Errorf("got the markers %v, want %v", got, want)
	}
	if manifest, _, err := readMarks(after, "store"); manifest.length == 0 {
		t.Errorf("the sync marks are missing: %v", err)
	}
	if isReported(t, "restored", after, readRows(t, s)) {
		t.Error("the store does not open")
	}
}

func TestStartDerivesMarkersOnlyFromCurrentMarks(t *testing.T) {
	fsys := Memory()
	must(t, open(t, Config{FS: fsys}).Close())
	oldMarks := readFiles(t, fsys)[marksFile]
	s := open(t, Config{FS: fsys})
	writeLargeThenSmall(t, s, "a")
	want := readRows(t, s)
	must(t, s.Close())
	all := readFiles(t, fsys)
	for _, name := range markersIn(t, fsys) {
		delete(all, name)
		if isReported(t, name, all.with(t, "", nil), want) {
			t.Errorf("the store does not open without %s", name)
		}
	}
	for what, marks := range map[string][]byte{"missing": nil, "old": oldMarks} {
		if !isReported(t, what, all.with(t, marksFile, marks), want) {
			t.Errorf("the store opened with %s marks", what)
		}
	}
}

func TestReaderNeedsNoMarkers(t *testing.T) {
	fsys := Memory()
	s := open(t, Config{FS: fsys})
	writeLargeThenSmall(t, s, "a")
	must(t, s.engine.db.Flush())
	writeLargeThenSmall(t, s, "b")
	want := readRows(t, s)
	must(t, s.Close())
	for _, name := range markersIn(t, fsys) {
		removeFiles(t, fsys, name)
		left := markersIn(t, fsys)
		r, err := OpenReader(quiet(Config{FS: fsys}))
		if err != nil {
			t.Fatalf("without %s: %v", name, err)
		}
		if got := readRows(t, r); !slices.Equal(got, want) {
			t.Errorf("without %s: got %d rows, want %d", name, len(got), len(want))
		}
		must(t, r.Close())
		if got := markersIn(t, fsys); !slices.Equal(got, left) {
			t.Errorf("the reader left the markers %v, want %v", got, left)
		}
	}
}

func TestCheckRestoresTheLock(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("an open file can't be deleted")
	}
	dir := t.TempDir()
	for range 2 {
		s := open(t, Config{Dir: dir, DisableCompactions: true})
		for range 2 {
			must(t, os.Remove(filepath.Join(dir, lockFile)))
			checkAll(t, s)
			if s.engine.files.isMissing(lockFile) || s.engine.files.restoredLock == nil {
				t.Fatal("the directory is not locked")
			}
		}
		must(t, s.Close())
	}
}
