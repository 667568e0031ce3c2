package machine

import (
	"bytes"
	"errors"
	"math/rand/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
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

// Damage makes a random block of rows unreadable until Repair. It returns the number of rows and
// the first key. It does nothing and returns 0 if the disk is empty or already damaged.
func (d *Disk) Damage(r *rand.Rand) (n int, from []byte) {
	if d.damage != nil {
		return 0, nil
	}
	var keys [][]byte
	err := d.engine.Scan(nil, []byte{0xff}, func(key, _ []byte) error {
		keys = append(keys, bytes.Clone(key))
		return nil
	})
	if err != nil || len(keys) == 0 {
		return 0, nil
	}
	first := r.IntN(len(keys))
	last := min(first+r.IntN(100), len(keys)-1)
	d.damage = &damage{first: keys[first], last: keys[last]}
	return last - first + 1, keys[first]
}

// Repair makes all rows readable again.
func (d *Disk) Repair() { d.damage = nil }

// damaged stops the node that read a damaged block.
func (s *store) damaged() error {
	s.disk.node.Damaged(s.boot)
	return errDamaged
}

// Get returns a row.
func (s *store) Get(key []byte) ([]byte, bool, error) {
	if s.disk.damage.touches(key, after(key)) {
		return nil, false, s.damaged()
	}
	return s.DiskEngine.Get(key)
}

// Scan visits rows in order, up to the damaged block if there is one.
func (s *store) Scan(from, to []byte, visit func(key, value []byte) error) error {
	return s.scan(s.DiskEngine, from, to, visit)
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
		return s.DiskEngine.ScanBack(from, to, visit)
	}
	if behind := after(b.last); bytes.Compare(behind, to) < 0 {
		if err := s.DiskEngine.ScanBack(behind, to, visit); err != nil {
			return err
		}
	}
	return s.damaged()
}

// Snapshot returns a view of the rows with the same damaged block.
func (s *store) Snapshot() rows.Snapshot { return &frozen{Snapshot: s.DiskEngine.Snapshot(), store: s} }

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
