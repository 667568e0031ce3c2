package storage

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestSetAsideOverwritesNothing(t *testing.T) {
	from := t.TempDir()
	if err := os.WriteFile(filepath.Join(from, "table"), []byte("rows"), 0o600); err != nil {
		t.Fatal(err)
	}
	existing := t.TempDir()
	if err, ok := errors.AsType[*Error](SetAside(nil, from, existing)); !ok || err.Kind != NotOurs {
		t.Fatalf("to an existing directory: got %v, want NotOurs", err)
	}
	to := filepath.Join(existing, "retired")
	if err := SetAside(nil, from, to); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(filepath.Join(to, "table")); string(got) != "rows" {
		t.Errorf("the moved file has %q: %v", got, err)
	}
}

func TestSetAsideLeavesAStoreInUse(t *testing.T) {
	from := t.TempDir()
	lock, err := claim(systemFS(), from)
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if err, ok := errors.AsType[*Error](SetAside(nil, from, filepath.Join(t.TempDir(), "retired"))); !ok || err.Kind != InUse {
		t.Errorf("got %v, want InUse", err)
	}
}

// The store checks its files while it reuses and deletes them. Windows allows that only if the reader agrees.
func TestFilesCanBeMovedWhileTheyAreRead(t *testing.T) {
	fsys := systemFS()
	old := filepath.Join(t.TempDir(), "1.log")
	if err := os.WriteFile(old, []byte("rows"), 0o600); err != nil {
		t.Fatal(err)
	}
	reader, err := fsys.Open(old)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if err := errors.Join(fsys.Rename(old, old+".new"), fsys.Remove(old+".new")); err != nil {
		t.Error(err)
	}
	if got, err := io.ReadAll(reader); string(got) != "rows" {
		t.Errorf("read %q: %v", got, err)
	}
}
