package sim

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/committed"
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
	rowTruncated  = 't'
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
func readReplicas(e Engine) (map[uint64]*replicaRows, error) {
	found := map[uint64]*replicaRows{}
	err := e.Scan([]byte{prefixReplica}, []byte{prefixReplica + 1}, func(key, value []byte) error {
		if len(key) != prefixSize+1 {
			return nil
		}
		p := binary.BigEndian.Uint64(key[1:prefixSize])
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
				exists: first.exists, applied: rows.Standalone(first.applied, part), incoming: first.incoming, digest: xxhash.New(), rows: map[string][]byte{},
			}
		}
	}
	return found, e.Scan([]byte{prefixRows}, []byte{prefixRows + 1}, func(key, value []byte) error {
		space := binary.BigEndian.Uint64(key[1:prefixSize])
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

// compareReplicas checks that all replicas of a group have applied the same entries at the end of
// the run, have the same rows, and that these match the committed entries.
func (w *World) compareReplicas() {
	first := map[uint64]*replicaRows{}
	where := map[uint64]int{}
	for _, h := range w.hosts {
		if h.gone || h.disk.engine == nil {
			continue
		}
		held, err := readReplicas(h.disk.engine)
		if err != nil {
			w.violate("rows on disk are valid", "node %d: %v", h.index, err)
			return
		}
		for p := range uint64(w.cfg.Partitions + 1) {
			c := held[p]
			if c == nil || !c.exists {
				continue
			}
			other := first[p]
			if other == nil {
				first[p], where[p] = c, h.index
				w.checkIndexRows(p, c.rows)
				if d := w.committed.CompareRows(p, c.applied.GetIndex(), c.rows); d != "" {
					w.violate("rows match the log", "partition %d, node %d: %s", p, h.index, d)
				}
				continue
			}
			a, b := other.applied, c.applied
			if a.GetIndex() != b.GetIndex() || a.GetTurns() != b.GetTurns() {
				w.violate("replicas are equal at the end", "partition %d: node %d applied %d entries and %d turns, node %d %d and %d",
					p, where[p], a.GetIndex(), a.GetTurns(), h.index, b.GetIndex(), b.GetTurns())
			} else if other.digest.Sum64() != c.digest.Sum64() {
				w.violate("replicas are equal at the end", "partition %d: nodes %d and %d applied entry %d; their rows differ (%d and %d): %s",
					p, where[p], h.index, b.GetIndex(), len(other.rows), len(c.rows), committed.Difference(other.rows, c.rows))
			}
		}
	}
}
