// Package storage is part of the engine: it stores all durable data of a node, in one Pebble
// store for all its partitions.
//
// It guarantees:
//
//  1. Writes take effect in the order of Submit, each completely or not at all.
//  2. After a power loss, a prefix of that order remains, because there is one
//     write-ahead log. The Done of a write with Sync is called with nil only after its
//     batch and every earlier one are on disk.
//  3. A failed write or fsync is never retried. The kernel may have dropped the pages
//     that it could not write, and report success for the next fsync. So the first
//     failure is final: it is reported once through Config.OnFatal, every waiting write
//     gets the error, and no more writes are accepted. The node must stop, and starts
//     again from the prefix on disk.
//  4. The store's format follows the cluster's feature level, so that older programs can
//     read it until an upgrade is finalized.
//  5. A store whose manifest or write-ahead log has lost synced data does not open, and
//     its files stay unchanged. After a power loss, damage in the log's last three syncs
//     may pass for an unfinished write. A single flipped bit in a record is corrected.
//  6. Damage in a value file or a table fails only the reads that need it; see rows.Damage.
//     It is recorded until writes replace the rows. The exception is a table that cannot be
//     repaired, if the damage reaches rows that no other node has, or the format is below 4.
//  7. The store checks its own invariants at each commit. A violation is a bug, and ends the
//     store like a failed write, before the affected writes are acknowledged.
//
// A Store implements the replicas' store (rows.Store) with one queue of writes and one
// goroutine that commits them in groups. All writes that were queued while the disk was
// busy become one Pebble batch with one fsync, so there are fewer fsyncs per write under
// load. At most Config.Pipeline batches wait for the disk at a time. A second goroutine
// waits for them in order and calls Done. pipeline.go explains this group commit, and
// sync_marks.go how a start tells an unfinished write from damage.
//
// Large snapshots become table files that bypass the write-ahead log; see NewBulk.
//
// From format 3 on, large values are in files of their own, and their rows have pointers; see
// internal/valuelog.
//
// A check reads all files in the background. It replaces a damaged log or manifest from memory. From
// format 4 on, tables have parity files that repair most damage; see internal/parity. The types check, damageRecords,
// tableRepair and fileRepair share the work on damage, and each states its invariants.
//
// Deleted rows stay in the files until their space is needed. Purge removes them at once; see purge.go. Until then,
// scans remember where many of them are, and seek over them; see gaps.go.
//
// An Engine is the same store without the queue and without its own goroutines: the
// caller commits, and decides when to sync. Simulations use it.
//
// Rows whose key starts with the byte 0x01 belong to the node: its identity, the store's
// format, and the rows of actors/node. All other rows belong to actors/replica.
package storage
