//go:build unix && !aix && !solaris

package files

import (
	"errors"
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
