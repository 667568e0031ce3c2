// Package archive writes, reads and prunes the archive of the log. With a base backup, the archive restores a
// cluster as it was at any later time.
//
// At each interval, every node writes one segment with the new committed entries of the groups that it masters.
// A header in the clear lists their indexes. The entries are compressed, and encrypted like backups.
//
//	LOCATION/archive/CHAIN/HOUR/TIME-OLDEST-DIGEST.seg
//
// A [Chain] is one history of one cluster: within it, an index of a partition always means the same entry. A
// partition keeps its indexes through splits. The system partition is not archived, because no restore needs it.
//
// The nodes share a messages.ArchiveProgress. A node reads it, writes a segment that continues it, and only then
// calls [Record]. Replicas keep the entries after it, within a limit. This guarantees:
//
//  1. Every entry up to the progress is in a segment, unless the progress lists a gap.
//  2. Writers need no fence. A deposed master writes only committed entries, and readers skip duplicates.
//  3. A segment sorts after the segments that it continues. A wrong clock makes no reader miss an entry.
//
// [Writer] and the functions on the progress use no clock, goroutine or network, so simulations run them too.
// Package autobackup runs them on a node.
package archive
