package storage

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// repairFormat is the first format with parity files and lost ranges.
var repairFormat = feature.TableRepair.Level()

var (
	_ rows.DamageRecorder = (*Store)(nil)
	_ rows.DamageRecorder = (*Engine)(nil)
	_ rows.DamageRecorder = (*Reader)(nil)
)

// findings are what a store knows about damage in its files.
type findings struct {
	values damagedValues
	tables tableDamages
	// repaired counts the repairs of files that needed no other node.
	repaired atomic.Uint64
	// wake tells the check that there are suspects or unsaved records.
	wake chan struct{}

	mu sync.Mutex
	// suspects are the names of the files in which a read has found damage. The check reads them next.
	suspects []string
	// logged is the set of names of the files whose damage was logged.
	logged map[string]bool
}

// Damage implements rows.DamageRecorder. Damage in a table that the store can neither repair nor cut out is
// listed as damage to the node's own rows.
func (e *Engine) Damage() []rows.Damage {
	values, tables := e.damage.values.list(), e.damage.tables.get()
	if len(tables.Lost)+len(tables.Tables) == 0 {
		return values
	}
	all := slices.Clone(values)
	for _, r := range tables.Lost {
		all = append(all, r.damage())
	}
	for _, name := range tables.Tables {
		all = append(all, rows.Damage{From: []byte{prefixNode}, To: []byte{prefixNode + 1}, Cause: name + " is damaged beyond repair"})
	}
	slices.SortStableFunc(all, func(a, b rows.Damage) int { return bytes.Compare(a.From, b.From) })
	return all
}

// Damage implements rows.DamageRecorder.
func (s *Store) Damage() []rows.Damage { return s.engine.Damage() }

// Damage implements rows.DamageRecorder.
func (r *Reader) Damage() []rows.Damage { return r.engine.Damage() }

// damageError returns the error of a read that needs damaged rows.
func (e *Engine) damageError(d rows.Damage) error {
	return &Error{Kind: Corrupt, Dir: e.cfg.Dir, What: "cannot read", Next: nextRepair, Err: &rows.DamageError{Damage: d}}
}

// found logs the first damage of each file, and has the check save the records.
func (d *findings) found(file, cause string, e *Engine) {
	d.mu.Lock()
	logged := d.logged[file]
	d.logged[file] = true
	d.mu.Unlock()
	if !logged {
		e.cfg.Logger.Error("found damaged data; check the kernel log for disk errors", "dir", e.cfg.Dir, "cause", cause)
	}
	sched.Notify(d.wake)
}

// suspect queues a file for the next step of the check.
func (d *findings) suspect(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !slices.Contains(d.suspects, name) {
		d.suspects = append(d.suspects, name)
	}
	sched.Notify(d.wake)
}

func (d *findings) takeSuspects() (names []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	names, d.suspects = d.suspects, nil
	return names
}

// repaired reports the repair of a file.
func (e *Engine) repaired(name, from string) {
	e.damage.repaired.Add(1)
	e.cfg.Logger.Warn("repaired a damaged file; check the kernel log for disk errors", "dir", e.cfg.Dir, "file", name, "from", from)
}

// metDamage is called when Pebble has read a damaged block that the parity file did not repair. Pebble would repeat a failed
// compaction at once, so compactions pause until the check has cut the damage out.
func (e *Engine) metDamage(path string) {
	e.compactions.pause()
	e.damage.suspect(e.failure.fs.PathBase(path))
}

// addDamage adds the changes of the records to the batch of some writes. It returns the next version of the
// tables' damage, for endDamage. The caller holds the lock of the values' writer.
func (e *Engine) addDamage(batch *pebble.Batch, writes []*rows.Write) (next *tableDamage, err error) {
	next = e.damage.tables.after(writes)
	if next != nil {
		err = next.save(batch)
	}
	return next, errors.Join(err, e.damage.values.save(batch))
}

// endDamage updates the records after some writes have become visible.
func (e *Engine) endDamage(writes []*rows.Write, next *tableDamage) error {
	if next != nil {
		e.damage.tables.current.Store(next)
	}
	e.damage.values.end(writes)
	for _, w := range writes {
		for i := range w.Ops {
			if w.Ops[i].Kind != rows.Lose {
				continue
			}
			if _, err := e.verifyValue(w.Ops[i].Key); err != nil {
				return e.failure.fail("read a row", err)
			}
		}
	}
	return nil
}

// saveDamage makes the records durable, with the next version of the tables' damage unless that is nil. The caller
// holds the lock of the values' writer.
func (e *Engine) saveDamage(next *tableDamage) error {
	batch := e.db.NewBatch()
	err := e.damage.values.save(batch)
	if err == nil && next != nil {
		err = next.save(batch)
	}
	if err == nil && !batch.Empty() {
		err = batch.Commit(pebble.Sync)
	}
	err = cmp.Or(err, e.Err())
	if err != nil {
		return err // Pebble's log may still use the batch
	}
	if next != nil {
		e.damage.tables.current.Store(next)
	}
	return batch.Close()
}

// saveDamagedValues makes their records durable, if the next write has not done so yet.
func (e *Engine) saveDamagedValues() error {
	if !e.damage.values.used.Load() {
		return nil
	}
	e.values.writer.Lock()
	defer e.values.writer.Unlock()
	return e.saveDamage(nil)
}
