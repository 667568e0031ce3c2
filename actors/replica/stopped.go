package replica

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/consensus"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Shelved is a replica in the store of a stopped node, for audits. Nothing here writes.
type Shelved struct {
	Partition, ReplicaID uint64
	Applied              *messages.AppliedRow
	// Term and Commit are raft's own; applied entries are committed.
	Term, Commit uint64
	// Truncated is the last entry that was cut off the log. Earlier entries may still
	// exist: First is the oldest existing one, Last the newest one. If there is none, Last
	// is Truncated and First the one after it.
	Truncated, First, Last, LastTerm uint64

	store rows.Store
}

// ShelvedEntry is one entry of such a log.
type ShelvedEntry struct {
	Index, Term uint64
	// Digest is a hash of the entry's type and data.
	Digest uint64
	// Effects are nil for raft's own entries and for void ones.
	Effects *messages.Entry
}

// TermInStore returns the term of a replica that does not run, without reading its log.
func TermInStore(s rows.Store, group uint64) (uint64, error) {
	meta, err := consensus.ReadMeta(s, protocol.GroupID(group))
	return meta.Hard.GetTerm(), err
}

// ReadShelved reads the state of a replica. An error means that it is damaged: its node
// would not start it.
func ReadShelved(s rows.Store, row *messages.ReplicaRow) (*Shelved, error) {
	p := row.GetPartition()
	meta, err := consensus.ReadMeta(s, protocol.GroupID(p))
	if err != nil {
		return nil, err
	}
	applied, truncated, hs := meta.Applied, meta.Truncated, meta.Hard
	c := &Shelved{
		Partition: p, ReplicaID: row.GetReplicaId(), Applied: applied, Term: hs.GetTerm(), Commit: meta.Commit(),
		Truncated: truncated.GetIndex(), First: truncated.GetIndex() + 1, Last: truncated.GetIndex(),
		LastTerm: truncated.GetTerm(), store: s,
	}
	next := uint64(0)
	err = consensus.EachEntry(s, protocol.GroupID(p), 0, func(e *pb.Entry) error {
		if next == 0 {
			c.First = min(e.GetIndex(), c.First)
		}
		if (next != 0 && e.GetIndex() != next) || (e.GetIndex() > c.Truncated && c.Last+1 < e.GetIndex()) {
			return fmt.Errorf("entry %d is missing", max(next, c.Truncated+1))
		}
		next = e.GetIndex() + 1
		if e.GetIndex() > c.Truncated {
			c.Last = e.GetIndex()
			c.LastTerm = e.GetTerm()
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case next != 0 && next <= c.Truncated:
		return nil, fmt.Errorf("group %d: read the log: entry %d is missing", p, next)
	case applied.GetIndex() > c.Last || applied.GetIndex() < c.Truncated:
		return nil, fmt.Errorf("group %d: entry %d is applied, but the log has entries %d to %d",
			p, applied.GetIndex(), c.Truncated, c.Last)
	}
	return c, nil
}

// Entries visits the existing entries from one index to another.
func (c *Shelved) Entries(from, to uint64, visit func(*ShelvedEntry) error) error {
	err := consensus.EachEntry(c.store, protocol.GroupID(c.Partition), from, func(e *pb.Entry) error {
		if e.GetIndex() > to {
			return rows.ErrStop
		}
		s := &ShelvedEntry{
			Index: e.GetIndex(), Term: e.GetTerm(), Digest: xxhash.Sum64(append(e.GetData(), byte(e.GetType()))),
		}
		if e.GetType() == pb.EntryNormal && len(e.GetData()) > 0 {
			effects, err := rows.DecodeEffects(e.GetData())
			if err != nil {
				return fmt.Errorf("entry %d cannot be read: %w", e.GetIndex(), err)
			}
			if effects.GetTerm() == e.GetTerm() {
				s.Effects = effects
			}
		}
		return visit(s)
	})
	if errors.Is(err, rows.ErrStop) {
		return nil
	}
	return err
}

// Rows is GroupRows for the replica's first partition.
func (c *Shelved) Rows(entries []*ShelvedEntry, visit func(key, value []byte) error) (applied *messages.AppliedRow, err error) {
	return c.GroupRows(entries, 1, func(_ uint64, key, value []byte) error { return visit(key, value) })
}

// GroupRows visits the rows of the first count partitions in the order of their keys. It first
// applies entries, which must follow Applied, so it shows the state that the node would serve. The
// keys lack the prefix that names the partition. It returns the matching applied row.
func (c *Shelved) GroupRows(
	entries []*ShelvedEntry, count int, visit func(partition uint64, key, value []byte) error,
) (applied *messages.AppliedRow, err error) {
	over, applied, err := c.advance(entries, count)
	if err != nil {
		return nil, err
	}
	keys := slices.Sorted(maps.Keys(over.points))
	before := func(key []byte) error { // visits new rows
		for len(keys) > 0 && (key == nil || keys[0] < string(key)) {
			if o := over.points[keys[0]]; o.Kind == rows.Put {
				if err := visit(rows.PartitionOf(o.Key), rows.RelativeKey(o.Key), o.Value); err != nil {
					return err
				}
			}
			keys = keys[1:]
		}
		return nil
	}
	from, to := rows.GroupSpan(c.Applied.GetGeneration(), c.Partition, count)
	err = c.store.Scan(from, to, func(key, value []byte) error {
		if err := before(key); err != nil {
			return err
		}
		if _, newer := over.points[string(key)]; newer || over.removes(key) {
			return nil
		}
		return visit(rows.PartitionOf(key), rows.RelativeKey(key), value)
	})
	if err == nil {
		err = before(nil)
	}
	return applied, err
}

// shelvedChanges are the changes of entries to rows.
type shelvedChanges struct {
	ranges []rows.Op
	points map[string]rows.Op
}

func (s *shelvedChanges) removes(key []byte) bool {
	return slices.ContainsFunc(s.ranges, func(o rows.Op) bool {
		return bytes.Compare(key, o.Key) >= 0 && bytes.Compare(key, o.Value) < 0
	})
}

// advance applies entries as a running replica does. A mismatch between log and rows ends a
// replica; here it is an error.
func (c *Shelved) advance(entries []*ShelvedEntry, count int) (over *shelvedChanges, next *messages.AppliedRow, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("group %d: log and rows do not match: %v", c.Partition, r)
		}
	}()
	base := proto.CloneOf(c.Applied)
	base.Others = base.GetOthers()[:count-1]
	env := shared.NewEnv(shared.NewNode(Config{Store: c.store}), protocol.GroupID(c.Partition), c.ReplicaID)
	next, ops := apply.Replay(env, base, func(yield func(uint64, *messages.Entry) bool) {
		for _, e := range entries {
			if e.Effects != nil && !yield(e.Index, e.Effects) {
				return
			}
		}
	})
	if n := len(entries); n > 0 {
		next.Index, next.Term = entries[n-1].Index, entries[n-1].Term
	}
	over = &shelvedChanges{points: map[string]rows.Op{}}
	for _, o := range ops {
		if o.Kind == rows.DeleteRange {
			over.ranges = append(over.ranges, o)
			continue
		}
		over.points[string(o.Key)] = o
	}
	return over, next, nil
}
