package testkit

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// A TempWatch searches the temporary files of this process for plain text.
type TempWatch struct {
	t testing.TB
	// Dir is the directory for temporary files.
	Dir string
}

// WatchTemp gives the process an empty directory for temporary files until the test ends. The test can't be parallel.
func WatchTemp(t testing.TB) *TempWatch {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux shows the open files that have no name")
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", dir)
	return &TempWatch{t, dir}
}

// Refuse fails the test if a temporary file has the marker. It also reads the open files without a name. It returns the
// size of all files, so that the caller can tell whether there was anything to search.
func (w *TempWatch) Refuse(marker string) (size int) {
	w.t.Helper()
	search := func(path, name string) {
		data, _ := os.ReadFile(path) // a file may be closed meanwhile, or be a directory
		size += len(data)
		if bytes.Contains(data, []byte(marker)) {
			w.t.Errorf("the temporary file %s has %q in plain text", name, marker)
		}
	}
	open, _ := filepath.Glob("/proc/self/fd/*") // the pattern is valid
	for _, link := range open {
		if name, _ := os.Readlink(link); strings.HasPrefix(name, w.Dir+"/") {
			search(link, name)
		}
	}
	_ = filepath.WalkDir(w.Dir, func(path string, _ fs.DirEntry, _ error) error {
		search(path, path)
		return nil
	})
	return size
}
