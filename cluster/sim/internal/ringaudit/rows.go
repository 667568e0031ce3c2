package ringaudit

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/messages"
)

// The prefixes of the rows that are compared; see the layout in actors/replica/rows.
const (
	prefixReplica = 0x02
	prefixLog     = 0x03
	prefixRows    = 0x04
	rowReplica    = 'r'
	rowApplied    = 'a'
	rowIncoming   = 'i'
	// prefixSize is the prefix byte and the number of a group or space.
	prefixSize = 9
	// partitionBits of the number in a row's prefix name the partition, the rest
	// the generation of its rows.
	partitionBits = 48
)

// numberAt reads the number in the prefix of a row.
func numberAt(key []byte) uint64 { return binary.BigEndian.Uint64(key[1:prefixSize]) }

// replicaRows are the rows of one replica, without their common prefix.
type replicaRows struct {
	exists  bool
	applied *messages.AppliedRow
	// incoming, if not nil, is a partial snapshot, which may continue.
	incoming *messages.IncomingRow
	rows     map[string][]byte
	digest   *xxhash.Digest
}

// readReplicas reads the replicas on a disk, by group.
func readReplicas(e Rows) (map[uint64]*replicaRows, error) {
	found := map[uint64]*replicaRows{}
	err := e.Scan([]byte{prefixReplica}, []byte{prefixReplica + 1}, func(key, value []byte) error {
		if len(key) != prefixSize+1 {
			return nil
		}
		p := numberAt(key)
		if found[p] == nil {
			found[p] = &replicaRows{digest: xxhash.New(), rows: map[string][]byte{}, applied: &messages.AppliedRow{}}
		}
		switch key[prefixSize] {
		case rowReplica:
			found[p].exists = true
		case rowApplied:
			return proto.Unmarshal(value, found[p].applied)
		case rowIncoming:
			found[p].incoming = &messages.IncomingRow{}
			return proto.Unmarshal(value, found[p].incoming)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, group := range slices.Sorted(maps.Keys(found)) {
		first := found[group]
		for offset := 1; offset < rows.Count(first.applied); offset++ {
			part, err := rows.PartOf(first.applied, offset)
			if err != nil {
				return nil, err
			}
			found[group+uint64(offset)] = &replicaRows{
				exists: first.exists, applied: rows.Standalone(first.applied, part),
				incoming: first.incoming, digest: xxhash.New(), rows: map[string][]byte{},
			}
		}
	}
	return found, e.Scan([]byte{prefixRows}, []byte{prefixRows + 1}, func(key, value []byte) error {
		space := numberAt(key)
		c := found[space&(1<<partitionBits-1)]
		if c != nil && space>>partitionBits == uint64(uint16(c.applied.GetGeneration())) {
			c.add(key[prefixSize:], value)
		}
		return nil
	})
}

// add adds one row.
func (r *replicaRows) add(key, value []byte) {
	r.rows[string(key)] = append([]byte(nil), value...)
	var size [8]byte
	binary.BigEndian.PutUint64(size[:], uint64(len(key)))
	_, _ = r.digest.Write(size[:])
	_, _ = r.digest.Write(key)
	_, _ = r.digest.Write(value)
}

// CaughtUp reports whether the rows of every replica include all committed entries.
func (r *Audit) CaughtUp(entries *committed.Log) bool {
	for _, h := range r.machines() {
		if h.Gone || h.Rows == nil {
			continue
		}
		held, err := readReplicas(h.Rows)
		if err != nil {
			return false
		}
		for p, c := range held {
			if c.exists && c.applied.GetIndex() != entries.LastIndex(p) {
				return false
			}
		}
	}
	return true
}

// CompareReplicas checks that all replicas of a group have applied the same entries at the end of
// the run, have the same rows, and that these match the committed entries, unless those are nil.
func (r *Audit) CompareReplicas(entries *committed.Log) {
	first := map[uint64]*replicaRows{}
	where := map[uint64]int{}
	for _, h := range r.machines() {
		if h.Gone || h.Rows == nil {
			continue
		}
		held, err := readReplicas(h.Rows)
		if err != nil {
			r.cfg.Journal.Violate("rows on disk are valid", "node %d: %v", h.Index, err)
			return
		}
		for p := range uint64(r.cfg.Partitions + 1) {
			c := held[p]
			if c == nil || !c.exists {
				continue
			}
			other := first[p]
			if other == nil {
				first[p], where[p] = c, h.Index
				r.checkIndexRows(p, c.rows)
				if entries == nil {
					continue
				}
				if d := entries.CompareRows(p, c.applied.GetIndex(), c.rows); d != "" {
					r.cfg.Journal.Violate("rows match the log", "partition %d, node %d: %s", p, h.Index, d)
				}
				continue
			}
			a, b := other.applied, c.applied
			if a.GetIndex() != b.GetIndex() || a.GetTurns() != b.GetTurns() {
				r.cfg.Journal.Violate("replicas are equal at the end",
					"partition %d: node %d applied %d entries and %d turns, node %d %d and %d",
					p, where[p], a.GetIndex(), a.GetTurns(), h.Index, b.GetIndex(), b.GetTurns())
			} else if other.digest.Sum64() != c.digest.Sum64() {
				r.cfg.Journal.Violate("replicas are equal at the end",
					"partition %d: nodes %d and %d applied entry %d; their rows differ (%d and %d): %s",
					p, where[p], h.Index, b.GetIndex(), len(other.rows), len(c.rows), committed.Difference(other.rows, c.rows))
			}
		}
	}
}

// checkIndexRows compares the indexes on a replica's disk with its states.
func (r *Audit) checkIndexRows(partition uint64, stored map[string][]byte) {
	var check rows.IndexCheck
	for _, key := range slices.Sorted(maps.Keys(stored)) {
		if parsed, err := rows.Parse(&messages.Row{Key: []byte(key), Value: stored[key]}); err == nil {
			check.Add([]byte(key), parsed)
		}
	}
	if err := check.Err(); err != nil {
		r.cfg.Journal.Violate("indexes match the states", "partition %d: %v", partition, err)
	}
}

// ForeignRows counts the rows on a disk that are not of the present generation of a replica, such
// as those of an unfinished snapshot.
func ForeignRows(e Rows) (n int, err error) {
	held, err := readReplicas(e)
	if err != nil {
		return 0, err
	}
	err = e.Scan([]byte{prefixRows}, []byte{prefixRows + 1}, func(key, _ []byte) error {
		space := numberAt(key)
		if c := held[space&(1<<partitionBits-1)]; c == nil || space>>partitionBits != uint64(c.applied.GetGeneration()) {
			n++
		}
		return nil
	})
	return n, err
}
