// Package group names groups: consecutive partitions that share a replicated log.
package group

// ID identifies a group. It is the number of the group's first partition, which no split moves.
// Messages and keys carry it in fields named "partition", because every partition once had its own
// log.
type ID uint64

// Of returns the group that a message is about: a replica's row or report, the first assignment of
// a group, and the like. It must not be used for a message about a single partition.
func Of(m interface{ GetPartition() uint64 }) ID { return ID(m.GetPartition()) }

// First returns the number of the group's first partition.
func (g ID) First() uint64 { return uint64(g) }

// Partition returns the number of the partition at an offset. Log entries name partitions by their
// offsets.
func (g ID) Partition(offset uint32) uint64 { return uint64(g) + uint64(offset) }

// Offset is the inverse of Partition.
func (g ID) Offset(partition uint64) uint32 { return uint32(partition - uint64(g)) }
