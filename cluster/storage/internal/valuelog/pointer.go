package valuelog

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
)

// mark starts each pointer. It is random and never leaves the store, so no other value starts
// with it, not even one that was written to look like a pointer.
type mark [16]byte

func (m *mark) starts(stored []byte) bool {
	return len(stored) >= len(m) && mark(stored) == *m
}

// span is a part of a file.
type span struct{ file, offset, length uint64 }

// pointer is what a row stores instead of its value. The value is head, the bytes of the span, and tail.
type pointer struct {
	span
	sum        uint32
	head, tail []byte
}

func (p *pointer) encode(m *mark) []byte {
	b := append(make([]byte, 0, len(m)+20+len(p.head)+len(p.tail)), m[:]...)
	b = binary.LittleEndian.AppendUint32(b, p.sum)
	for _, n := range [...]uint64{p.file, p.offset, p.length, uint64(len(p.head))} {
		b = binary.AppendUvarint(b, n)
	}
	return append(append(b, p.head...), p.tail...)
}

var errMalformed = errors.New("malformed row")

// decodePointer decodes a row that starts with the mark. The result refers to stored.
func decodePointer(stored []byte) (p pointer, err error) {
	b := stored[len(mark{}):]
	if len(b) < 4 {
		return p, errMalformed
	}
	p.sum = binary.LittleEndian.Uint32(b)
	var head uint64
	b, err = readNumbers(b[4:], &p.file, &p.offset, &p.length, &head)
	if err != nil || head > uint64(len(b)) {
		return p, errMalformed
	}
	p.head, p.tail = b[:head], b[head:]
	return p, nil
}

func readNumbers(b []byte, into ...*uint64) (rest []byte, err error) {
	for _, number := range into {
		var n int
		*number, n = binary.Uvarint(b)
		if n <= 0 {
			return nil, errMalformed
		}
		b = b[n:]
	}
	return b, nil
}

// checksum is the CRC-32C of the parts, one after the other.
func checksum(parts ...[]byte) (sum uint32) {
	for _, part := range parts {
		sum = crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), part)
	}
	return sum
}
