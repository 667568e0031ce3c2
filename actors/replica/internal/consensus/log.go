package consensus

import (
	"errors"
	"fmt"
	"math"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// A Log keeps its newest entries in memory, so raft reads them without waiting for the disk. Older entries
// stay in the store for a while, for slaves that lag.
//
// A change takes effect in memory at once, and returns the operations that the caller must write. Only entries
// whose rows are written are ever cut off, so log and rows together are complete after any crash.

// Log is the log of one replica, and implements raft's Storage. Its entries lie in these ranges:
//
//	floor.index <= Start() <= written.Index <= Last
//
//	(floor.index, Start()]    only in the store, for slaves that lag and for audits; see Kept
//	(Start(), Last]           in tail, and in the store or in a pending write
//	(0, written.Index]        committed, and their effects are in the store's rows
//
// The middle inequality is the one that matters after a crash: the rows and the entries after them are always
// a complete state. Raft may replace entries only above written.Index, so the entries that only the store has
// never change. A slave that needs an entry at or below floor.index gets a snapshot.
type Log struct {
	// Last is the newest entry that was handed to the store.
	Last uint64
	// Bytes is the size of the entries in tail. It includes replaced entries until the next cut. Cuttable
	// keeps it near Limits.LogBytes.
	Bytes int
	// Kept describes the entries that were cut from tail and remain in the store, in parts, oldest first.
	Kept []*messages.KeptLog

	env  *shared.Env
	tail *raft.MemoryStorage
	// floor is the entry after which the store has all entries.
	floor entryID
	// term and vote are the values in the store, or in a pending write.
	term, vote uint64
	// written is the index, term and configuration of the rows in the store. A snapshot taken now has this metadata.
	written *pb.SnapshotMetadata
}

// LoadLog reads a log. It also returns the entries that it has loaded into memory.
func LoadLog(env *shared.Env, meta Meta) (*Log, []*pb.Entry, error) {
	truncated := meta.Truncated
	conf := ConfStateOf(meta.Applied)
	l := &Log{
		Last: truncated.GetIndex(), Kept: truncated.GetKept(),
		env: env, tail: raft.NewMemoryStorage(), term: meta.Hard.GetTerm(), vote: meta.Hard.GetVote(),
	}
	l.RowsWritten(meta.Applied)
	err := l.tail.ApplySnapshot(&pb.Snapshot{
		Metadata: &pb.SnapshotMetadata{Index: &truncated.Index, Term: &truncated.Term, ConfState: conf},
	})
	if err != nil {
		return nil, nil, fmt.Errorf("group %d: %w", env.Group, err)
	}
	var entries []*pb.Entry
	err = EachEntry(env.Cfg.Store, env.Group, l.Last+1, func(e *pb.Entry) error {
		if e.GetIndex() != l.Last+1 {
			return rows.Corrupt("log",
				rows.LogKey(env.Group.First(), e.GetIndex()), fmt.Errorf("entry %d follows entry %d", e.GetIndex(), l.Last))
		}
		entries = append(entries, e)
		l.Last = e.GetIndex()
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	l.remember(entries)
	return l, entries, l.findFloor(entryID{truncated.GetIndex(), truncated.GetTerm()})
}

// findFloor finds the start of a log that was loaded. The oldest readable kept entry is not served, because
// the term of its predecessor is unknown.
func (l *Log) findFloor(truncated entryID) error {
	l.floor = truncated
	if len(l.Kept) == 0 {
		return nil
	}
	from, to := rows.LogSpan(l.env.Group.First())
	err := rows.ScanAround(l.env.Cfg.Store.Scan, from, to, false, func(key, value []byte) error {
		e, err := decodeEntry(rows.LogIndex(key), value)
		if err != nil {
			return rows.Corrupt("log entry", key, err)
		}
		if e.GetIndex() < truncated.index {
			l.floor = entryID{e.GetIndex(), e.GetTerm()}
		}
		return rows.ErrStop
	}, rows.Skip)
	if errors.Is(err, rows.ErrStop) {
		return nil
	}
	return err
}

// StartAt sets the commit index that raft starts with.
func (l *Log) StartAt(commit uint64) error {
	return l.tail.SetHardState(&pb.HardState{Term: new(l.term), Vote: new(l.vote), Commit: &commit})
}

// Vote records a term and a vote, and reports whether they differ from the stored ones.
func (l *Log) Vote(term, vote uint64) (changed bool) {
	changed = term != l.term || vote != l.vote
	l.term, l.vote = term, vote
	return changed
}

// HardState returns the operation that writes the term and the vote, with a commit index.
func (l *Log) HardState(commit uint64) rows.Op {
	return PutHardState(l.env.Group, l.term, l.vote, commit)
}

// Append adds entries, which replace the entries with the same or later indexes.
func (l *Log) Append(ops []rows.Op, entries []*pb.Entry) []rows.Op {
	g := l.env.Group
	last := entries[len(entries)-1].GetIndex()
	if last < l.Last {
		l.env.Reached("entries of a dead term were removed")
		// Entries of an earlier term remain after the new entries. Remove them, or a restart would load them.
		ops = append(ops, rows.Op{
			Kind: rows.DeleteRange, Key: rows.LogKey(g.First(), last+1), Value: rows.LogKey(g.First(), l.Last+1),
		})
	}
	for _, e := range entries {
		ops = append(ops, spliceEntry(g, e))
	}
	l.remember(entries)
	l.Last = last
	return ops
}

func (l *Log) remember(entries []*pb.Entry) {
	for _, e := range entries {
		l.Bytes += entrySize(e)
	}
	if err := l.tail.Append(entries); err != nil {
		shared.Invariant(false, "append to the tail of the log: %v", err)
	}
}

// RowsWritten records that the store has the rows that an applied row describes.
func (l *Log) RowsWritten(applied *messages.AppliedRow) {
	l.written = &pb.SnapshotMetadata{
		Index: new(applied.GetIndex()), Term: new(applied.GetTerm()), ConfState: ConfStateOf(applied),
	}
}

// Install replaces all entries with a snapshot. The caller deletes them from the store, in the write
// that makes the snapshot's rows live.
func (l *Log) Install(s *pb.Snapshot) {
	meta := s.GetMetadata()
	err := l.tail.ApplySnapshot(s)
	shared.Invariant(err == nil, "snapshot at %d: %v", meta.GetIndex(), err)
	l.measure()
	l.Last = meta.GetIndex()
	l.Kept = nil
	l.floor = entryID{meta.GetIndex(), meta.GetTerm()}
	l.written = meta
}

// timeSearch limits the newest entries that NewestTime searches.
const timeSearch = 256

// NewestTime is the time of the newest entry with effects that is in memory; 0 if there is none.
func (l *Log) NewestTime() (newest int64) {
	first, err := l.tail.FirstIndex()
	if err != nil || l.Last < first {
		return 0
	}
	entries, _ := l.tail.Entries(max(first, l.Last-min(l.Last, timeSearch)), l.Last+1, math.MaxInt64)
	for _, e := range entries {
		newest = max(newest, EffectsTime(e))
	}
	return newest
}

// entrySize is the memory that an entry takes: its data and raft's message.
func entrySize(e *pb.Entry) int { return apply.EntrySize(e.GetData()) }
