package files

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"
)

func TestReplace(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	name := filepath.Join(dir, "secret")
	for _, content := range []string{"old", "new"} {
		if err := Replace(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(name)
		if err != nil || string(got) != content {
			t.Errorf("got %q, %v; want %q", got, err, content)
		}
	}
	info, err := os.Stat(name)
	if err != nil || (runtime.GOOS != "windows" && info.Mode() != 0o600) {
		t.Errorf("mode %v, %v; want 0600", info.Mode(), err)
	}
	if all, err := os.ReadDir(dir); err != nil || len(all) != 1 {
		t.Errorf("the directory has %v, %v; want only the file", all, err)
	}
	// A directory cannot be replaced, and nothing may stay behind.
	if err := Replace(dir, nil, 0o600); err == nil {
		t.Error("a directory was replaced")
	}
	if all, err := os.ReadDir(filepath.Dir(dir)); err != nil || len(all) != 1 {
		t.Errorf("after a failure the directory has %v, %v", all, err)
	}
}

func TestMakeDirSyncsEachNewName(t *testing.T) {
	top := t.TempDir()
	dir := filepath.Join(top, "a", "b", "c")
	// The second call finds the directory, and creates no name.
	for _, want := range [][]string{{top, filepath.Join(top, "a"), filepath.Join(top, "a", "b")}, nil} {
		var synced []string
		err := makeDir(dir, func(parent string) error {
			synced = append(synced, parent)
			return nil
		})
		if err != nil || !slices.Equal(synced, want) {
			t.Errorf("synced %q, %v; want %q", synced, err, want)
		}
	}
	if err := makeDir(filepath.Join(top, "d"), func(string) error { return fs.ErrPermission }); err != nil {
		t.Errorf("below a parent that can't be opened: %v", err)
	}
	file := filepath.Join(top, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if MakeDir(file) == nil {
		t.Error("a file counts as a directory")
	}
}

// Windows refuses these changes while a reader has the file open.
func TestChangesWaitForReaders(t *testing.T) {
	for what, change := range map[string]func(name string) error{
		"Replace":   func(name string) error { return Replace(name, []byte("new"), 0o600) },
		"Remove":    Remove,
		"RemoveAll": func(name string) error { return RemoveAll(filepath.Dir(name)) },
	} {
		name := filepath.Join(t.TempDir(), "access.yaml")
		if err := Replace(name, []byte("old"), 0o600); err != nil {
			t.Fatal(err)
		}
		reader, err := os.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		timer := time.AfterFunc(100*time.Millisecond, func() { reader.Close() })
		if err := change(name); err != nil {
			t.Errorf("%s: %v", what, err)
		}
		timer.Stop()
		reader.Close()
	}
}

func TestLockLosesNoEdit(t *testing.T) {
	const editors = 8
	name := filepath.Join(t.TempDir(), "access.yaml")
	var all sync.WaitGroup
	for range editors {
		all.Go(func() {
			defer Lock(name)()
			content, _ := os.ReadFile(name) // the first editor finds none
			if err := Replace(name, append(content, 'x'), 0o600); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if content, err := os.ReadFile(name); len(content) != editors {
		t.Errorf("the file has %d of %d edits: %v", len(content), editors, err)
	}
}
