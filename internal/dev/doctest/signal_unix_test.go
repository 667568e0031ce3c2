//go:build unix

package doctest

import "syscall"

// signalGroup sends a signal to the process group of a leader.
func signalGroup(leader int, s syscall.Signal) error { return syscall.Kill(-leader, s) }
