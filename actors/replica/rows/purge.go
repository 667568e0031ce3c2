package rows

import (
	"bytes"
	"encoding/binary"
	"math"
)

// Scope is the rows in which a store may have data of some partitions' actors: the rows of the partitions in
// all generations, all logs, and the node's own rows, which name the keys of large values.
type Scope struct{ Partitions []uint64 }

// Overlaps reports whether the scope has a key from smallest to largest, both included.
func (s Scope) Overlaps(smallest, largest []byte) bool {
	if len(smallest) == 0 || smallest[0] < prefixRows {
		return true
	}
	if smallest[0] > prefixRows {
		return false
	}
	var space [8]byte
	copy(space[:], smallest[1:])
	generation := uint32(binary.BigEndian.Uint16(space[:]))
	for _, p := range s.Partitions {
		// If neither of these has the partition's rows, the keys end before any later generation.
		for g := generation; g <= min(generation+1, math.MaxUint16); g++ {
			if from, to := SpaceSpan(Space(g, p)); bytes.Compare(from, largest) <= 0 && bytes.Compare(smallest, to) < 0 {
				return true
			}
		}
	}
	return false
}
