// Package backup is part of the engine: it writes, reads and verifies the files of backups.
// Package operator makes backups of a cluster and restores them.
//
// A backup is a directory, a tar archive, or a prefix in an S3-compatible store, with these files:
//
//	manifest.json            messages.BackupManifest: the cluster, its programs, the time and the files
//	partition-00000.rows ... one file per partition: a list of messages.BackupChunk,
//	                         each after its length as a uvarint
//	SHA256SUMS               the checksums of all files, in the format of sha256sum
//
// It guarantees:
//
//  1. A backup with its final name is complete and on disk. In a store, that holds once it has its
//     manifest.
//  2. Reading is safe even if the backup comes from an untrusted source. Archives are read in
//     place, not unpacked. Only regular files with the names above are read, never through a
//     link. All sizes are limited.
//  3. Damage is detected. [Open] checks the manifest against its checksum, reading a chunk checks
//     that chunk, and reading the last one checks the whole file.
//
// [CreateAt] can encrypt the files with age. Neither that nor the checksums prove who wrote them.
// The [Writer] assumes that its caller provides the rows of one point in time; [Verify] tests that
// by comparing the sends between partitions.
package backup

import (
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/messages"
)

// Format is the newest format of backups. All formats have the same files. The number makes
// programs refuse a backup whose data they would lose:
//
//   - Format 2 marks a cluster of feature level 2. Its undelivered sends may ask for replies.
//   - Format 3 marks a cluster of feature level 3, whose tasks have attempts, names and
//     checkpoints. It also marks a backup that lacks lost partitions, which older programs
//     would call complete.
//   - Format 4 marks a cluster of feature level 4, and a backup that lacks damaged actors.
//   - Formats 5 to 7 mark a cluster of that feature level.
const Format = 7

// formatOf returns the oldest format that can describe a backup.
func formatOf(m *messages.BackupManifest) uint32 {
	switch {
	// A finalized level may come into use between the reads of the table and of the rows.
	case ring.Finalized(m.GetTable()) >= ring.Level7:
		return Format
	case ring.Finalized(m.GetTable()) >= ring.Level6:
		return 6
	case ring.Finalized(m.GetTable()) >= ring.Level5:
		return 5
	case ring.Finalized(m.GetTable()) >= ring.Level4, len(m.GetSkipped()) > 0:
		return 4
	case ring.Finalized(m.GetTable()) >= ring.Level3, len(m.GetLost()) > 0:
		return 3
	case ring.Allows(m.GetTable(), ring.Level2):
		return 2
	}
	return 1
}

const manifestName = backups.ManifestName

// chunkBytesMax is the largest chunk that a node accepts in a restore.
const chunkBytesMax = 64 << 20

// Source is a backup to read: a Reader, or one in memory.
type Source interface {
	Manifest() *messages.BackupManifest
	// Chunks visits the chunks of a partition in order.
	Chunks(partition uint64, visit func(*messages.BackupChunk) error) error
}
