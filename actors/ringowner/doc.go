// Package ringowner decides where partitions are placed, which nodes are members, and which
// replicas should be masters. The ring owner is the node that masters the system partition.
//
// Its decisions are kept in the ring's table, which is the state of an ordinary actor,
// ring/table, with the behavior of this package. Every change is a replicated command. The
// reports of nodes and gossip are hints that lead to commands; only the table counts.
//
// An owner actor lives on every node, and is active while its node is believed to master the
// system partition. For a moment two owners may be active. This is safe: both only send
// commands that the table checks, and requests that a replica may refuse.
//
// The table guarantees:
//
//  1. A replica ID is never used twice for a partition, so no replica can vote twice by losing its memory.
//  2. A member that never had a replica may be forgotten and return. Any other member that is
//     removed becomes a former member, and can only return as a new node.
//  3. A change that was planned on an older table is rejected.
//
// A move has no state that could be lost. The owner writes the target into the table; in each
// tick the partition's master compares its group with the newest table and takes the next
// step (package replica). A new master continues by comparing again. A move may be canceled a
// moment too late, so that the group is where the table lists no replica. Therefore a leaving
// node stays a member until it reports that it has no replicas.
//
// A new stored format is used only after the upgrade to it is finalized: by an operator, or
// after a day without a downgrade. Each store is marked first, so that older programs refuse
// to open it.
//
// The table's side is in table*.go, the owner actor in the other files. The actor has no
// clock, timer or goroutine: time arrives as call.Tick, and its actions depend only on the
// order of its messages.
package ringowner
