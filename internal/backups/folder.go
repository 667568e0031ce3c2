package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/s3"
)

// Object is a file of a Folder.
type Object struct {
	// Key is the path within the Folder, with slashes.
	Key  string
	Size int64
}

// Folder is a directory, or a prefix in a store, with files that are written whole and never change. It is
// safe for concurrent use.
type Folder struct {
	place  place
	bucket *s3.Bucket
	// Close closes the connections to the store.
	Close func()
}

// OpenFolder returns the Folder at a location, which need not exist.
func OpenFolder(location string) (*Folder, error) {
	p, bucket, done, err := connect(location)
	if err != nil {
		return nil, err
	}
	return &Folder{p, bucket, done}, nil
}

func (f *Folder) path(key string) string { return f.place.child(filepath.FromSlash(key)).path }

// Create creates a directory with its parents. A store needs none.
func (f *Folder) Create(folder string) error {
	if f.place.remote() {
		return nil
	}
	return files.MakeDir(f.path(folder))
}

// Put writes a file, which appears only when it is complete and durable. It creates the file's directory, but
// not the parent of that: without its mount, a node would write to its own disk unnoticed.
func (f *Folder) Put(ctx context.Context, key string, content []byte) error {
	if f.place.remote() {
		return f.bucket.Put(ctx, f.place.prefix()+key, content)
	}
	name := f.path(key)
	dir := filepath.Dir(name)
	switch err := os.Mkdir(dir, directoryMode); {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s does not exist; check that all nodes have mounted the same directory", filepath.Dir(dir))
	case err == nil:
		if err := files.SyncDir(filepath.Dir(dir)); err != nil {
			return err
		}
	case !errors.Is(err, fs.ErrExist):
		return err
	}
	out, err := createFile(fmt.Sprint(name, partialInfix, rand.Uint32()))
	if err != nil {
		return err
	}
	defer files.Remove(out.file.Name()) //nolint:errcheck // it is gone after the rename
	_, err = out.Write(content)
	if err := errors.Join(err, out.commit()); err != nil {
		return err
	}
	if err := files.Rename(out.file.Name(), name); err != nil {
		return err
	}
	return files.SyncDir(dir)
}

// List returns the files directly in a folder, and the keys of its folders, both sorted. "" is the top.
// A folder that does not exist is empty.
func (f *Folder) List(ctx context.Context, folder string) (files []Object, folders []string, err error) {
	if f.place.remote() {
		return f.listStore(ctx, folder)
	}
	entries, err := os.ReadDir(f.path(folder))
	if machine.Is(err, syscall.ENOTDIR) {
		return nil, nil, nil
	} else if err != nil {
		return nil, nil, ignoreMissing(err)
	}
	for _, e := range entries {
		key := path.Join(folder, e.Name())
		switch info, err := e.Info(); {
		case errors.Is(err, fs.ErrNotExist): // renamed or deleted meanwhile
		case err != nil:
			return nil, nil, err
		case info.IsDir():
			folders = append(folders, key)
		case info.Mode().IsRegular():
			files = append(files, Object{key, info.Size()})
		}
	}
	return files, folders, nil
}

func (f *Folder) listStore(ctx context.Context, folder string) (files []Object, folders []string, err error) {
	top := f.place.prefix()
	objects, folders, err := f.bucket.List(ctx, top+strings.TrimPrefix(folder+"/", "/"))
	for _, o := range objects {
		files = append(files, Object{strings.TrimPrefix(o.Key, top), o.Size})
	}
	for i := range folders {
		folders[i] = strings.TrimPrefix(folders[i], top)
	}
	slices.SortStableFunc(files, func(a, b Object) int { return strings.Compare(a.Key, b.Key) })
	slices.Sort(folders)
	return files, folders, err
}

// Read returns the first bytes of a file, or all if it has fewer.
func (f *Folder) Read(ctx context.Context, o Object, length int64) (content []byte, err error) {
	length = min(length, o.Size)
	var in io.ReadCloser
	if f.place.remote() {
		in = f.bucket.Read(ctx, s3.Object{Key: f.place.prefix() + o.Key, Size: o.Size}, 0, length)
	} else {
		in, err = os.Open(f.path(o.Key))
	}
	if err != nil {
		return nil, err
	}
	defer in.Close()
	content = make([]byte, length)
	_, err = io.ReadFull(in, content)
	return content, err
}

// Remove deletes a file or an empty folder, if it exists.
func (f *Folder) Remove(ctx context.Context, key string) error {
	if f.place.remote() {
		return f.bucket.Remove(ctx, f.place.prefix()+key)
	}
	return ignoreMissing(files.Remove(f.path(key)))
}
