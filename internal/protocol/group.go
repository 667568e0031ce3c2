package protocol

// GroupID identifies a group. It is the number of the group's first partition, which no split moves.
// Messages and keys carry it in fields named "partition", because every partition once had its own
// log.
type GroupID uint64

// GroupOf returns the group that a message is about: a replica's row or report, the first assignment of
// a group, and the like. It must not be used for a message about a single partition.
func GroupOf(m interface{ GetPartition() uint64 }) GroupID { return GroupID(m.GetPartition()) }

// First returns the number of the group's first partition.
func (g GroupID) First() uint64 { return uint64(g) }

// Partition returns the number of the partition at an offset. Log entries name partitions by their
// offsets.
func (g GroupID) Partition(offset uint32) uint64 { return uint64(g) + uint64(offset) }

// Offset is the inverse of Partition.
func (g GroupID) Offset(partition uint64) uint32 { return uint32(partition - uint64(g)) }
