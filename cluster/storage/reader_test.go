package storage

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

func TestOpenRows(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "store")
	s := open(t, Config{Dir: dir})
	if _, _, err := OpenRows(Config{Dir: dir}); kindOf(err) != InUse {
		t.Errorf("a store in use was opened: %v", err)
	}
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	// The second pass fails unless the first has released the lock.
	for range 2 {
		store, closeStore, err := OpenRows(Config{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		if _, found, err := store.Get([]byte("k1")); found || err != nil {
			t.Errorf("Get in an empty store: found %t, %v", found, err)
		}
		if err := closeStore(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestReader reads the data of a killed node without changing it.
func TestReader(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "store")
	s := open(t, Config{Dir: dir})
	if _, err := OpenReader(Config{Dir: dir}); kindOf(err) != InUse {
		t.Errorf("a store in use was opened: %v", err)
	}
	done := make(chan error, 1)
	s.Submit(&rows.Write{Ops: []rows.Op{put("k1", "one"), put("k2", "two")}, Sync: true, Done: func(err error) { done <- err }})
	if err := await(t, done); err != nil {
		t.Fatal(err)
	}
	boot := s.Identity().GetBoot()
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	before := files(t, dir)
	for range 2 {
		r, err := OpenReader(Config{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		value, found, err := r.Get([]byte("k2"))
		if err != nil || !found || string(value) != "two" || r.Identity().GetBoot() != boot {
			t.Errorf("k2 = %q, %v, %v at boot %d; want two at boot %d", value, found, err, r.Identity().GetBoot(), boot)
		}
		r.Submit(&rows.Write{Ops: []rows.Op{put("k3", "three")}, Done: func(err error) { done <- err }})
		if err := await(t, done); !errors.Is(err, errReadOnly) {
			t.Errorf("a write to a reader: %v", err)
		}
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if diff := cmp.Diff(before, files(t, dir)); diff != "" {
		t.Errorf("reading changed the directory (-before +after):\n%s", diff)
	}
	for _, none := range []string{t.TempDir(), filepath.Join(dir, "nothing")} {
		if _, err := OpenReader(Config{Dir: none}); kindOf(err) != NotOurs {
			t.Errorf("%s was opened: %v", none, err)
		}
		if _, err := os.Stat(filepath.Join(none, "LOCK")); err == nil {
			t.Errorf("%s has a lock now", none)
		}
	}
}

func kindOf(err error) Kind {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return Failed
}

// files returns the names and sizes of a directory's files.
func files(t *testing.T, dir string) map[string]int64 {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	sizes := map[string]int64{}
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			t.Fatal(err)
		}
		sizes[e.Name()] = info.Size()
	}
	return sizes
}
