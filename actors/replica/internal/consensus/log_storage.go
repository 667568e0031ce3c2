package consensus

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// entryID identifies an entry.
type entryID struct{ index, term uint64 }

// InitialState implements raft.Storage.
func (l *Log) InitialState() (*pb.HardState, *pb.ConfState, error) { return l.tail.InitialState() }

// FirstIndex implements raft.Storage.
func (l *Log) FirstIndex() (uint64, error) { return l.floor.index + 1, nil }

// LastIndex implements raft.Storage.
func (l *Log) LastIndex() (uint64, error) { return l.tail.LastIndex() }

// Term implements raft.Storage.
func (l *Log) Term(index uint64) (uint64, error) {
	term, err := l.tail.Term(index)
	switch {
	case !errors.Is(err, raft.ErrCompacted), index < l.floor.index:
		return term, err
	case index == l.floor.index:
		return l.floor.term, nil
	}
	// Terms never decrease, so entries between two entries of one term have that term too.
	if cut, _ := l.tail.Term(l.Start()); cut == l.floor.term {
		return cut, nil
	}
	entries, err := l.read(index, index+1, 0)
	if err != nil {
		return 0, err
	}
	return entries[0].GetTerm(), nil
}

// Entries implements raft.Storage. It returns entries of the store or of the tail, not both;
// raft asks again for the rest. Entries that only the store has are applied, so they never change.
func (l *Log) Entries(from, to, maxBytes uint64) ([]*pb.Entry, error) {
	first, _ := l.tail.FirstIndex()
	if from >= first || from <= l.floor.index {
		return l.tail.Entries(from, to, maxBytes)
	}
	l.env.Reached("a slave got entries from its master's disk")
	return l.read(from, min(to, first), maxBytes)
}

// Snapshot implements raft.Storage. The data travels separately; raft only gets its metadata.
func (l *Log) Snapshot() (*pb.Snapshot, error) {
	return &pb.Snapshot{Metadata: proto.CloneOf(l.written)}, nil
}

// TermOf returns the term of an entry that the log has.
func (l *Log) TermOf(index uint64) uint64 {
	term, err := l.Term(index)
	shared.Invariant(err == nil, "term of entry %d: %v", index, err)
	return term
}

// read returns at least one entry from the store. It panics if the store lacks the first entry. A damaged
// entry counts as cut off, so raft sends a snapshot instead.
func (l *Log) read(from, to, maxBytes uint64) ([]*pb.Entry, error) {
	var entries []*pb.Entry
	size := uint64(0)
	err := EachEntry(l.env.Cfg.Store, l.env.Group, from, func(e *pb.Entry) error {
		size += uint64(entrySize(e))
		if next := from + uint64(len(entries)); e.GetIndex() != next || next >= to || (next > from && size > maxBytes) {
			return rows.ErrStop
		}
		entries = append(entries, e)
		return nil
	})
	if _, damaged := rows.AsDamage(err); damaged && len(entries) == 0 {
		return nil, raft.ErrCompacted
	} else if !damaged && err != nil && !errors.Is(err, rows.ErrStop) {
		panic(err)
	}
	if len(entries) == 0 {
		panic(rows.Corrupt("log", rows.LogKey(l.env.Group.First(), from), fmt.Errorf("entry %d is missing", from)))
	}
	return entries, nil
}
