package replica

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/internal/consensus"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// The first replicas of a group start after this entry.
const (
	originIndex = 10
	originTerm  = 1
)

// Create returns the write that creates a replica at the start of a cluster: an empty log
// that begins after one synthetic entry, which every first replica shares. state is the
// initial state of the group's first partition.
func Create(row *messages.ReplicaRow, state []*messages.Row) *rows.Write {
	p := row.GetPartition()
	voters := make([]uint64, 0, len(row.GetPeers()))
	for _, peer := range row.GetPeers() {
		voters = append(voters, peer.GetReplicaId())
	}
	applied := &messages.AppliedRow{Index: originIndex, Term: originTerm, Voters: voters, Others: make([][]byte, row.GetOthers())}
	w := &rows.Write{Sync: true, Ops: consensus.Creation(row, originTerm, applied)}
	for _, r := range state {
		w.Ops = append(w.Ops, rows.Op{Kind: rows.Put, Key: rows.Key(rows.Space(0, p), r.GetKey()), Value: r.GetValue()})
	}
	return w
}

// CreateLearner returns the write that creates an empty replica. It has no configuration,
// so it has no vote and does not stand for election, and waits until the group's master
// adds it. row.Peers are the addresses of the group's replicas in the table. A replica with an ID
// up to the store's Tombstone must not be created.
func CreateLearner(row *messages.ReplicaRow) *rows.Write {
	return &rows.Write{Sync: true, Ops: consensus.Creation(row, 0, &messages.AppliedRow{Others: make([][]byte, row.GetOthers())})}
}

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
	applied.Voters = []uint64{row.GetReplicaId()}
	applied.Peers = row.GetPeers()
	applied.TableEpoch = epoch
	for i := range row.GetOthers() {
		other := part(i + 1)
		other.Index, other.Term = 0, 0 // those of the group apply
		applied.Others = append(applied.Others, rows.PutMessage(nil, other).Value)
	}
	return &rows.Write{Sync: true, Ops: consensus.Creation(row, applied.GetTerm(), applied)}
}
