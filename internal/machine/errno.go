package machine

import (
	"errors"
	"slices"
	"syscall"
)

// Is reports whether an error is the Unix error errno, or its equivalent on this system.
// On Windows, package syscall defines the Unix errors, but no system call returns them.
func Is(err error, errno syscall.Errno) bool {
	return slices.ContainsFunc(Errnos(errno), func(e syscall.Errno) bool { return errors.Is(err, e) })
}

// Errnos returns a Unix error and its equivalents on this system.
func Errnos(errno syscall.Errno) []syscall.Errno { return append(equivalents(errno), errno) }
