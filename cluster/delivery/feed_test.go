package delivery

import (
	"math"
	"math/bits"
	"testing"
)

// A hash outside its partition's range would make a receiver keep a vanished row, or drop an existing one.
func TestHashesOfPartitions(t *testing.T) {
	for _, count := range []uint64{1, 2, 3, 7, 256, 1000} {
		next := uint64(0)
		for p := uint64(1); p <= count; p++ {
			first, last := hashesOf(p, count)
			ofFirst, _ := bits.Mul64(first, count)
			ofLast, _ := bits.Mul64(last, count)
			if first != next || ofFirst+1 != p || ofLast+1 != p || (p == count && last != math.MaxUint64) {
				t.Fatalf("partition %d of %d has the hashes %x to %x", p, count, first, last)
			}
			next = last + 1
		}
	}
}
