//go:build !linux && !darwin && !windows

package machine

// MemoryLimits returns the machine's memory, and the limit of this process's control group.
func MemoryLimits() (total, limit uint64, err error) { return 0, 0, ErrUnsupported }
