package consensus

import (
	"bytes"
	"math"
	"sort"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// loadLogAround is LoadLog for a log that may be damaged. If the rows have the effects of the damaged entries,
// the log in memory starts after the rows. The earlier entries stay in the store until Repair. Other damage is
// an error.
func loadLogAround(env *shared.Env, meta Meta) (*Log, []*pb.Entry, error) {
	l, entries, err := LoadLog(env, meta)
	g := env.Group.First()
	applied := meta.Applied.GetIndex()
	if d, damaged := rows.AsDamage(err); !damaged || !d.Overlaps(rows.LogKey(g, 0), rows.LogKey(g, applied+1)) {
		return l, entries, err
	}
	meta.Truncated = &messages.TruncatedRow{Index: applied, Term: meta.Applied.GetTerm(), Kept: []*messages.KeptLog{{To: applied}}}
	return LoadLog(env, meta)
}

// Repair returns the operations that remove damage from the log. It writes the entries in memory again. If
// older entries are damaged, it drops all entries that are only in the store, and a slave that lacks them gets
// a snapshot.
func (l *Log) Repair(d rows.Damage) (ops []rows.Op) {
	g := l.env.Group
	first := l.Start() + 1
	if start, _ := rows.LogSpan(g.First()); len(l.Kept) > 0 && d.Overlaps(start, rows.LogKey(g.First(), first)) {
		ops = l.Purge(l.Start())
	}
	ops = append(ops, d.Deletion())
	at := func(key []byte) uint64 {
		return first + uint64(sort.Search(int(l.Last+1-first), func(i int) bool {
			return bytes.Compare(rows.LogKey(g.First(), first+uint64(i)), key) >= 0
		}))
	}
	from := at(d.From)
	if to := at(d.To); from < to {
		entries, err := l.tail.Entries(from, to, math.MaxInt64)
		shared.Invariant(err == nil, "read the tail of the log: %v", err)
		for _, e := range entries {
			ops = append(ops, spliceEntry(g, e))
		}
	}
	return ops
}
