package consensus

import (
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Meta is a replica's own rows in the store, besides its entries.
type Meta struct {
	Applied   *messages.AppliedRow
	Truncated *messages.TruncatedRow
	Hard      *pb.HardState
}

// ReadMeta reads the Meta of a group.
func ReadMeta(s rows.Store, g protocol.GroupID) (Meta, error) {
	m := Meta{&messages.AppliedRow{}, &messages.TruncatedRow{}, &pb.HardState{}}
	if err := rows.ReadMeta(s, g.First(), rows.MetaApplied, m.Applied); err != nil {
		return m, err
	}
	if err := rows.ReadMeta(s, g.First(), rows.MetaTruncated, m.Truncated); err != nil {
		return m, err
	}
	return m, rows.ReadMeta(s, g.First(), rows.MetaHardState, m.Hard)
}

// Commit is the newest entry that is known to be committed. The commit index is rarely written,
// but applied entries were committed.
func (m Meta) Commit() uint64 { return max(m.Hard.GetCommit(), m.Applied.GetIndex()) }

// PutHardState returns the operation that writes raft's term, vote and commit index.
func PutHardState(g protocol.GroupID, term, vote, commit uint64) rows.Op {
	return rows.PutMessage(rows.MetaKey(g.First(), rows.MetaHardState), &pb.HardState{Term: &term, Vote: &vote, Commit: &commit})
}

// PutEntry returns the operation that writes an entry.
func PutEntry(g protocol.GroupID, e *pb.Entry) rows.Op {
	return rows.Op{Kind: rows.Put, Key: rows.LogKey(g.First(), e.GetIndex()), Value: encodeEntry(e)}
}

// spliceEntry is PutEntry, but does not copy the data of a large entry. Data that rows can refer to becomes the
// splice. An entry of many small turns has its head as the splice instead, so the store keeps the entry with its rows.
func spliceEntry(g protocol.GroupID, e *pb.Entry) rows.Op {
	data := e.GetData()
	if len(data) <= rows.SpliceBytes {
		return PutEntry(g, e)
	}
	key := rows.LogKey(g.First(), e.GetIndex())
	head := rows.EncodeLogEntry(e.GetTerm(), byte(e.GetType()), nil)
	if rows.HasLargeTurn(data) {
		return rows.Op{Kind: rows.Put, Key: key, Value: head, Splice: &rows.Splice{At: len(head), Data: data}}
	}
	return rows.Op{Kind: rows.Put, Key: key, Value: data, Splice: &rows.Splice{Data: head}}
}

// EffectsTime is the time of an entry's effects; 0 if it has none.
func EffectsTime(e *pb.Entry) int64 {
	if e.GetType() != pb.EntryNormal || len(e.GetData()) == 0 {
		return 0
	}
	effects, err := rows.DecodeEffects(e.GetData())
	if err != nil {
		return 0
	}
	return effects.GetTime()
}

// Creation returns the rows of a new replica whose log starts after the applied entry.
func Creation(row *messages.ReplicaRow, term uint64, applied *messages.AppliedRow) []rows.Op {
	p := row.GetPartition()
	shared.Invariant(p < 1<<rows.PartitionBits, "partition %d: partition numbers must be below 2^%d", p, rows.PartitionBits)
	return []rows.Op{
		rows.PutMessage(rows.MetaKey(p, rows.MetaReplica), row),
		PutHardState(protocol.GroupID(p), term, 0, applied.GetIndex()),
		rows.PutMessage(rows.MetaKey(p, rows.MetaApplied), applied),
		rows.PutMessage(rows.MetaKey(p, rows.MetaTruncated), &messages.TruncatedRow{
			Index: applied.GetIndex(), Term: applied.GetTerm(),
		}),
	}
}

// EachEntry visits the log of a group in the store.
func EachEntry(s rows.Store, g protocol.GroupID, from uint64, visit func(*pb.Entry) error) error {
	_, end := rows.LogSpan(g.First())
	err := s.Scan(rows.LogKey(g.First(), from), end, func(key, value []byte) error {
		e, err := decodeEntry(rows.LogIndex(key), value)
		if err != nil {
			return rows.Corrupt("log entry", key, err)
		}
		return visit(e)
	})
	if err != nil {
		return fmt.Errorf("group %d: read the log: %w", g, err)
	}
	return nil
}

// encodeEntry and decodeEntry convert log entries to and from their form on disk.
func encodeEntry(e *pb.Entry) []byte {
	return rows.EncodeLogEntry(e.GetTerm(), byte(e.GetType()), e.GetData())
}

func decodeEntry(index uint64, b []byte) (*pb.Entry, error) {
	term, sort, data, err := rows.DecodeLogEntry(b)
	if err != nil {
		return nil, err
	}
	kind := pb.EntryType(sort)
	if kind != pb.EntryNormal && kind != pb.EntryConfChange && kind != pb.EntryConfChangeV2 {
		return nil, fmt.Errorf("log entry of unknown type %d", kind)
	}
	return &pb.Entry{Term: &term, Index: &index, Type: &kind, Data: append([]byte(nil), data...)}, nil
}

// ConfStateOf returns the configuration in an applied row.
func ConfStateOf(a *messages.AppliedRow) *pb.ConfState {
	autoLeave := a.GetAutoLeave()
	return &pb.ConfState{
		Voters: a.GetVoters(), Learners: a.GetLearners(), VotersOutgoing: a.GetVotersOutgoing(),
		LearnersNext: a.GetLearnersNext(), AutoLeave: &autoLeave,
	}
}

// WithConfState puts a configuration into an applied row, and returns the row.
func WithConfState(a *messages.AppliedRow, cs *pb.ConfState) *messages.AppliedRow {
	a.Voters = cs.GetVoters()
	a.Learners = cs.GetLearners()
	a.VotersOutgoing = cs.GetVotersOutgoing()
	a.LearnersNext = cs.GetLearnersNext()
	a.AutoLeave = cs.GetAutoLeave()
	return a
}
