package backups

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/s3"
)

// filesMax limits the number of files in a backup: the partitions, the system partition, the
// manifest and the checksums, and the two files that encryption adds.
const filesMax = PartitionsMax + 1 + 2 + 2

// namesMax limits the scan of a directory. It has room for the "._" file that macOS may add for each file, and for other clutter.
const namesMax = 2*filesMax + 32

// file is a stored file.
type file struct {
	size int64
	open func() io.ReadCloser
}

// stored is what a place has of a backup, as it is stored.
type stored struct {
	files    map[string]file
	modified time.Time
	packed   bool
	// foreign describes the first thing that no backup has.
	foreign error
	closers []io.Closer
}

// scan finds the files of a backup. It returns an error that matches fs.ErrNotExist if the place
// has nothing. ctx also limits later reads from a store.
func scan(ctx context.Context, p place, bucket *s3.Bucket) (*stored, error) {
	s := &stored{files: map[string]file{}}
	var err error
	if p.remote() {
		err = s.scanStore(ctx, p, bucket)
	} else {
		err = s.scanPath(p.path)
	}
	if err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *stored) close() {
	for _, c := range s.closers {
		c.Close()
	}
	s.closers = nil
}

func (s *stored) reject(format string, args ...any) {
	if s.foreign == nil {
		s.foreign = fmt.Errorf(format, args...)
	}
}

// isClutter reports whether a file manager or a tar program has added a file or folder by itself.
func isClutter(name string) bool {
	name = strings.ToLower(strings.TrimSuffix(name, "/"))
	return strings.HasPrefix(name, "._") ||
		slices.Contains([]string{".ds_store", "thumbs.db", "ehthumbs.db", "desktop.ini", ".directory", "__macosx", "@eadir"}, name)
}

// accepts reports whether a file belongs to the backup.
func (s *stored) accepts(name string, regular bool) bool {
	switch {
	case isClutter(name):
	case !regular:
		s.reject("%.100q is not a regular file", name)
	case !isFileName(name):
		s.reject("%.100q is not a file of a backup", name)
	case s.has(name):
		s.reject("duplicate file %q", name)
	default:
		return true
	}
	return false
}

func (s *stored) has(name string) bool {
	_, has := s.files[name]
	return has
}

// isBackup reports whether the place has a backup or a part of one. Any folder may have a manifest
// or checksums, so these count only together, and if it has nothing else.
func (s *stored) isBackup() bool {
	for name := range s.files {
		if strings.HasPrefix(name, partitionPrefix) {
			return true
		}
	}
	return s.foreign == nil && s.has(s.lastName()) && s.has(SumsName)
}

func (s *stored) touch(at time.Time) {
	if at.After(s.modified) {
		s.modified = at
	}
}

// section returns length bytes from offset on.
type section func(offset, length int64) io.ReadCloser

func sectionOf(f *os.File) section {
	return func(offset, length int64) io.ReadCloser { return io.NopCloser(io.NewSectionReader(f, offset, length)) }
}

func (read section) file(offset, size int64) file {
	return file{size, func() io.ReadCloser { return read(offset, size) }}
}

// ReadAt implements io.ReaderAt.
func (read section) ReadAt(p []byte, offset int64) (int, error) {
	in := read(offset, int64(len(p)))
	defer in.Close()
	return io.ReadFull(in, p)
}

func (s *stored) scanPath(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	s.touch(info.ModTime())
	if info.IsDir() {
		return s.scanDirectory(path)
	}
	if !info.Mode().IsRegular() {
		s.reject("not a directory or regular file")
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	s.closers = append(s.closers, f)
	return s.scanTar(sectionOf(f), info.Size())
}

// scanDirectory opens the files of a directory. It follows no links.
func (s *stored) scanDirectory(path string) error {
	root, err := os.OpenRoot(path)
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // a directory has nothing to flush
	dir, err := root.Open(".")
	if err != nil {
		return err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(namesMax)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	for _, name := range names {
		info, err := root.Lstat(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue // a writer has renamed it
		} else if err != nil {
			return err
		}
		if !s.accepts(name, info.Mode().IsRegular()) {
			continue
		}
		f, err := root.Open(name)
		if err != nil {
			return err
		}
		s.closers = append(s.closers, f)
		s.files[name] = sectionOf(f).file(0, info.Size())
		s.touch(info.ModTime())
	}
	return nil
}

// scanTar finds the files in a tar file, which are read in place.
func (s *stored) scanTar(read section, size int64) error {
	s.packed = true
	in := io.NewSectionReader(read, 0, size)
	t := tar.NewReader(in)
	for s.foreign == nil {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if ReadFailure(err) != nil {
			return err
		}
		if err != nil {
			s.reject("not a tar file of a backup: %w", err)
			return nil
		}
		// The tar reader has read the header and nothing after it.
		at, _ := in.Seek(0, io.SeekCurrent)
		if h.Size < 0 || h.Size > size-at {
			s.reject("the tar file ends within %.100q, which has %d bytes", h.Name, h.Size)
		} else if s.accepts(h.Name, h.Typeflag == tar.TypeReg) {
			s.files[h.Name] = read.file(at, h.Size)
		}
	}
	return nil
}

// ReadFailure returns the cause of an error that says nothing about the backup: the store or the disk
// failed, or the context ended. For other errors, it returns nil.
func ReadFailure(err error) error {
	if e, ok := errors.AsType[*s3.Error](err); ok {
		return e
	}
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e
	}
	for _, cause := range []error{context.Canceled, context.DeadlineExceeded} {
		if errors.Is(err, cause) {
			return cause
		}
	}
	return nil
}

// missingError is a location in a store that has no object.
type missingError struct{ place place }

func (e missingError) Error() string { return e.place.String() + " does not exist" }

func (missingError) Unwrap() error { return fs.ErrNotExist }

func (s *stored) scanStore(ctx context.Context, p place, bucket *s3.Bucket) error {
	read := func(o s3.Object) section {
		s.touch(o.Modified)
		return func(offset, length int64) io.ReadCloser { return bucket.Read(ctx, o, offset, length) }
	}
	if strings.HasSuffix(p.key, tarSuffix) {
		objects, _, err := bucket.List(ctx, p.key)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(objects, func(o s3.Object) bool { return o.Key == p.key }); i >= 0 {
			return s.scanTar(read(objects[i]), objects[i].Size)
		}
	}
	objects, folders, err := bucket.List(ctx, p.prefix())
	if err != nil {
		return err
	}
	if len(objects)+len(folders) == 0 {
		return missingError{p}
	}
	for _, o := range objects {
		if name := strings.TrimPrefix(o.Key, p.prefix()); s.accepts(name, true) {
			s.files[name] = read(o).file(0, o.Size)
		}
	}
	for _, folder := range folders {
		s.accepts(strings.TrimPrefix(folder, p.prefix()), false)
	}
	return nil
}
