package files

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Replace writes a file atomically: after a crash, the file has either the old or the new
// content. An existing file keeps its owner, group and mode, and a new one belongs to the owner
// of its directory, so a service can read what root wrote. Replace creates missing directories
// for their owner only.
func Replace(name string, content []byte, mode fs.FileMode) error {
	return ReplaceLike(name, name, content, mode)
}

// ReplaceLike is [Replace] with the owner, group and mode of another file, if that exists.
func ReplaceLike(name, like string, content []byte, mode fs.FileMode) (err error) {
	dir := filepath.Dir(name)
	if err := MakeDir(dir); err != nil {
		return err
	}
	f, err := os.CreateTemp(dir, "."+filepath.Base(name)+"-*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = os.Remove(f.Name()) // after a rename there is nothing to remove
			err = fmt.Errorf("write %s: %w", name, err)
		}
	}()
	if old, missing := os.Stat(like); missing == nil && old.Mode().IsRegular() {
		mode = old.Mode().Perm()
		err = copyOwner(f, old, mode)
	} else {
		inheritOwner(f)
	}
	if err == nil {
		_, err = f.Write(content)
	}
	err = errors.Join(err, f.Chmod(mode), f.Sync(), f.Close())
	if err != nil {
		return err
	}
	if err := Rename(f.Name(), name); err != nil {
		return err
	}
	return SyncDir(dir)
}

// Create writes a file of any size atomically, for its owner only. The name appears once write has
// succeeded and the content is on disk.
func Create(name string, write func(io.Writer) error) (err error) {
	dir := filepath.Dir(name)
	f, err := os.CreateTemp(dir, filepath.Base(name)+".partial-*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = os.Remove(f.Name()) // after a rename there is nothing to remove
		}
	}()
	err = write(f)
	if err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if err != nil {
		return err
	}
	if err := Rename(f.Name(), name); err != nil {
		return err
	}
	return SyncDir(dir)
}

// MakeDir creates a directory and its parents, for the owner of the nearest existing parent. The new names survive a power failure.
func MakeDir(dir string) error { return makeDir(filepath.Clean(dir), SyncDir) }

func makeDir(dir string, syncDir func(string) error) error {
	const mode = 0o700
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == parent {
		return os.MkdirAll(dir, mode) // it fails unless this is a directory
	}
	if err := makeDir(parent, syncDir); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, mode); err != nil {
		return err
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	inheritOwner(d)
	if err := d.Close(); err != nil {
		return err
	}
	// A user may be allowed to write to a parent, but not to open it.
	if err := syncDir(parent); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return nil
}

// inheritOwner gives a new file of root to the owner of its directory.
func inheritOwner(f *os.File) {
	if dir, err := os.Stat(filepath.Dir(f.Name())); err == nil && os.Geteuid() == 0 {
		_ = copyOwner(f, dir, 0) // some file systems have no owners
	}
}
