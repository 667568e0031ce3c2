//go:build unix

package crashfile

import (
	"os"
	"runtime/debug"
	"syscall"
)

// mappedFile is shared memory, so a write needs no system call and outlives the process.
type mappedFile struct{ data []byte }

func openMapped(name string) (*mappedFile, error) {
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := syscall.Mmap(int(file.Fd()), 0, fileBytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		return nil, &os.PathError{Op: "mmap", Path: name, Err: err}
	}
	return &mappedFile{data}, nil
}

// put ignores the fault that a full disk or a truncated file causes.
func (m *mappedFile) put(offset int, a, b uint64) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { _ = recover() }()
	putPair(m.data[offset:], a, b)
}

func (m *mappedFile) close() { _ = syscall.Munmap(m.data) }
