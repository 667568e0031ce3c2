//go:build unix

package sched

import (
	"os"
	"sync"
	"syscall"
)

// pipe is open for the life of the process. Both ends are nil if it could not be created.
var pipe = sync.OnceValues(func() (r, w *os.File) { //nolint:gochecknoglobals // a process has one poller
	r, w, _ = os.Pipe()
	return r, w
})

// poll blocks until the runtime has checked the network. It waits for a pipe that is already
// readable, which only such a check can tell. After an error, it just returns.
func poll() {
	r, w := pipe()
	conn, err := r.SyscallConn()
	if err != nil {
		return
	}
	var token [1]byte
	written := false
	_ = conn.Read(func(fd uintptr) (done bool) {
		if written {
			_, _ = syscall.Read(int(fd), token[:])
			return true
		}
		_, err := w.Write(token[:])
		written = true
		return err != nil
	})
}
