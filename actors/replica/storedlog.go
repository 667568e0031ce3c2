package replica

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// storedLog is raft's Storage: the tail of the log in memory and, before it, the entries that
// only the store still has. Only a lagging slave makes raft read those. They are applied, so
// they are durable and never change.
type storedLog struct {
	*logTail
	r *Replica
}

// entryID identifies an entry.
type entryID struct{ index, term uint64 }

// FirstIndex implements raft.Storage.
func (l storedLog) FirstIndex() (uint64, error) { return l.floor.index + 1, nil }

// Term implements raft.Storage.
func (l storedLog) Term(index uint64) (uint64, error) {
	term, err := l.logTail.Term(index)
	switch {
	case !errors.Is(err, raft.ErrCompacted), index < l.floor.index:
		return term, err
	case index == l.floor.index:
		return l.floor.term, nil
	}
	return l.read(index, index+1, 0)[0].GetTerm(), nil
}

// Entries implements raft.Storage. It returns entries of the store or of the tail, not both;
// raft asks again for the rest.
func (l storedLog) Entries(from, to, maxBytes uint64) ([]*pb.Entry, error) {
	first, _ := l.logTail.FirstIndex()
	if from >= first || from <= l.floor.index {
		return l.logTail.Entries(from, to, maxBytes)
	}
	l.r.env.Reached("a slave got entries from its master's disk")
	return l.read(from, min(to, first), maxBytes), nil
}

// read returns at least one entry from the store. It panics if the store lacks it.
func (l storedLog) read(from, to, maxBytes uint64) []*pb.Entry {
	var entries []*pb.Entry
	size := uint64(0)
	err := eachEntry(l.r.env.Cfg.Store, l.r.env.Group.First(), from, func(e *pb.Entry) error {
		size += uint64(entrySize(e))
		if next := from + uint64(len(entries)); e.GetIndex() != next || next >= to || next > from && size > maxBytes {
			return rows.ErrStop
		}
		entries = append(entries, e)
		return nil
	})
	if err != nil && !errors.Is(err, rows.ErrStop) {
		panic(err)
	}
	if len(entries) == 0 {
		panic(rows.Corrupt("log", rows.LogKey(l.r.env.Group.First(), from), fmt.Errorf("entry %d is missing", from)))
	}
	return entries
}

// findFloor finds the start of a log that was loaded. The oldest kept entry is not served,
// because the term of the one before it is unknown.
func (l storedLog) findFloor(truncated entryID) error {
	l.floor = truncated
	if len(l.kept) == 0 {
		return nil
	}
	err := eachEntry(l.r.env.Cfg.Store, l.r.env.Group.First(), 0, func(e *pb.Entry) error {
		if e.GetIndex() < truncated.index {
			l.floor = entryID{e.GetIndex(), e.GetTerm()}
		}
		return rows.ErrStop
	})
	if errors.Is(err, rows.ErrStop) {
		return nil
	}
	return err
}
