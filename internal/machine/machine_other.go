//go:build !linux

package machine

import (
	"math"
	"time"
)

// FileSystemOf describes the file system of a directory.
func FileSystemOf(string) (FileSystem, error) { return FileSystem{}, ErrUnsupported }

// Created returns when a file was created.
func Created(string) (time.Time, error) { return time.Time{}, ErrUnsupported }

// ThreadsMax returns a number that no process reaches: only Linux shows the limit.
func ThreadsMax() int { return math.MaxInt32 }

// CountMemoryKills returns zeros: only Linux has the counts.
func CountMemoryKills() MemoryKills { return MemoryKills{} }

// Resident returns the resident memory of this process.
func Resident() (uint64, error) { return 0, ErrUnsupported }

// ClockSynced reports whether a time service keeps the system clock correct.
func ClockSynced() (bool, error) { return false, ErrUnsupported }

// Listener returns the process that listens on a port.
func Listener(int) (Process, error) { return Process{}, ErrUnsupported }

// LockHolder returns the process that has locked a file.
func LockHolder(string) (Process, error) { return Process{}, ErrUnsupported }
