package cli

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// This file checks the path of a result before the long work that produces it. The checks leave nothing behind.

// CheckOutputFile returns a usage error if a flag names a file that can't be written.
func CheckOutputFile(flag, path string) error {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return checkWritable(flag, path, filepath.Dir(path))
	case err != nil:
	case info.IsDir():
		return exit.Errorf(exit.Usage, "--%s %s is a directory; name a file", flag, path)
	case info.Mode().IsRegular(): // closing a pipe would end its reader
		var f *os.File
		f, err = os.OpenFile(path, os.O_WRONLY, 0)
		if err == nil {
			err = f.Close()
		}
	}
	if err != nil {
		return exit.Errorf(exit.Usage, "cannot write --%s %s: %w; choose another path", flag, path, withoutPath(err))
	}
	return nil
}

// CheckOutputDir returns a usage error if a flag names a directory that can't be created or written.
func CheckOutputDir(flag, path string) error {
	dir := filepath.Clean(path)
	for dir != filepath.Dir(dir) {
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		dir = filepath.Dir(dir)
	}
	return checkWritable(flag, path, dir)
}

// checkWritable tries to create a file in dir.
func checkWritable(flag, path, dir string) error {
	f, err := os.CreateTemp(dir, ".ringmaster-")
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return exit.Errorf(exit.Usage, "cannot write --%s %s: the directory %s does not exist; create it first", flag, path, dir)
	case err != nil:
		return exit.Errorf(exit.Usage, "cannot write --%s %s: %w; choose another path", flag, path, withoutPath(err))
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}

// withoutPath returns an error without its path.
func withoutPath(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err
	}
	return err
}
