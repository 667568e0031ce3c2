//go:build !unix || aix || solaris

package files

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
)

// Lock does nothing: this system cannot lock a directory.
func Lock(string) (unlock func()) { return func() {} }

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
