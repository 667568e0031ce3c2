package sim

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
)

// errDamaged is the error of a store for a block with a wrong checksum.
var errDamaged = errors.New("simulated disk: checksum mismatch")

// damage is a block of adjacent rows, from first to last, that cannot be read. Like Pebble,
// the store detects it by the block's checksum. The node must then stop, because it would
// run without those rows.
type damage struct{ first, last []byte }

// touches reports whether a read of the rows from <= key < to needs the block.
func (d *damage) touches(from, to []byte) bool {
	return d != nil && bytes.Compare(from, d.last) <= 0 && bytes.Compare(to, d.first) > 0
}

// after returns the next possible key.
func after(key []byte) []byte { return append(bytes.Clone(key), 0) }

// injectDamage damages a block of a node's disk for a while.
func injectDamage(f *injection) (string, func()) {
	h := f.anyone()
	if h == nil || h.disk.damage != nil {
		return "", nil
	}
	var keys [][]byte
	err := h.disk.engine.Scan(nil, []byte{0xff}, func(key, _ []byte) error {
		keys = append(keys, bytes.Clone(key))
		return nil
	})
	if err != nil || len(keys) == 0 {
		return "", nil
	}
	first := f.rng.IntN(len(keys))
	last := min(first+f.rng.IntN(100), len(keys)-1)
	h.disk.damage = &damage{first: keys[first], last: keys[last]}
	return fmt.Sprintf("%d rows of node %d from %x on", last-first+1, h.index, keys[first]), func() { h.disk.damage = nil }
}

// CorruptReplica writes a wrong row with a valid checksum into a replica of a node that is
// down. The node can run, but that replica cannot start.
func (w *World) CorruptReplica(node int, partition uint64) {
	h := w.hosts[node]
	partition = ring.GroupOf(w.ring.table, partition)
	key := append(binary.BigEndian.AppendUint64([]byte{prefixReplica}, partition), rowTruncated)
	if _, found, err := h.disk.engine.Get(key); err != nil || !found {
		w.violate("rows on disk are valid", "node %d, partition %d: there is no replica to corrupt: %v", node, partition, err)
		return
	}
	write := &rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: key, Value: []byte("corrupt")}}, Sync: true}
	if err := h.disk.engine.Commit([]*rows.Write{write}, true); err != nil {
		w.violate("rows on disk are valid", "node %d: %v", node, err)
	}
	h.corrupted[partition], w.moving = w.ring.held[groupOnDisk{h.store, partition}], true
	w.log("the replica of partition %d on node %d is corrupted", partition, node)
}

// isCorrupted reports whether an actor of a node is a replica that cannot start.
func (h *host) isCorrupted(actor string) bool {
	for p, id := range h.corrupted {
		if replica.Name(p) == actor && h.w.ring.held[groupOnDisk{h.store, p}] == id {
			return true
		}
	}
	return false
}

// damaged stops the node that read a damaged block.
func (s *store) damaged() error {
	if h := s.disk.node; h.boot == s.boot {
		h.w.probe(probeDamage)
		h.crash("it stopped itself: a block of its disk is damaged")
		h.w.faults.restartLater(h)
	}
	return errDamaged
}

// Get returns a row.
func (s *store) Get(key []byte) ([]byte, bool, error) {
	if s.disk.damage.touches(key, after(key)) {
		return nil, false, s.damaged()
	}
	return s.Engine.Get(key)
}

// Scan visits rows in order, up to the damaged block if there is one.
func (s *store) Scan(from, to []byte, visit func(key, value []byte) error) error {
	return s.scan(s.Engine, from, to, visit)
}

func (s *store) scan(view rows.Snapshot, from, to []byte, visit func(key, value []byte) error) error {
	b := s.disk.damage
	if !b.touches(from, to) {
		return view.Scan(from, to, visit)
	}
	if bytes.Compare(from, b.first) < 0 {
		if err := view.Scan(from, b.first, visit); err != nil {
			return err
		}
	}
	return s.damaged()
}

// ScanBack visits rows in descending order, down to the damaged block if there is one.
func (s *store) ScanBack(from, to []byte, visit func(key, value []byte) error) error {
	b := s.disk.damage
	if !b.touches(from, to) {
		return s.Engine.ScanBack(from, to, visit)
	}
	if behind := after(b.last); bytes.Compare(behind, to) < 0 {
		if err := s.Engine.ScanBack(behind, to, visit); err != nil {
			return err
		}
	}
	return s.damaged()
}

// Snapshot returns a view of the rows with the same damaged block.
func (s *store) Snapshot() rows.Snapshot { return &frozen{Snapshot: s.Engine.Snapshot(), store: s} }

// frozen is an unchanging view of a store with a damaged block.
type frozen struct {
	rows.Snapshot
	store *store
}

func (f *frozen) Get(key []byte) ([]byte, bool, error) {
	if f.store.disk.damage.touches(key, after(key)) {
		return nil, false, f.store.damaged()
	}
	return f.Snapshot.Get(key)
}

func (f *frozen) Scan(from, to []byte, visit func(key, value []byte) error) error {
	return f.store.scan(f.Snapshot, from, to, visit)
}
