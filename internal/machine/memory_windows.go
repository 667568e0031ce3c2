package machine

import (
	"unsafe"

	"golang.org/x/sys/windows"
)

// MemoryLimits returns the machine's memory. It does not read the limit of a job or container.
func MemoryLimits() (total, limit uint64, err error) {
	var status struct { // MEMORYSTATUSEX
		length, _ uint32
		physical  uint64
		_         [6]uint64
	}
	status.length = uint32(unsafe.Sizeof(status))
	read := windows.NewLazySystemDLL("kernel32.dll").NewProc("GlobalMemoryStatusEx")
	if ok, _, err := read.Call(uintptr(unsafe.Pointer(&status))); ok == 0 {
		return 0, 0, err
	}
	return status.physical, 0, nil
}
