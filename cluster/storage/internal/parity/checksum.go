package parity

import (
	"encoding/binary"
	"hash/crc32"
	"math/bits"
)

func checksum(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }

// Unmask returns the CRC-32C that Pebble stores in four bytes.
func Unmask(stored []byte) uint32 {
	return bits.RotateLeft32(binary.LittleEndian.Uint32(stored)-0xa282ead8, 15)
}

// CorrectBit flips the one bit of data that gives it the CRC-32C sum, and reports whether data has that sum now.
// Random data passes for such a case with a probability of len(data) in 500 million.
func CorrectBit(data []byte, sum uint32) bool {
	difference := checksum(data) ^ sum
	if difference == 0 {
		return true
	}
	// The effect of a bit on the CRC depends only on its distance from the end.
	effect := uint32(1)
	for bit := 8*len(data) - 1; bit >= 0; bit-- {
		effect = effect>>1 ^ crc32.Castagnoli*(effect&1)
		if effect == difference {
			data[bit/8] ^= 1 << (bit % 8)
			return true
		}
	}
	return false
}

// blockIntact reports whether a block of a table, with its trailer, matches its checksum.
func blockIntact(block []byte) bool {
	n := len(block) - 4
	return n > 0 && checksum(block[:n]) == Unmask(block[n:])
}

// The footer ends a table of Pebble's format 7. Its checksum covers all its other bytes.
const (
	footerBytes = 61
	footerSumAt = 45
)

func footerIntact(footer []byte) bool {
	sum := crc32.Update(checksum(footer[:footerSumAt]), crc32.MakeTable(crc32.Castagnoli), footer[footerSumAt+4:])
	return sum == Unmask(footer[footerSumAt:])
}
