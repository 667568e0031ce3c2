// Package memstore is part of the engine: it implements rows.Store in memory, for simulations and
// tests. On request it loses unsynced writes, as a disk does when the power fails.
package memstore

import (
	"bytes"
	"slices"

	"github.com/google/btree"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// row is a key and its value; rows are never changed in place.
type row struct{ key, value []byte }

func rowLess(a, b row) bool { return bytes.Compare(a.key, b.key) < 0 }

// Rows is an ordered map that can undo its unsynced writes.
type Rows struct {
	view
	// undo holds, newest last, what unsynced writes have overwritten.
	undo []undo
}

// undo reverts one step of an unsynced write.
type undo struct {
	// write marks the end of a write.
	write bool
	key   []byte
	old   row
	had   bool
}

// NewRows returns an empty map.
func NewRows() *Rows { return &Rows{view: view{tree: btree.NewG(32, rowLess)}} }

// Snapshot returns the rows as they are now.
func (r *Rows) Snapshot() rows.Snapshot { return view{r.tree.Clone(), r.flaws} }

// view is the rows of a tree.
type view struct {
	tree  *btree.BTreeG[row]
	flaws []flaw
}

// Get returns the value of a row.
func (v view) Get(key []byte) ([]byte, bool, error) {
	if len(v.flaws) > 0 {
		if err := v.flawIn(key, slices.Concat(key, []byte{0}), false).read(); err != nil {
			return nil, false, err
		}
	}
	r, found := v.tree.Get(row{key: key})
	if !found {
		return nil, false, nil
	}
	return bytes.Clone(r.value), true, nil
}

// Scan visits rows in order.
func (v view) Scan(from, to []byte, visit func(key, value []byte) error) error {
	damage := v.flawIn(from, to, false)
	if damage != nil {
		to = damage.From
	}
	var err error
	v.tree.AscendRange(row{key: from}, row{key: to}, func(r row) bool {
		err = visit(r.key, r.value)
		return err == nil
	})
	if err != nil {
		return err
	}
	return damage.read()
}

// ScanBack visits rows in descending order.
func (v view) ScanBack(from, to []byte, visit func(key, value []byte) error) error {
	damage := v.flawIn(from, to, true)
	if damage != nil {
		from = damage.To
	}
	var err error
	v.tree.DescendLessOrEqual(row{key: to}, func(o row) bool {
		if bytes.Equal(o.key, to) {
			return true
		}
		if bytes.Compare(o.key, from) < 0 {
			return false
		}
		err = visit(o.key, o.value)
		return err == nil
	})
	if err != nil {
		return err
	}
	return damage.read()
}

// Close does nothing.
func (view) Close() error { return nil }

// Commit makes writes visible in order and, if sync, durable with everything before
// them. It ignores Sync and Done of the writes.
func (r *Rows) Commit(writes []*rows.Write, sync bool) error {
	for _, w := range writes {
		r.apply(w.Ops)
	}
	if sync {
		clear(r.undo)
		r.undo = r.undo[:0]
	}
	return nil
}

func (r *Rows) apply(ops []rows.Op) {
	for _, op := range ops {
		r.overwrite(op)
		switch op.Kind {
		case rows.Put:
			if op.Splice != nil {
				op.Value = slices.Concat(op.Parts())
			}
			old, had := r.tree.ReplaceOrInsert(row{key: op.Key, value: op.Value})
			r.undo = append(r.undo, undo{key: op.Key, old: old, had: had})
		case rows.Delete:
			if old, had := r.tree.Delete(row{key: op.Key}); had {
				r.undo = append(r.undo, undo{key: op.Key, old: old, had: had})
			}
		case rows.DeleteRange:
			r.deleteRange(op.Key, op.Value)
		}
	}
	r.undo = append(r.undo, undo{write: true})
}

func (r *Rows) deleteRange(from, to []byte) {
	var gone []row
	r.tree.AscendRange(row{key: from}, row{key: to}, func(found row) bool {
		gone = append(gone, found)
		return true
	})
	for _, g := range gone {
		r.tree.Delete(g)
		r.undo = append(r.undo, undo{key: g.key, old: g, had: true})
	}
}

// Unsynced counts the writes since the last sync.
func (r *Rows) Unsynced() int {
	n := 0
	for _, u := range r.undo {
		if u.write {
			n++
		}
	}
	return n
}

// Crash returns a copy as a power loss would leave it. lose is how many of the newest writes are
// missing. Only writes since the last sync can be lost. A write that changed nothing does not
// count.
func (r *Rows) Crash(lose int) *Rows {
	after := &Rows{view: view{r.tree.Clone(), r.flaws}}
	for i := len(r.undo) - 1; i >= 0 && lose > 0; i-- {
		if u := r.undo[i]; u.write {
			continue
		} else if u.had {
			after.tree.ReplaceOrInsert(u.old)
		} else {
			after.tree.Delete(row{key: u.key})
		}
		if i == 0 || r.undo[i-1].write {
			lose--
		}
	}
	return after
}
