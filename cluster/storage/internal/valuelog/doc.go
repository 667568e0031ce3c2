// Package valuelog keeps the large values of a store in append-only files, and leaves a pointer
// in each value's row. Pebble would write a value to its log, to a table, and again in each
// compaction. Here it reaches the disk once, and a row that repeats a part of a log entry points
// into that entry.
//
// It guarantees:
//
//  1. A value is durable before Pebble gets its pointer. So the store keeps a prefix of its
//     writes after a power loss, as it does without these files.
//  2. Each pointer has the checksum of its bytes, and each file's length is in a row. A value that
//     is damaged, or whose file is missing or short, has a [DamageError], and affects no other.
//  3. Every pointer into a file is listed in the file's references, which are written before it.
//     The [Collector] deletes a file only after it has moved the listed values that are still in
//     use, after that is durable, and after all readers that may know the file have ended.
//     A file with a damaged value stays until that row changes, or a purge needs the file gone.
//     The comment of [Collector] explains the method.
//
// Its own rows are among the node's:
//
//	0x01 'F' file           the file's durable length, and the mark that starts each pointer
//	0x01 'R' file number    references: the keys that got a pointer into the file, and its target
//	0x01 'P' file number    probes: a sample of the references
package valuelog
