//go:build unix

package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestReplaceKeepsMode(t *testing.T) {
	name := filepath.Join(t.TempDir(), "secret")
	if err := errors.Join(os.WriteFile(name, nil, 0o600), os.Chmod(name, 0o640), Replace(name, []byte("new"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(name); err != nil || info.Mode() != 0o640 {
		t.Errorf("got %v, %v; want 0640", info, err)
	}
}

// A service can still read its files after root has written them.
func TestReplaceAsRoot(t *testing.T) {
	const service, other = 4321, 4322
	dir := t.TempDir()
	if err := os.Chown(dir, service, service); err != nil {
		t.Skipf("needs root: %v", err)
	}
	path := func(name string) string { return filepath.Join(dir, name) }
	err := errors.Join(os.WriteFile(path("old"), nil, 0o600), os.Chown(path("old"), 0, other), os.Chmod(path("old"), 0o640),
		Replace(path("old"), nil, 0o600), ReplaceLike(path("old.new"), path("old"), nil, 0o600), Replace(path("a/b/new"), nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	type owner struct {
		uid, gid uint32
		mode     fs.FileMode
	}
	for name, want := range map[string]owner{
		"old": {0, other, 0o640}, "old.new": {0, other, 0o640},
		"a": {service, service, 0o700}, "a/b": {service, service, 0o700}, "a/b/new": {service, service, 0o600},
	} {
		info, err := os.Stat(path(name))
		if err != nil {
			t.Fatal(err)
		}
		s := info.Sys().(*syscall.Stat_t)
		if got := (owner{s.Uid, s.Gid, info.Mode().Perm()}); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
