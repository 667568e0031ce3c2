// Package ring is part of the engine: it maps keys to partitions, and plans which nodes hold
// them.
//
// It guarantees:
//
//  1. Its functions are pure: the same input gives the same output on every node. They may be
//     called concurrently, and none of them changes its input.
//  2. For a given number of partitions, the partition of a key never changes.
//  3. A plan never puts two replicas of a partition on one node, and gives every new replica an
//     unused ID. [Plan] lists its other rules.
//
// It assumes that a table is well formed, as package ringowner keeps it: assignment i belongs to
// partition i, and the partitions of a group have the same replicas. It knows nothing about failures.
// The caller passes only the members that may hold replicas.
//
// A key is hashed to a position on a circle of 2^64 positions, which is cut into equal slices,
// one per partition. Partitions are placed by consistent hashing with bounded load: virtual
// points of the nodes determine the order of choice, a limit keeps every node within one replica
// of its fair share, and a new plan moves as few replicas as it can to reach this balance. A
// group of partitions is placed as one.
//
// A plan is made in three steps: how many replicas of each partition each zone gets, which nodes
// of the zone hold them, and which replica is the preferred master.
//
// The placement is stored as a table (messages.Table). This package also provides the lookups in that table.
package ring
