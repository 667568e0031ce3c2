//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// usage is what a process has used since it started.
type usage struct {
	cpu time.Duration
	// written counts the bytes of all pages that it changed in files; peak is its most resident memory.
	written, peak int64
}

func usageOf(pid int) (u usage, err error) {
	// This is the ID that clock_getcpuclockid returns.
	var cpu unix.Timespec
	err = unix.ClockGettime(int32(^pid<<3|2), &cpu)
	u.cpu = time.Duration(cpu.Nano())
	err = errors.Join(err, readField(pid, "io", "write_bytes", &u.written), readField(pid, "status", "VmHWM", &u.peak))
	u.peak <<= 10
	return u, err
}

func readField(pid int, file, name string, into *int64) error {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	if err != nil {
		return err
	}
	_, value, _ := strings.Cut(string(text), "\n"+name+":")
	_, err = fmt.Sscan(value, into)
	return err
}

// checkDisk rejects a directory in which an fsync costs nothing.
func checkDisk(dir string) error {
	var fs unix.Statfs_t
	if err := unix.Statfs(dir, &fs); err != nil {
		return fmt.Errorf("-dir %s: %w", dir, err)
	}
	if fs.Type == unix.TMPFS_MAGIC {
		return fmt.Errorf("%s is in memory: name a directory on a disk with -dir", dir)
	}
	return nil
}
