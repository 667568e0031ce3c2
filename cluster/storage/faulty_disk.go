package storage

import (
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// DiskFaults describes the faults of a disk.
type DiskFaults struct {
	// Full: writes fail with "no space left on device".
	Full bool
	// Failing: syncs fail with "input/output error".
	Failing bool
	// Slow is an additional delay of each sync.
	Slow time.Duration
}

// FaultyDisk is the machine's file system with faults that can be changed while a store uses
// it, for chaos runs. Its methods may be called from any goroutine.
type FaultyDisk struct {
	vfs.FS
	faults atomic.Pointer[DiskFaults]
}

// NewFaultyDisk returns the machine's file system, without faults.
func NewFaultyDisk() *FaultyDisk {
	a := &FaultyDisk{FS: systemFS()}
	a.Set(DiskFaults{})
	return a
}

// Set changes the disk's faults; the zero value removes them.
func (d *FaultyDisk) Set(to DiskFaults) { d.faults.Store(&to) }

// writable returns the error of a write.
func (d *FaultyDisk) writable(name string) error {
	if d.faults.Load().Full {
		return &os.PathError{Op: "write", Path: name, Err: syscall.ENOSPC}
	}
	return nil
}

// syncable delays a sync and returns its error.
func (d *FaultyDisk) syncable(name string) error {
	now := d.faults.Load()
	if now.Slow > 0 {
		time.Sleep(now.Slow)
	}
	if now.Failing {
		return &os.PathError{Op: "sync", Path: name, Err: syscall.EIO}
	}
	return nil
}

// opened wraps a file that was opened for writing.
func (d *FaultyDisk) opened(name string, f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return &faultyFile{File: f, disk: d, name: name}, nil
}

// Create implements vfs.FS.
func (d *FaultyDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := d.writable(name); err != nil {
		return nil, err
	}
	f, err := d.FS.Create(name, category)
	return d.opened(name, f, err)
}

// ReuseForWrite implements vfs.FS.
func (d *FaultyDisk) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := d.FS.ReuseForWrite(oldname, newname, category)
	return d.opened(newname, f, err)
}

// OpenReadWrite implements vfs.FS.
func (d *FaultyDisk) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := d.FS.OpenReadWrite(name, category, opts...)
	return d.opened(name, f, err)
}

// Unwrap implements vfs.FS.
func (d *FaultyDisk) Unwrap() vfs.FS { return d.FS }

// faultyFile is a file that was opened for writing.
type faultyFile struct {
	vfs.File
	disk *FaultyDisk
	name string
}

// Write implements vfs.File.
func (f *faultyFile) Write(p []byte) (int, error) {
	if err := f.disk.writable(f.name); err != nil {
		return 0, err
	}
	return f.File.Write(p)
}

// WriteAt implements vfs.File.
func (f *faultyFile) WriteAt(p []byte, offset int64) (int, error) {
	if err := f.disk.writable(f.name); err != nil {
		return 0, err
	}
	return f.File.WriteAt(p, offset)
}

// Sync implements vfs.File.
func (f *faultyFile) Sync() error {
	if err := f.disk.syncable(f.name); err != nil {
		return err
	}
	return f.File.Sync()
}

// SyncData implements vfs.File.
func (f *faultyFile) SyncData() error {
	if err := f.disk.syncable(f.name); err != nil {
		return err
	}
	return f.File.SyncData()
}

// SyncTo implements vfs.File.
func (f *faultyFile) SyncTo(length int64) (bool, error) {
	if err := f.disk.syncable(f.name); err != nil {
		return false, err
	}
	return f.File.SyncTo(length)
}
