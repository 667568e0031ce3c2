//go:build !unix

package crashfile

import "os"

// mappedFile is an ordinary file on this system.
type mappedFile struct{ file *os.File }

func openMapped(name string) (*mappedFile, error) {
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	return &mappedFile{file}, nil
}

func (m *mappedFile) put(offset int, a, b uint64) {
	var data [slotBytes]byte
	putPair(data[:], a, b)
	_, _ = m.file.WriteAt(data[:], int64(offset))
}

func (m *mappedFile) close() { m.file.Close() }
