//go:build unix

package machine

import "syscall"

// OpenFilesMax returns how many files and connections this process may open.
func OpenFilesMax() (uint64, error) {
	var limit syscall.Rlimit
	err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit)
	return uint64(limit.Cur), err //nolint:unconvert // it is signed on FreeBSD
}
