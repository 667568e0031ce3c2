package ring

import (
	"math"
	"math/bits"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

const (
	// SystemPartition holds the ring's table and nothing else.
	SystemPartition = 0
	// SystemKind is the kind of the ring's table; every actor of this kind lives on the
	// system partition.
	SystemKind = "ring"
	// TableKey is the key of the actor whose state is the ring's table.
	TableKey = "table"
)

// Partition returns the partition of the actor kind/key in a ring of count partitions:
// SystemPartition for the kind "ring", otherwise 1 to count. A count of 0 has no slices,
// so the result is SystemPartition.
//
// The kind is not hashed, so that actors of different kinds with one key, or one tag,
// live together. The mapping never changes, because it determines where actors are
// stored.
func Partition(kind, key string, count uint32) uint64 {
	if kind == SystemKind || count == 0 {
		return SystemPartition
	}
	if kind == subscriptionKind {
		return min(CursorPartition(key), uint64(count))
	}
	slice, _ := bits.Mul64(Position(key), uint64(count))
	return slice + 1
}

// Position returns the position of a key on the circle: the xxhash of its tag, or of the
// whole key if it has none.
func Position(key string) uint64 { return protocol.KeyPosition(key) }

// Tag returns the part of a key that chooses its partition: the text between the
// first "{" and the next "}" if there is any, else the whole key.
func Tag(key string) string { return protocol.KeyTag(key) }

// Slice returns the first and the last position of partition p on the circle,
// both included. Slices of a ring differ in size by at most one position. The
// system partition, and a p above count, have no slice: both results are 0.
func Slice(p uint64, count uint32) (from, to uint64) {
	if p == SystemPartition || p > uint64(count) {
		return 0, 0
	}
	from = sliceStart(p-1, uint64(count))
	if p == uint64(count) {
		return from, math.MaxUint64
	}
	return from, sliceStart(p, uint64(count)) - 1
}

// sliceStart is index * 2^64 / count, rounded up; index < count.
func sliceStart(index, count uint64) uint64 {
	quotient, remainder := bits.Div64(index, 0, count)
	if remainder > 0 {
		quotient++
	}
	return quotient
}

// subscriptionKind is actors.SubscriptionKind. Its keys are not hashed: a subscription has one
// cursor in each partition, beside the events that it reads.
const subscriptionKind = "ringmaster-subscription"

// CursorKey returns the key of a subscription's cursor in a partition.
func CursorKey(partition uint64, name string) string {
	return strconv.FormatUint(partition, 10) + "/" + name
}

// CursorPartition returns the partition in a key from [CursorKey], and 1 for other keys.
func CursorPartition(key string) uint64 {
	number, _, _ := strings.Cut(key, "/")
	if p, err := strconv.ParseUint(number, 10, 32); err == nil && p > 0 {
		return p
	}
	return 1
}
