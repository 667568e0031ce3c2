package memstore

import (
	"bytes"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// flaw is damage in a map. Lists of flaws are sorted, and never changed in place.
type flaw struct {
	rows.Damage
	// found is set once a read has met the damage. Snapshots share it.
	found *bool
}

// Corrupt damages a row, as a flipped bit does. Damage lists it once a read has met it. Crash does not
// bring back damage that an unsynced write has ended.
func (r *Rows) Corrupt(key []byte) {
	d := rows.RowDamage(key, "injected")
	if old, ok := r.tree.Get(row{key: key}); ok {
		d.Matches = func(value []byte) bool { return bytes.Equal(value, old.value) }
	}
	r.addFlaw(flaw{d, new(false)})
}

// CorruptRange damages all keys with from <= key < to, as a lost block does.
func (r *Rows) CorruptRange(from, to []byte) {
	r.addFlaw(flaw{rows.Damage{From: from, To: to, Cause: "injected"}, new(false)})
}

// Damage implements rows.DamageRecorder.
func (r *Rows) Damage() (list []rows.Damage) {
	for _, f := range r.flaws {
		if *f.found {
			list = append(list, f.Damage)
		}
	}
	return list
}

// addFlaw adds damage, unless a range covers it already.
func (r *Rows) addFlaw(f flaw) {
	if slices.ContainsFunc(r.flaws, func(o flaw) bool { return f.IsRow() && !o.IsRow() && o.Overlaps(f.From, f.To) }) {
		return
	}
	r.endFlaws(f.From, f.To, true)
	at, _ := slices.BinarySearchFunc(r.flaws, f, func(a, b flaw) int { return bytes.Compare(a.From, b.From) })
	r.flaws = slices.Insert(slices.Clip(r.flaws), at, f)
}

// overwrite ends the damage that an operation ends, and adds that of Lose.
func (r *Rows) overwrite(op rows.Op) {
	switch {
	case op.Kind == rows.Lose:
		r.addFlaw(flaw{rows.RowDamage(op.Key, "it changed while it was damaged"), new(true)})
	case len(r.flaws) == 0:
	case op.Kind == rows.DeleteRange:
		r.endFlaws(op.Key, op.Value, true)
	default:
		r.endFlaws(op.Key, slices.Concat(op.Key, []byte{0}), false)
	}
}

// endFlaws ends the damage of the rows between two keys, and that of ranges if ranges is set.
func (r *Rows) endFlaws(from, to []byte, ranges bool) {
	var left []flaw
	for _, f := range r.flaws {
		if !f.Overlaps(from, to) || (!ranges && !f.IsRow()) {
			left = append(left, f)
			continue
		}
		for _, part := range [][2][]byte{{f.From, from}, {to, f.To}} {
			if bytes.Compare(part[0], part[1]) < 0 {
				left = append(left, flaw{rows.Damage{From: part[0], To: part[1], Cause: f.Cause}, f.found})
			}
		}
	}
	r.flaws = left
}

// flawIn returns the first damage between two keys, or the last one; nil if there is none.
func (v view) flawIn(from, to []byte, last bool) (found *flaw) {
	for i, f := range v.flaws {
		if f.Overlaps(from, to) && (found == nil || last) {
			found = &v.flaws[i]
		}
	}
	return found
}

// read returns the error of a read that meets the damage; nil for no damage.
func (f *flaw) read() error {
	if f == nil {
		return nil
	}
	*f.found = true
	return &rows.DamageError{Damage: f.Damage}
}
