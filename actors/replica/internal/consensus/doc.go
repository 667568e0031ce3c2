// Package consensus makes a replica a member of its group's raft: elections, replication, snapshots, changes
// of the members, transfers of the mastership, and splits. A [Log] stores the entries. It is the only package
// that touches raft's RawNode. It leaves the effects in entries to package apply.
//
// # Guarantees
//
//   - A vote, a request for votes and an acknowledgement of entries leave only after what they promise is durable.
//   - A group has at most one [Master] in a term, and that Master ends before anything of a later term is applied.
//   - A change of the members, a snapshot and a split may be interrupted at any point. The group continues
//     from what its log and its rows say; nothing depends on a plan in memory.
//   - A replica is removed only after a master has confirmed that no configuration needs it.
//
// # Assumptions
//
// Messages may be lost, repeated and reordered. The store applies writes in order, and a synced write makes
// all earlier ones durable. A replica ID is never used twice in a group. Everything runs on the node's loop.
//
// # Order of an entry
//
//  1. [Member.Propose] gives it to raft.
//  2. [Member.Advance] adds it to the write of this pass, and to the frames for the slaves. Both leave at the
//     end of the pass, so the master's disk and those of the slaves work at the same time.
//  3. [Member.Work] tells raft that the write is durable, and gives it the slaves' acknowledgements.
//  4. Once a majority has the entry, Advance applies it to the state and calls [Master.Committed].
//  5. [Member.Flush] later writes the rows of many entries, and the log is cut behind them.
//
// Advance calls the master, and may end its term. A caller must check for that afterwards.
package consensus
