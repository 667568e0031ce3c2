// Package backups keeps the files of backups in directories, tar files and S3-compatible
// stores, and encrypts them with age. Package backup defines what the files contain.
//
// An encrypted backup has each file of an ordinary backup as NAME.age, and two files in the clear:
//
//	summary.json  the cluster, the time and the files, to list and prune it without a key
//	SHA256SUMS    the checksums of the stored files
//
// It guarantees:
//
//  1. A backup is complete or visibly incomplete. A directory or a tar file gets its name last. In a
//     store, the manifest or the summary is written last and deleted first.
//  2. Of several writers of one name, at most one succeeds, and it has only its own files.
//  3. [Delete] removes only files that have the names of a backup's files.
//
// # Schedules
//
// A [Schedule] and its state decide when scheduled backups run, which of them count, and which are deleted.
// The files plan_*.go define the stored state and the JSON of the API, and do no I/O; package autobackup
// carries the decisions out.
//
// Every change of a [ScheduleState] is committed with compare-and-swap before anyone acts on it. That
// gives these guarantees, however many nodes believe that they are the writer:
//
//  1. At most one attempt is running, and only that attempt can become a backup. Each has its own name.
//  2. Only names in ScheduleState.Garbage are deleted. These names belong to this cluster's attempts, and a
//     name never returns from that list. So a node with an outdated state deletes nothing that counts.
//  3. Retention keeps the last good backup.
//  4. Retention and backoff use measured time, so a clock that jumps deletes nothing.
//
// Changes may be repeated, as after a commit with an unknown outcome.
package backups
