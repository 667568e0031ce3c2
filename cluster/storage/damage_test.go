package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
)

// storeFiles are the contents of a store's directory, by name.
type storeFiles map[string][]byte

func readFiles(t *testing.T, fsys FS) storeFiles {
	t.Helper()
	names, err := fsys.List("store")
	if err != nil {
		t.Fatal(err)
	}
	all := storeFiles{}
	for _, name := range names {
		f, err := fsys.Open("store/" + name)
		if errors.Is(err, fs.ErrNotExist) {
			continue // Pebble deletes obsolete files in the background
		}
		if err != nil {
			t.Fatal(err)
		}
		all[name], err = io.ReadAll(f)
		if err := errors.Join(err, f.Close()); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// with returns a file system with the files, one of which is replaced; nil deletes it.
func (all storeFiles) with(t *testing.T, changed string, content []byte) FS {
	t.Helper()
	fsys := Memory()
	if err := fsys.MkdirAll("store", directoryMode); err != nil {
		t.Fatal(err)
	}
	for name, data := range all {
		if name == changed {
			data = content
			if data == nil {
				continue
			}
		}
		f, err := fsys.Create("store/"+name, vfs.WriteCategoryUnspecified)
		if err != nil {
			t.Fatal(err)
		}
		_, err = f.Write(slices.Clone(data))
		if err := errors.Join(err, f.Close()); err != nil {
			t.Fatal(err)
		}
	}
	return fsys
}

func (all storeFiles) newestLog() (newest string) {
	for name := range all {
		if strings.HasSuffix(name, ".log") {
			newest = max(newest, name)
		}
	}
	return newest
}

func flipped(data []byte, at int) []byte {
	data = slices.Clone(data)
	data[at] ^= 1
	return data
}

// writeLargeThenSmall writes batches of several blocks, which Pebble's own sync mark
// leaves out, and then small ones.
func writeLargeThenSmall(t *testing.T, s *Store, prefix string) {
	t.Helper()
	for i := range 12 {
		size := 100
		if i < 2 {
			size = 40_000
		}
		if err := write(t, s, true, put(fmt.Sprintf("k%s%02d", prefix, i), strings.Repeat("v", size))); err != nil {
			t.Fatal(err)
		}
	}
}

// isReported opens a damaged store, and fails the test unless the store has all rows or
// reports corruption.
func isReported(t *testing.T, what string, fsys FS, want []string) bool {
	t.Helper()
	s, err := Open(quiet(Config{FS: fsys, MemTableBytes: 1 << 20}))
	var got []string
	if err == nil {
		err = s.Scan([]byte("k"), []byte("l"), func(k, v []byte) error {
			got = append(got, string(k)+"="+string(v))
			return nil
		})
		_ = s.Close() // it may have failed
	}
	if e, ok := errors.AsType[*Error](err); err != nil && (!ok || e.Kind != Corrupt) {
		t.Errorf("%s: %v; want an error that reports corruption", what, err)
	}
	if err == nil && !slices.Equal(got, want) {
		t.Errorf("%s: the store opened with %d of %d acknowledged rows", what, len(got), len(want))
	}
	return err != nil
}

func TestDamageNeverLosesWritesSilently(t *testing.T) {
	disk := NewDisk()
	s := open(t, Config{FS: disk.FS(), DisableCompactions: true})
	for _, prefix := range []string{"a", "b"} {
		writeLargeThenSmall(t, s, prefix)
		if err := s.engine.db.Flush(); err != nil {
			t.Fatal(err)
		}
	}
	// The first memtables are small: these writes fill several logs.
	for i := range 4 {
		writeLargeThenSmall(t, s, fmt.Sprint("c", i))
	}
	want := readRows(t, s)
	killed := readFiles(t, disk.Crash(100, rand.New(rand.NewPCG(1, 1))).FS())
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for end, all := range map[string]storeFiles{"killed": killed, "stopped": readFiles(t, disk.FS())} {
		if isReported(t, end, all.with(t, "", nil), want) {
			t.Fatalf("%s: an intact store is reported as corrupt", end)
		}
		for name, data := range all {
			isReported(t, end+", "+name+" deleted", all.with(t, name, nil), want)
			used := len(bytes.TrimRight(data, "\x00"))
			for _, at := range []int{0, used / 2, used - 20} {
				if at >= 0 && at < used {
					isReported(t, fmt.Sprintf("%s, %s flipped at %d", end, name, at), all.with(t, name, flipped(data, at)), want)
					isReported(t, fmt.Sprintf("%s, %s cut at %d", end, name, at), all.with(t, name, data[:at]), want)
				}
			}
		}
	}
}

// After a power loss the marks are behind, and an older program has written none.
func TestLaterRecordsProveDamage(t *testing.T) {
	disk := NewDisk()
	s := open(t, Config{FS: disk.FS()})
	writeLargeThenSmall(t, s, "a")
	want := readRows(t, s)
	all := readFiles(t, disk.Crash(0, nil).FS())
	delete(all, marksFile)
	log := all.newestLog()
	for _, at := range []int{4, 30_000, 70_000, bytes.Index(all[log], []byte("ka05"))} {
		fsys := all.with(t, log, flipped(all[log], at))
		if !isReported(t, fmt.Sprint("flipped at ", at), fsys, want) {
			t.Errorf("damage at byte %d was not reported", at)
		}
		after := readFiles(t, fsys)
		if diff := cmp.Diff(flipped(all[log], at), after[log]); diff != "" || len(after) != len(all) {
			t.Errorf("the refused start changed the files")
		}
		_, err := OpenReader(quiet(Config{FS: fsys}))
		if e, ok := errors.AsType[*Error](err); !ok || e.Kind != Corrupt || !strings.Contains(e.What, log) {
			t.Errorf("OpenReader: %v; want an error that names %s", err, log)
		}
	}
}

// A power loss may keep later blocks of the unsynced tail and lose earlier ones.
func TestTornTailIsNoDamage(t *testing.T) {
	disk := NewDisk()
	s := open(t, Config{FS: disk.FS()})
	writeLargeThenSmall(t, s, "a")
	want := readRows(t, s)
	for i := range 30 {
		if err := write(t, s, false, put(fmt.Sprint("unsynced", i), strings.Repeat("v", 5000))); err != nil {
			t.Fatal(err)
		}
	}
	for seed := range uint64(30) {
		if isReported(t, fmt.Sprint("seed ", seed), disk.Crash(80, rand.New(rand.NewPCG(seed, 1))).FS(), want) {
			t.Errorf("seed %d: a torn tail is reported as corruption", seed)
		}
	}
}

// An older program neither updates the marks nor removes them.
func TestMarksSurviveRollback(t *testing.T) {
	fsys := Memory()
	var marks []byte
	var want []string
	for _, prefix := range []string{"a", "b"} {
		s := open(t, Config{FS: fsys})
		writeLargeThenSmall(t, s, prefix)
		want = readRows(t, s)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if marks == nil {
			marks = readFiles(t, fsys)[marksFile]
		}
	}
	if isReported(t, "old marks", readFiles(t, fsys).with(t, marksFile, marks), want) {
		t.Error("old marks are reported as corruption")
	}
}
