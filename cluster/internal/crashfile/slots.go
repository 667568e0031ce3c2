package crashfile

import (
	"encoding/binary"
	"os"
	"sync"

	"github.com/ringmaster/ringmaster/internal/crashes"
)

// The file of the running work consists of pairs of little-endian numbers: the machine, the time of
// Recorder.Alive, and then the slots.
const (
	slotBytes   = 16
	aliveOffset = slotBytes
	headerBytes = 2 * slotBytes
	fileBytes   = headerBytes + crashes.Slots*slotBytes
)

// slots is the file of the running work. Writes do nothing while the file is not open.
type slots struct {
	mu   sync.Mutex
	file *mappedFile
}

func (s *slots) create(name string, m host) error {
	data := make([]byte, fileBytes)
	putPair(data, m.boot, m.kills.Machine) // earlier releases read the count here
	err := os.WriteFile(name, data, 0o600)
	if err == nil {
		s.file, err = openMapped(name)
	}
	return err
}

func (s *slots) put(offset int, a, b uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		s.file.put(offset, a, b)
	}
}

func (s *slots) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		s.file.close()
		s.file = nil
	}
}

// putPair writes a last, because a makes a slot valid.
func putPair(to []byte, a, b uint64) {
	binary.LittleEndian.PutUint64(to[8:], b)
	binary.LittleEndian.PutUint64(to, a)
}

func pair(from []byte) (a, b uint64) {
	return binary.LittleEndian.Uint64(from), binary.LittleEndian.Uint64(from[8:])
}

// decodeSlots returns a nil death for an incomplete file.
func decodeSlots(data []byte) (boot uint64, d *crashes.Death) {
	if len(data) != fileBytes {
		return 0, nil
	}
	boot, _ = pair(data)
	alive, _ := pair(data[aliveOffset:])
	d = &crashes.Death{AliveAt: int64(alive)}
	for at := headerBytes; at < len(data); at += slotBytes {
		if id, began := pair(data[at:]); id != 0 {
			d.Running = append(d.Running, crashes.Running{ID: id, Began: int64(began)})
		}
	}
	return boot, d
}
