//go:build !unix || aix || solaris

package files

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
)

// Lock waits until no other caller, in any process, reads and replaces a file. Windows cannot lock a directory, so
// the lock is a file beside it. Other systems get no lock, because a killed process would keep it forever.
func Lock(name string) (unlock func()) {
	for ; runtime.GOOS == "windows"; pause() {
		unlock, err := TryLock(name + ".lock")
		if err == nil {
			return unlock
		}
		if !errors.Is(err, ErrLocked) {
			break // the access to the file reports the cause
		}
	}
	return func() {}
}

// TryLock creates a file, which is the lock until unlock is called. If another caller has the lock,
// the error is [ErrLocked]. Only Windows releases the lock of a process that was killed.
func TryLock(name string) (unlock func(), err error) {
	if runtime.GOOS == "windows" {
		_ = os.Remove(name) // fails while a process has the file open
	}
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("lock %s: %w", name, ErrLocked)
	} else if err != nil {
		return nil, err
	}
	return func() {
		f.Close()
		_ = os.Remove(name) // another caller may have done so
	}, nil
}
