package committed

import (
	"slices"

	"github.com/ringmaster/ringmaster/messages"
)

// ComparePositions orders the positions of two events of a partition.
func ComparePositions(a, b *messages.EventPosition) int {
	return slices.Compare([]uint64{a.GetIndex(), uint64(a.GetNumber())}, []uint64{b.GetIndex(), uint64(b.GetNumber())})
}
