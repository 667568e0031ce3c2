package storage

import (
	"errors"
	"io/fs"
	"os"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// breaker disconnects a store from its disk at the first failure, like a power loss: from
// then on nothing on the disk changes.
//
// After a failed write, Pebble ends the process or retries. Neither is acceptable: the
// node has to report the failure, and a successful second fsync proves nothing. So Pebble
// does not see the failure. The breaker records it, which ends all acknowledgements, and
// reports success for this and every later change: writes to open files are discarded,
// and new files are created in memory. Pebble's store is then no longer real, but it can
// be read and closed without blocking or panicking.
//
// This holds while the store opens, too: Pebble would retry the flush of its log forever.
type breaker struct {
	vfs.FS
	failure *failure
	// after holds the files that were created after the failure.
	after *vfs.MemFS
}

func newBreaker(inner FS, f *failure) *breaker {
	return &breaker{FS: inner, failure: f, after: vfs.NewMem()}
}

// cut reports whether the disk is disconnected.
func (b *breaker) cut() bool { return b.failure.err() != nil }

// change makes a change on the disk. An error disconnects the disk.
func (b *breaker) change(what, name string, run func() error) {
	if b.cut() {
		return
	}
	if err := run(); err != nil {
		_ = b.failure.fail(what+" "+name, err)
	}
}

// make makes a change that returns a file, which is in memory if the disk is
// disconnected.
func (b *breaker) make(name string, run func() (vfs.File, error)) (vfs.File, error) {
	var f vfs.File
	b.change("create", name, func() (err error) {
		f, err = run()
		return err
	})
	if f != nil {
		return &breakerFile{File: f, breaker: b, name: name}, nil
	}
	if err := b.after.MkdirAll(b.after.PathDir(name), directoryMode); err != nil {
		return nil, err
	}
	return b.after.Create(name, vfs.WriteCategoryUnspecified)
}

// Create implements vfs.FS.
func (b *breaker) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return b.make(name, func() (vfs.File, error) { return b.FS.Create(name, category) })
}

// ReuseForWrite implements vfs.FS.
func (b *breaker) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return b.make(newname, func() (vfs.File, error) { return b.FS.ReuseForWrite(oldname, newname, category) })
}

// Link implements vfs.FS. Some file systems have no hard links, so a failure only makes Pebble
// copy the file.
func (b *breaker) Link(oldname, newname string) error {
	if b.cut() || b.FS.Link(oldname, newname) != nil {
		return errors.ErrUnsupported
	}
	return nil
}

// Rename implements vfs.FS.
func (b *breaker) Rename(oldname, newname string) error {
	b.change("rename", oldname, func() error { return b.FS.Rename(oldname, newname) })
	return nil
}

// MkdirAll implements vfs.FS.
func (b *breaker) MkdirAll(dir string, mode os.FileMode) error {
	b.change("create", dir, func() error { return b.FS.MkdirAll(dir, mode) })
	return nil
}

// Remove implements vfs.FS. A failure does not matter, because the removed file is no
// longer needed.
func (b *breaker) Remove(name string) error {
	if b.cut() {
		return nil
	}
	return b.FS.Remove(name)
}

// RemoveAll implements vfs.FS.
func (b *breaker) RemoveAll(name string) error {
	if b.cut() {
		return nil
	}
	return b.FS.RemoveAll(name)
}

// Open implements vfs.FS.
func (b *breaker) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	if b.cut() {
		if f, err := b.after.Open(name, opts...); err == nil {
			return f, nil
		}
	}
	return b.FS.Open(name, opts...)
}

// OpenReadWrite implements vfs.FS.
func (b *breaker) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return b.make(name, func() (vfs.File, error) { return b.FS.OpenReadWrite(name, category, opts...) })
}

// OpenDir implements vfs.FS.
func (b *breaker) OpenDir(name string) (vfs.File, error) {
	f, err := b.FS.OpenDir(name)
	if err != nil {
		return nil, err
	}
	return &breakerFile{File: f, breaker: b, name: name}, nil
}

// Stat implements vfs.FS.
func (b *breaker) Stat(name string) (vfs.FileInfo, error) {
	if b.cut() {
		if info, err := b.after.Stat(name); err == nil {
			return info, nil
		}
	}
	return b.FS.Stat(name)
}

// Unwrap implements vfs.FS.
func (b *breaker) Unwrap() vfs.FS { return b.FS }

// breakerFile is a file that was opened for writing before the disk was disconnected.
type breakerFile struct {
	vfs.File
	breaker *breaker
	name    string
}

// change is breaker.change, except for unfinished table files: Pebble gets the error, so
// that it does not read the file, and starts another one in memory.
func (f *breakerFile) change(what string, run func() error) error {
	if !strings.HasSuffix(f.name, ".sst") {
		f.breaker.change(what, f.name, run)
		return nil
	}
	if f.breaker.cut() {
		return f.breaker.failure.err()
	}
	err := run()
	if err != nil && !errors.Is(err, pebble.ErrCancelledCompaction) {
		_ = f.breaker.failure.fail(what+" "+f.name, err)
	}
	return err
}

// Write implements vfs.File.
func (f *breakerFile) Write(p []byte) (n int, err error) {
	n = len(p)
	err = f.change("write to", func() (err error) {
		n, err = f.File.Write(p)
		return err
	})
	if err == nil {
		n = len(p)
	}
	return n, err
}

// WriteAt implements vfs.File.
func (f *breakerFile) WriteAt(p []byte, offset int64) (n int, err error) {
	n = len(p)
	err = f.change("write to", func() (err error) {
		n, err = f.File.WriteAt(p, offset)
		return err
	})
	if err == nil {
		n = len(p)
	}
	return n, err
}

// Preallocate implements vfs.File. A failure does not matter.
func (f *breakerFile) Preallocate(offset, length int64) error {
	if f.breaker.cut() {
		return nil
	}
	return f.File.Preallocate(offset, length)
}

// Sync implements vfs.File.
func (f *breakerFile) Sync() error { return f.change("sync", f.File.Sync) }

// SyncData implements vfs.File.
func (f *breakerFile) SyncData() error { return f.change("sync", f.File.SyncData) }

// SyncTo implements vfs.File.
func (f *breakerFile) SyncTo(length int64) (full bool, err error) {
	err = f.change("sync", func() (err error) {
		full, err = f.File.SyncTo(length)
		return err
	})
	return full, err
}

// Close implements vfs.File.
func (f *breakerFile) Close() error {
	err := f.File.Close()
	if errors.Is(err, fs.ErrClosed) {
		return err
	}
	return f.change("close", func() error { return err })
}
