package storage

import (
	"bytes"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/google/btree"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage/internal/valuelog"
)

// rowDamagedValue, followed by a key, is an empty row that records a damaged value. A start reads each of these values
// again, so a record may outlive its damage, as it does under an older program.
const rowDamagedValue = 'D'

func damagedValueKey(key []byte) []byte {
	return slices.Concat([]byte{prefixNode, rowDamagedValue}, key)
}

// damagedValues are the rows whose current value is known to be damaged in its file.
type damagedValues struct {
	// used is set from the first record on. Until then, reads and writes need no lock.
	used atomic.Bool

	mu    sync.Mutex
	byKey *btree.BTreeG[*rows.Damage]
	// sorted is the content of byKey; nil: it has changed.
	sorted []rows.Damage
	// unsaved lists the keys whose record must be written (true) or deleted (false).
	unsaved map[string]bool
}

// add records damage if current confirms it, and reports whether the record is new. A write that replaces the value
// either precedes current, or ends the record afterwards.
func (v *damagedValues) add(d rows.Damage, current func() (bool, error)) (added bool, err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.use()
	if v.byKey.Has(&d) {
		return false, nil
	}
	if ok, err := current(); !ok || err != nil {
		return false, err
	}
	v.byKey.ReplaceOrInsert(&d)
	v.unsaved[string(d.From)], v.sorted = true, nil
	return true, nil
}

func (v *damagedValues) use() {
	if !v.used.Swap(true) {
		v.byKey = btree.NewG(16, func(a, b *rows.Damage) bool { return bytes.Compare(a.From, b.From) < 0 })
		v.unsaved = map[string]bool{}
	}
}

// remove needs mu.
func (v *damagedValues) remove(key []byte) {
	if _, found := v.byKey.Delete(&rows.Damage{From: key}); found {
		v.unsaved[string(key)], v.sorted = false, nil
	}
}

// end removes the records of the rows that writes have replaced. The writes must be visible.
func (v *damagedValues) end(writes []*rows.Write) {
	if !v.used.Load() {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, w := range writes {
		for i := 0; i < len(w.Ops) && v.byKey.Len() > 0; i++ {
			op := &w.Ops[i]
			if op.Kind != rows.DeleteRange {
				v.remove(op.Key)
				continue
			}
			var covered [][]byte
			v.byKey.AscendRange(&rows.Damage{From: op.Key}, &rows.Damage{From: op.Value}, func(d *rows.Damage) bool {
				covered = append(covered, d.From)
				return true
			})
			for _, key := range covered {
				v.remove(key)
			}
		}
	}
}

// save adds the changes of the records to a batch. The caller holds the lock of the values' writer.
func (v *damagedValues) save(batch *pebble.Batch) (err error) {
	if !v.used.Load() {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for key, damaged := range v.unsaved {
		if damaged {
			err = errors.Join(err, batch.Set(damagedValueKey([]byte(key)), nil, nil))
		} else {
			err = errors.Join(err, batch.Delete(damagedValueKey([]byte(key)), nil))
		}
	}
	clear(v.unsaved)
	return err
}

func (v *damagedValues) list() []rows.Damage {
	if !v.used.Load() {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.sorted == nil {
		v.byKey.Ascend(func(d *rows.Damage) bool {
			v.sorted = append(v.sorted, *d)
			return true
		})
	}
	return v.sorted
}

// recordValue records a damaged value unless its row has changed since, and reports whether the record is new.
func (r *damageRecords) recordValue(key []byte, damage *valuelog.DamageError) (added bool, err error) {
	added, err = r.values.add(damage.Damage(key), func() (bool, error) { return r.valueFiles.log.IsCurrent(key, damage.Pointer) })
	if added {
		r.found(damage.File, damage.Error())
	}
	return added, err
}

// verifyValue reads the current value of a row, and records it if it is damaged.
func (r *damageRecords) verifyValue(key []byte) (damaged bool, err error) {
	err = r.valueFiles.log.Verify(key)
	damage, damaged := errors.AsType[*valuelog.DamageError](err)
	if damaged {
		_, err = r.recordValue(key, damage)
	}
	if pebble.IsCorruptionError(err) && pebble.ExtractDataCorruptionInfo(err) != nil {
		return true, nil // the check of that table follows
	}
	return damaged, err
}

// recheckValues removes the records of values that can be read again, such as after a temporary error of the disk.
func (r *damageRecords) recheckValues() error {
	v := &r.values
	for _, d := range v.list() {
		damaged, err := r.verifyValue(d.From)
		if err != nil {
			return err
		}
		if !damaged {
			v.mu.Lock()
			v.remove(d.From)
			v.mu.Unlock()
		}
	}
	return nil
}

// loadValue keeps a stored record if its value is still damaged.
func (r *damageRecords) loadValue(key []byte) error {
	r.values.use()
	r.values.unsaved[string(key)] = false
	_, err := r.verifyValue(key)
	return err
}

// loadDamagedValues finds the recorded values that are still damaged, and the values in missing or short files.
func (e *Engine) loadDamagedValues() error {
	prefix := damagedValueKey(nil)
	err := e.Scan(prefix, []byte{prefixNode, rowDamagedValue + 1}, func(record, _ []byte) error {
		return e.damage.loadValue(record[len(prefix):])
	})
	for _, name := range e.values.log.Incomplete() {
		if err == nil {
			err = e.tables.around(func() error { return e.values.collector.Check(name, unpaced) })
		}
	}
	return err
}
