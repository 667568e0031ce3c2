package storage

import (
	"io/fs"
	"os"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// systemFS returns the real file system.
func systemFS() FS { return sharingFS{vfs.Default} }

// sharingFS lets the store rename and delete a file that it is reading, as on Unix. Otherwise the check of a log would
// make its reuse fail, which stops the node, and the check of a table would leave that table on the disk.
type sharingFS struct{ vfs.FS }

// Open implements vfs.FS. The options are hints that only Linux takes.
func (sharingFS) Open(name string, _ ...vfs.OpenOption) (vfs.File, error) {
	const share = syscall.FILE_SHARE_READ | syscall.FILE_SHARE_WRITE | syscall.FILE_SHARE_DELETE
	path, err := syscall.UTF16PtrFromString(name)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	handle, err := syscall.CreateFile(path, syscall.GENERIC_READ, share, nil, syscall.OPEN_EXISTING, syscall.FILE_FLAG_BACKUP_SEMANTICS, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return sharedFile{os.NewFile(uintptr(handle), name)}, nil
}

// Unwrap implements vfs.FS.
func (s sharingFS) Unwrap() vfs.FS { return s.FS }

// sharedFile is a vfs.File that is open for reading.
type sharedFile struct{ *os.File }

func (sharedFile) Prefetch(_, _ int64) error    { return nil }
func (sharedFile) Preallocate(_, _ int64) error { return nil }
func (f sharedFile) SyncData() error            { return f.Sync() }
func (f sharedFile) SyncTo(int64) (bool, error) { return true, f.Sync() }

func (f sharedFile) Stat() (vfs.FileInfo, error) {
	info, err := f.File.Stat()
	if err != nil {
		return nil, err
	}
	return sharedFileInfo{info}, nil
}

type sharedFileInfo struct{ fs.FileInfo }

func (sharedFileInfo) DeviceID() vfs.DeviceID { return vfs.DeviceID{} }
