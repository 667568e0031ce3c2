package replica

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// CreateEmpty returns the write that creates the only voter of a group that lost all its
// replicas. Like a recovered replica, it follows no table before the given epoch.
func CreateEmpty(row *messages.ReplicaRow, m *messages.EmptyGroup, epoch uint64) *rows.Write {
	receivers := map[uint32][]uint64{}
	for _, s := range m.GetStreams() {
		receivers[s.GetOffset()] = append(receivers[s.GetOffset()], s.GetPartition())
	}
	part := func(offset uint32) *messages.AppliedRow {
		return rows.Emptied(time.Unix(0, m.GetTime()), slices.Sorted(slices.Values(receivers[offset])))
	}
	applied := part(0)
	applied.Voters, applied.Peers, applied.TableEpoch = []uint64{row.GetReplicaId()}, row.GetPeers(), epoch
	for i := range row.GetOthers() {
		other := part(i + 1)
		other.Index, other.Term = 0, 0 // those of the group apply
		applied.Others = append(applied.Others, rows.PutMessage(nil, other).Value)
	}
	return &rows.Write{Sync: true, Ops: creation(row, applied.GetTerm(), applied)}
}
