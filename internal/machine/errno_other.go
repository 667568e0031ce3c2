//go:build !windows

package machine

import "syscall"

func equivalents(syscall.Errno) []syscall.Errno { return nil }
