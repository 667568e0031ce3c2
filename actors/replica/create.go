package replica

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Create returns the write that creates a replica at the start of a cluster: an empty log
// that begins after one synthetic entry, which every first replica shares. state is the
// partition's initial state.
func Create(row *messages.ReplicaRow, state []*messages.Row) *rows.Write {
	p := row.GetPartition()
	voters := make([]uint64, 0, len(row.GetPeers()))
	for _, peer := range row.GetPeers() {
		voters = append(voters, peer.GetReplicaId())
	}
	applied := &messages.AppliedRow{Index: originIndex, Term: originTerm, Voters: voters, Others: make([][]byte, row.GetOthers())}
	w := &rows.Write{Sync: true, Ops: creation(row, originTerm, applied)}
	for _, r := range state {
		w.Ops = append(w.Ops, rows.Op{Kind: rows.Put, Key: rows.Key(rows.Space(0, p), r.GetKey()), Value: r.GetValue()})
	}
	return w
}

// creation returns the rows of a new replica whose log starts after the applied entry.
func creation(row *messages.ReplicaRow, term uint64, applied *messages.AppliedRow) []rows.Op {
	p := row.GetPartition()
	shared.Invariant(p < 1<<rows.PartitionBits, "partition %d: partition numbers must be below 2^%d", p, rows.PartitionBits)
	return []rows.Op{
		rows.PutMessage(rows.MetaKey(p, rows.MetaReplica), row),
		rows.PutMessage(rows.MetaKey(p, rows.MetaHardState), hardState(term, 0, applied.GetIndex())),
		rows.PutMessage(rows.MetaKey(p, rows.MetaApplied), applied),
		rows.PutMessage(rows.MetaKey(p, rows.MetaTruncated), &messages.TruncatedRow{Index: applied.GetIndex(), Term: applied.GetTerm()}),
	}
}

// The first replicas of a partition start after this entry.
const (
	originIndex = 10
	originTerm  = 1
)
