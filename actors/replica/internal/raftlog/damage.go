package raftlog

import (
	"bytes"
	"math"
	"sort"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// LoadAround is Load for a log that may be damaged. If the rows have the effects of the damaged entries,
// the log starts after the rows, and the caller must write the operations. Other damage is an error.
func LoadAround(env *shared.Env, meta Meta) (*Log, []*pb.Entry, []rows.Op, error) {
	l, entries, err := Load(env, meta)
	g := env.Group.First()
	from, _ := rows.LogSpan(g)
	to := rows.LogKey(g, meta.Applied.GetIndex()+1)
	d, damaged := rows.AsDamage(err)
	if !damaged || !d.Overlaps(from, to) {
		return l, entries, nil, err
	}
	meta.Truncated = &messages.TruncatedRow{Index: meta.Applied.GetIndex(), Term: meta.Applied.GetTerm()}
	if l, entries, err = Load(env, meta); err != nil {
		return nil, nil, nil, err
	}
	env.Logger.Warn("dropped damaged log entries, whose effects are in the rows", "data", d.Subject(), "cause", d.Cause)
	return l, entries, []rows.Op{
		rows.PutMessage(rows.MetaKey(g, rows.MetaTruncated), meta.Truncated), {Kind: rows.DeleteRange, Key: from, Value: to},
	}, nil
}

// Repair returns the operations that end damage within the log. It writes the entries in memory again. If
// older ones are damaged it drops all of those, and a slave that lacks them gets a snapshot.
func (l *Log) Repair(d rows.Damage) (ops []rows.Op) {
	g, first := l.env.Group, l.Start()+1
	if len(l.Kept) > 0 && d.Overlaps(rows.LogKey(g.First(), l.floor.index), rows.LogKey(g.First(), first)) {
		ops = l.Purge(0)
	}
	ops = append(ops, d.Deletion())
	at := func(key []byte) uint64 {
		return first + uint64(sort.Search(int(l.Last+1-first), func(i int) bool {
			return bytes.Compare(rows.LogKey(g.First(), first+uint64(i)), key) >= 0
		}))
	}
	if from, to := at(d.From), at(d.To); from < to {
		entries, err := l.tail.Entries(from, to, math.MaxInt64)
		shared.Invariant(err == nil, "read the tail of the log: %v", err)
		for _, e := range entries {
			ops = append(ops, spliceEntry(g, e))
		}
	}
	return ops
}
