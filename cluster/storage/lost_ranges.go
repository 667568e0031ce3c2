package storage

import (
	"bytes"
	"encoding/json"
	"slices"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// rowTableDamage stores the JSON form of a tableDamage.
const rowTableDamage = 'L'

func tableDamageKey() []byte { return []byte{prefixNode, rowTableDamage} }

// lostRange is a range of keys that was cut out of the store, because a table had lost some of its rows. Other tables may
// have had older versions of these rows, which must not come back.
type lostRange struct {
	From  []byte `json:"from"`
	To    []byte `json:"to"`
	Cause string `json:"cause"`
	// ended is the version in which a write deleted the range.
	ended uint64
}

func (r lostRange) damage() rows.Damage { return rows.Damage{From: r.From, To: r.To, Cause: r.Cause} }

// tableDamage is what damaged tables have cost the store. It is immutable: the holder of the value writer's lock
// replaces it with the next version.
type tableDamage struct {
	Lost []lostRange `json:"lost,omitempty"`
	// Tables names the tables with damage that cannot be cut out.
	Tables []string `json:"tables,omitempty"`

	version uint64
	// ended are the ranges that writes have deleted since the start. Older readers must still fail there.
	ended []lostRange
}

// tableDamages holds the current tableDamage.
type tableDamages struct{ current atomic.Pointer[tableDamage] }

func (t *tableDamages) get() tableDamage {
	if d := t.current.Load(); d != nil {
		return *d
	}
	return tableDamage{}
}

// version must be called before a reader gets its view of the rows, and the method first only after it has the view.
func (t *tableDamages) version() uint64 {
	if d := t.current.Load(); d != nil {
		return d.version
	}
	return 0
}

// first returns the lost range that a scan from a view of some version meets first; nil if it meets none.
func (t *tableDamages) first(version uint64, from, to []byte, back bool) (first *lostRange) {
	d := t.current.Load()
	if d == nil {
		return nil
	}
	for _, ranges := range [...][]lostRange{d.Lost, d.ended} {
		for i := range ranges {
			r := &ranges[i]
			// A view from before the end of a loss still lacks the rows.
			if (r.ended != 0 && r.ended <= version) || !r.damage().Overlaps(from, to) {
				continue
			}
			if first == nil || (!back && bytes.Compare(r.From, first.From) < 0) || (back && bytes.Compare(r.To, first.To) > 0) {
				first = r
			}
		}
	}
	return first
}

// at is first for one key.
func (t *tableDamages) at(version uint64, key []byte) *lostRange {
	if t.current.Load() == nil {
		return nil
	}
	return t.first(version, key, successor(key), false)
}

// after returns the version that follows some writes; nil if they change nothing.
func (t *tableDamages) after(writes []*rows.Write) *tableDamage {
	if d := t.current.Load(); d == nil || len(d.Lost) == 0 {
		return nil
	}
	next := t.get()
	changed := false
	next.version++
	for _, w := range writes {
		for i := range w.Ops {
			// The keys of a lost range are unknown, so only a range deletion makes its contents certain again.
			if op := &w.Ops[i]; op.Kind == rows.DeleteRange && bytes.Compare(op.Key, op.Value) < 0 {
				changed = next.end(op.Key, op.Value) || changed
			}
		}
	}
	if !changed {
		return nil
	}
	return new(next)
}

// end removes some keys from the lost ranges, and reports whether any were lost.
func (d *tableDamage) end(from, to []byte) (changed bool) {
	var lost []lostRange
	for _, r := range d.Lost {
		if !r.damage().Overlaps(from, to) {
			lost = append(lost, r)
			continue
		}
		ended := lostRange{From: bytes.Clone(maxKey(r.From, from)), To: bytes.Clone(minKey(r.To, to)), Cause: r.Cause, ended: d.version}
		if bytes.Compare(r.From, from) < 0 {
			lost = append(lost, lostRange{From: r.From, To: ended.From, Cause: r.Cause})
		}
		if bytes.Compare(to, r.To) < 0 {
			lost = append(lost, lostRange{From: ended.To, To: r.To, Cause: r.Cause})
		}
		d.ended = append(slices.Clip(d.ended), ended)
		changed = true
	}
	d.Lost = lost
	return changed
}

// add records a range, which absorbs those that it overlaps.
func (d *tableDamage) add(added lostRange) {
	d.Lost = slices.DeleteFunc(slices.Clone(d.Lost), func(r lostRange) bool {
		overlaps := r.damage().Overlaps(added.From, added.To)
		if overlaps {
			added.From = minKey(r.From, added.From)
			added.To = maxKey(r.To, added.To)
		}
		return overlaps
	})
	d.Lost = append(d.Lost, added)
}

func (d *tableDamage) save(batch *pebble.Batch) error {
	if len(d.Lost)+len(d.Tables) == 0 {
		return batch.Delete(tableDamageKey(), nil)
	}
	row, err := json.Marshal(d)
	if err != nil {
		return err
	}
	return batch.Set(tableDamageKey(), row, nil)
}

// loadTables reads the stored record with get.
func (r *damageRecords) loadTables(get func(key []byte) ([]byte, bool, error)) error {
	row, found, err := get(tableDamageKey())
	if err != nil || !found {
		return err
	}
	d := &tableDamage{}
	if err := json.Unmarshal(row, d); err != nil {
		return &Error{Kind: Corrupt, Dir: r.failure.dir, What: "the record of damage is corrupt", Next: nextReplace, Err: err}
	}
	r.tables.current.Store(d)
	return nil
}

// recordTable records whether a table has damage that cannot be cut out.
func (r *damageRecords) recordTable(name string, damaged bool) error {
	if r.readOnly || slices.Contains(r.tables.get().Tables, name) == damaged {
		return nil
	}
	r.valueFiles.writer.Lock()
	defer r.valueFiles.writer.Unlock()
	next := r.tables.get()
	next.Tables = slices.DeleteFunc(slices.Clone(next.Tables), func(n string) bool { return n == name })
	if damaged {
		next.Tables = append(next.Tables, name)
		r.found(name, name+" is damaged beyond repair")
	}
	return r.save(&next)
}
