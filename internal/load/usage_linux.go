package load

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

// Usage is what a process has used since it started.
type Usage struct {
	CPU time.Duration
	// Written counts the bytes of all pages that the process changed in files.
	Written int64
	// Resident is the resident memory in bytes, and Peak its maximum so far.
	Resident, Peak int64
}

// UsageOf returns the usage of a running process.
func UsageOf(pid int) (u Usage, err error) {
	clock := ^pid<<3 | 2 // the ID that clock_getcpuclockid returns
	var cpu syscall.Timespec
	if _, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, uintptr(clock), uintptr(unsafe.Pointer(&cpu)), 0); errno != 0 {
		return u, fmt.Errorf("read the CPU time of process %d: %w", pid, errno)
	}
	u.CPU = time.Duration(cpu.Nano())
	err = errors.Join(
		readField(pid, "io", "write_bytes", &u.Written),
		readField(pid, "status", "VmRSS", &u.Resident),
		readField(pid, "status", "VmHWM", &u.Peak),
	)
	u.Resident <<= 10
	u.Peak <<= 10
	return u, err
}

func readField(pid int, file, name string, into *int64) error {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	if err != nil {
		return err
	}
	_, value, _ := strings.Cut(string(content), "\n"+name+":")
	_, err = fmt.Sscan(value, into)
	return err
}
