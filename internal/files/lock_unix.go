//go:build unix && !aix && !solaris

package files

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// Lock waits until no other caller, in any process, reads and replaces a file. It locks the
// directory, because [Replace] changes the file's identity. Where the file system has no
// locks, it returns without one.
func Lock(name string) (unlock func()) {
	dir, err := os.Open(filepath.Dir(name))
	if err != nil {
		return func() {} // the access to the file reports the cause
	}
	for {
		if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX); !errors.Is(err, syscall.EINTR) {
			return func() { dir.Close() }
		}
	}
}

// TryLock locks a file, which it creates, until unlock is called or the process ends. If another
// caller has the lock, the error is [ErrLocked].
func TryLock(name string) (unlock func(), err error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			err = ErrLocked
		}
		return nil, fmt.Errorf("lock %s: %w", name, err)
	}
	return func() { f.Close() }, nil
}
