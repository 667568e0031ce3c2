package machine

import "golang.org/x/sys/unix"

// MemoryLimits returns the machine's memory. Only Linux has a limit for a group of processes.
func MemoryLimits() (total, limit uint64, err error) {
	total, err = unix.SysctlUint64("hw.memsize")
	return total, 0, err
}
