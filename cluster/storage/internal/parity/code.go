package parity

import (
	"bytes"
	"crypto/subtle"
	"encoding/binary"
	"io"
	"math/bits"
	"slices"
)

const (
	sectorBytes = 512
	groups      = 256
	headerBytes = 12
	// chunkBytes of a table are read at a time.
	chunkBytes = groups * sectorBytes
	// lostMax is the number of lost sectors at which a repair gives up. Either the XOR cannot restore so many, or
	// the parity file is garbage, and then some intact sector might seem to have a flipped bit.
	lostMax = 2 * groups
)

// encoder computes the parity file of the bytes that are written to it. The last sector is padded with zeros.
//
// Until finish, with n = length / sectorBytes complete sectors:
//
//	len(sums) = 4 * n
//	len(xor) = min(n, groups) * sectorBytes
//	len(partial) = length % sectorBytes
type encoder struct {
	length    int64
	sums, xor []byte
	// partial is the start of the next sector.
	partial []byte
}

// Write implements io.Writer.
func (e *encoder) Write(p []byte) (int, error) {
	n := len(p)
	e.length += int64(n)
	for len(p) > 0 {
		if len(e.partial) == 0 && len(p) >= sectorBytes {
			e.add(p[:sectorBytes])
			p = p[sectorBytes:]
			continue
		}
		take := min(len(p), sectorBytes-len(e.partial))
		e.partial = append(e.partial, p[:take]...)
		p = p[take:]
		if len(e.partial) == sectorBytes {
			e.add(e.partial)
			e.partial = e.partial[:0]
		}
	}
	return n, nil
}

func (e *encoder) add(sector []byte) {
	if index := len(e.sums) / 4; index < groups {
		e.xor = append(e.xor, sector...)
	} else {
		xorInto(group(e.xor, int64(index)), sector)
	}
	e.sums = binary.LittleEndian.AppendUint32(e.sums, checksum(sector))
}

// finish returns the parity file.
func (e *encoder) finish() []byte {
	if len(e.partial) > 0 {
		e.add(append(e.partial, make([]byte, sectorBytes-len(e.partial))...))
	}
	header := binary.LittleEndian.AppendUint64(nil, uint64(e.length))
	return slices.Concat(binary.LittleEndian.AppendUint32(header, checksum(header)), e.sums, e.xor)
}

// group returns the part of xor that covers a sector.
func group(xor []byte, sector int64) []byte { return xor[sector%groups*sectorBytes:][:sectorBytes] }

func xorInto(to, from []byte) { subtle.XORBytes(to, to, from) }

// tableLength returns the length in the header of a parity file.
func tableLength(file []byte) (length int64, ok bool) {
	if len(file) < headerBytes || checksum(file[:8]) != binary.LittleEndian.Uint32(file[8:]) {
		return 0, false
	}
	return int64(binary.LittleEndian.Uint64(file)), true
}

// restore returns, by their index, the sectors of a table that it can correct. It changes the parity file.
func restore(table io.ReaderAt, length int64, file []byte) map[int64][]byte {
	sectors := (length + sectorBytes - 1) / sectorBytes
	if int64(len(file)) != headerBytes+4*sectors+min(sectors, groups)*sectorBytes {
		return nil
	}
	sums, xor := file[headerBytes:], file[headerBytes+4*sectors:]
	correct := func(sector []byte, index int64) bool {
		sum := binary.LittleEndian.Uint32(sums[4*index:])
		// The flipped bit may be in the checksum.
		return bits.OnesCount32(checksum(sector)^sum) == 1 || CorrectBit(sector, sum)
	}
	restored, lost := map[int64][]byte{}, map[int64][]byte{}
	chunk := make([]byte, chunkBytes)
	sector := make([]byte, sectorBytes)
	for index := range sectors {
		if index%groups == 0 {
			readPadded(table, chunk, index*sectorBytes)
		}
		found := group(chunk, index)
		copy(sector, found)
		switch {
		case !correct(sector, index):
			lost[index] = bytes.Clone(sector)
			if len(lost) == lostMax {
				return nil
			}
		case !bytes.Equal(sector, found):
			restored[index] = bytes.Clone(sector)
		}
		xorInto(group(xor, index), sector)
	}
	// Each group of xor now holds the errors of its lost sectors.
	for index, sector := range lost {
		xorInto(sector, group(xor, index))
		if correct(sector, index) {
			restored[index] = sector
		}
	}
	return restored
}

// readPadded fills whole sectors, with zeros where the table cannot be read.
func readPadded(table io.ReaderAt, sectors []byte, offset int64) {
	n, _ := table.ReadAt(sectors, offset)
	clear(sectors[n:])
	for at := (n/sectorBytes + 1) * sectorBytes; at < len(sectors); at += sectorBytes {
		_, _ = table.ReadAt(sectors[at:at+sectorBytes], offset+int64(at)) // sectors after a bad one may be readable
	}
}
