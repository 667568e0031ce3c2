package backups

import (
	"archive/tar"
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/files"
)

// Only the owner can read the files of a backup: they have the state of every actor.
const (
	directoryMode = 0o700
	fileMode      = 0o600
)

// directory is a target that works in a temporary directory. It packs the files if the backup is a
// tar file, and renames the result last.
type directory struct {
	path    string
	partial string
}

func createDirectory(path string) (*directory, error) {
	if err := checkFree(path); err != nil {
		return nil, err
	}
	if err := files.MakeDir(filepath.Dir(path)); err != nil {
		return nil, fmt.Errorf("create the directory for the backup: %w", err)
	}
	partial, err := os.MkdirTemp(filepath.Dir(path), filepath.Base(path)+partialInfix)
	if err != nil {
		return nil, fmt.Errorf("create a temporary directory next to %s: %w", path, err)
	}
	return &directory{path: path, partial: partial}, nil
}

func checkFree(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("%s already exists; choose another path", path)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("check %s: %w", path, err)
	}
	return nil
}

type diskFile struct {
	*bufio.Writer
	file *os.File
}

func createFile(path string) (*diskFile, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, fileMode)
	if err != nil {
		return nil, err
	}
	return &diskFile{bufio.NewWriterSize(f, 1<<20), f}, nil
}

func (f *diskFile) commit() error { return errors.Join(f.Flush(), f.file.Sync(), f.file.Close()) }

func (f *diskFile) discard() { f.file.Close() }

func (d *directory) create(name string) (fileWriter, error) {
	return createFile(filepath.Join(d.partial, name))
}

func (d *directory) written() (*stored, error) {
	return scan(context.Background(), place{path: d.partial}, nil)
}

func (d *directory) abort() error {
	return errors.Join(files.RemoveAll(d.partial), files.RemoveAll(d.partial+tarSuffix))
}

func (d *directory) publish(names []string, at time.Time) error {
	from := d.partial
	if strings.HasSuffix(d.path, tarSuffix) {
		from += tarSuffix
		if err := d.pack(from, names, at); err != nil {
			return err
		}
	} else if err := d.checkHas(names); err != nil {
		return err
	}
	// A rename would replace the tar file of another writer; a link does not. Directories have no
	// links, nor have some file systems.
	if os.Link(from, d.path) != nil {
		if err := checkFree(d.path); err != nil {
			return err
		}
		if err := files.Rename(from, d.path); err != nil {
			return fmt.Errorf("rename the backup: %w", err)
		}
	}
	if err := d.abort(); err != nil {
		return fmt.Errorf("remove the temporary files: %w", err)
	}
	return files.SyncDir(filepath.Dir(d.path))
}

// checkHas makes the names of the files durable, and fails if someone has begun to delete them.
func (d *directory) checkHas(names []string) error {
	for _, name := range names {
		if _, err := os.Lstat(filepath.Join(d.partial, name)); err != nil {
			return err
		}
	}
	return files.SyncDir(d.partial)
}

// pack creates a tar file of the files.
func (d *directory) pack(path string, names []string, at time.Time) error {
	out, err := createFile(path)
	if err != nil {
		return fmt.Errorf("create the tar file: %w", err)
	}
	t := tar.NewWriter(out)
	for _, name := range names {
		if err := d.packFile(t, name, at); err != nil {
			out.discard()
			return fmt.Errorf("pack %s: %w", name, err)
		}
	}
	if err := errors.Join(t.Close(), out.commit()); err != nil {
		return fmt.Errorf("write the tar file: %w", err)
	}
	return nil
}

func (d *directory) packFile(t *tar.Writer, name string, at time.Time) error {
	file, err := os.Open(filepath.Join(d.partial, name))
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	err = t.WriteHeader(&tar.Header{
		Typeflag: tar.TypeReg, Name: name, Size: info.Size(), Mode: fileMode, ModTime: at.Truncate(time.Second),
	})
	if err != nil {
		return err
	}
	_, err = io.Copy(t, file)
	return err
}
