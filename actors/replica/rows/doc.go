// Package rows is part of the engine: it defines the interface of a node's store, the keys of its
// rows, and the encoding of their values and of the log. It depends on neither Raft nor running
// actors, so tools that only read a store, a backup or a log can use it alone.
//
// It guarantees:
//
//  1. Keys sort so that the rows of one partition, and of consecutive partitions, form one range.
//     The same holds for a kind's actors, a bucket's entries and a log. keys.go shows the layout.
//  2. Snapshots and backups use relative keys, which omit the generation, so any replica can
//     store them.
//  3. Decoding a log entry fails with [ErrNewerVersion] if the entry has a field or enum value
//     that this program does not know. A replica therefore never applies a part of an entry.
//  4. [Parse] and [BackupCheck] accept damaged input, and report it as an error.
//
// It assumes a [Store] that applies writes atomically and in order, and that kinds, keys and
// bucket names contain no zero byte.
//
// A turn's effects first become a log entry, and reach the rows later, in the same write as the
// applied row that covers them. Until then, its bucket writes are in an [Overlay]. [Buckets]
// reads the overlay first and the store second, and a value leaves the overlay only after the
// store has it, so a reader misses nothing.
package rows
