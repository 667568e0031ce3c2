package consensus

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// TestLogKeptForArchive cuts a log while the archive follows at its own pace, and the disk is sometimes low on space.
// Unarchived entries are deleted only past the limit, and the kept log never exceeds that. The limit is the group's share,
// or all of the node's if the other group needs nothing.
func TestLogKeptForArchive(t *testing.T) {
	const limit, lowLimit, size = 2000, 300, 50
	rapid.Check(t, func(t *rapid.T) {
		archived, low := uint64(10), false
		others := rapid.SampledFrom([]int{0, 2 * limit}).Draw(t, "bytes of the other group")
		env := shared.NewEnv(shared.NewNode(shared.Config{
			Table:    func() *messages.Table { return &messages.Table{Archive: 7} },
			Archived: func(uint64, uint64) uint64 { return archived },
			DiskLow:  func() bool { return low },
			Limits:   shared.Limits{ArchiveLogBytes: 2 * limit, LogBytesMax: lowLimit},
		}), 1, 1)
		env.Groups.Add(2)
		env.Archive.Add(others)
		l := &Log{Bytes: 2 * size}
		mb := &Member{env: env, host: &Host{}, roster: roster{env: env}, raft: machine{log: l}}
		for cut := archived + 1; cut < 100; cut++ {
			if rapid.IntRange(0, 30).Draw(t, "upload") == 30 {
				archived = rapid.Uint64Range(archived, cut).Draw(t, "archived")
			}
			low = rapid.IntRange(0, 30).Draw(t, "low") == 30
			allowed := map[bool]uint64{false: uint64(max(limit, 2*limit-others)), true: lowLimit}[low]
			from, gone := l.keep(mb.reserveForArchive(cut), cut, cut, size)
			// The oldest part is deleted as a whole.
			if waiting := (cut - archived) * size; gone >= from && gone > archived && waiting+2*limit/keptParts <= allowed {
				t.Fatalf("entry %d is deleted, although only %d bytes follow the archived entry %d", gone, waiting, archived)
			}
			if kept := uint64(l.BytesAfter(0) - l.Bytes); kept > allowed {
				t.Fatalf("%d bytes are kept, and the limit is %d", kept, allowed)
			}
		}
	})
}
