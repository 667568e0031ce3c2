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

// damageRecords are what a store knows about damage in its files. They decide which reads fail, and repair nothing:
// tableRepair, fileRepair and check do that.
//
// The lock of the values' writer orders all writes of the store. With it, these invariants hold:
//
//  1. After the start, only the lock's holder stores records, or replaces the version of tables.
//  2. A range is durably lost before its rows are cut out. It stays lost until a write deletes it, and for readers
//     whose view is older than that write. So no read takes a lost row for an absent one.
//  3. A value is recorded only while its row still points to it. The record ends when a write that replaces the row
//     is visible, or when the value can be read again.
//  4. The stored records of values may be out of date, because a read of such a value finds its damage anyway. A start
//     verifies each record.
type damageRecords struct {
	failure *failure
	// db is set when Pebble is open, and valueFiles is complete soon after. Until then, only noteRepair and suspect work.
	db         *pebble.DB
	valueFiles *values
	readOnly   bool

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

func (r *damageRecords) list() []rows.Damage {
	values := r.values.list()
	tables := r.tables.get()
	if len(tables.Lost)+len(tables.Tables) == 0 {
		return values
	}
	all := slices.Clone(values)
	for _, lost := range tables.Lost {
		all = append(all, lost.damage())
	}
	for _, name := range tables.Tables {
		all = append(all, rows.Damage{From: []byte{prefixNode}, To: []byte{prefixNode + 1}, Cause: name + " is damaged beyond repair"})
	}
	slices.SortStableFunc(all, func(a, b rows.Damage) int { return bytes.Compare(a.From, b.From) })
	return all
}

// Damage implements rows.DamageRecorder. Damage in a table that the store can neither repair nor cut out is
// listed as damage to the node's own rows.
func (e *Engine) Damage() []rows.Damage { return e.damage.list() }

// Damage implements rows.DamageRecorder.
func (s *Store) Damage() []rows.Damage { return s.engine.Damage() }

// Damage implements rows.DamageRecorder.
func (r *Reader) Damage() []rows.Damage { return r.engine.Damage() }

// readError returns the error of a read that needs damaged rows.
func (r *damageRecords) readError(d rows.Damage) error {
	return &Error{Kind: Corrupt, Dir: r.failure.dir, What: "cannot read", Next: nextRepair, Err: &rows.DamageError{Damage: d}}
}

// found logs the first damage of each file, and has the check save the records.
func (r *damageRecords) found(file, cause string) {
	r.mu.Lock()
	logged := r.logged[file]
	r.logged[file] = true
	r.mu.Unlock()
	if !logged {
		r.failure.log.Error("found damaged data; check the kernel log for disk errors", "dir", r.failure.dir, "cause", cause)
	}
	sched.Notify(r.wake)
}

// suspect queues a file for the next step of the check.
func (r *damageRecords) suspect(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.suspects, name) {
		r.suspects = append(r.suspects, name)
	}
	sched.Notify(r.wake)
}

func (r *damageRecords) takeSuspects() (names []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	names, r.suspects = r.suspects, nil
	return names
}

// noteRepair reports the repair of a file.
func (r *damageRecords) noteRepair(name, from string) {
	r.repaired.Add(1)
	r.failure.log.Warn("repaired a damaged file; check the kernel log for disk errors", "dir", r.failure.dir, "file", name, "from", from)
}

// metDamage is called when Pebble has read a damaged block that the parity file did not repair. Pebble would repeat a failed
// compaction at once, so compactions pause until the check has cut the damage out.
func (e *Engine) metDamage(path string) {
	e.compactions.pause()
	e.damage.suspect(e.failure.fs.PathBase(path))
}

// addTo adds the changes of the records to the batch of some writes. It returns the next version of the
// tables' damage, for end. The caller holds the lock of the values' writer.
func (r *damageRecords) addTo(batch *pebble.Batch, writes []*rows.Write) (next *tableDamage, err error) {
	next = r.tables.after(writes)
	if next != nil {
		err = next.save(batch)
	}
	return next, errors.Join(err, r.values.save(batch))
}

// end updates the records after some writes have become visible.
func (r *damageRecords) end(writes []*rows.Write, next *tableDamage) error {
	if next != nil {
		r.tables.current.Store(next)
	}
	r.values.end(writes)
	for _, w := range writes {
		for i := range w.Ops {
			if w.Ops[i].Kind != rows.Lose {
				continue
			}
			if _, err := r.verifyValue(w.Ops[i].Key); err != nil {
				return r.failure.fail("read a row", err)
			}
		}
	}
	return nil
}

// save makes the records durable, with the next version of the tables' damage unless that is nil. The caller
// holds the lock of the values' writer.
func (r *damageRecords) save(next *tableDamage) error {
	batch := r.db.NewBatch()
	err := r.values.save(batch)
	if err == nil && next != nil {
		err = next.save(batch)
	}
	if err == nil && !batch.Empty() {
		err = batch.Commit(pebble.Sync)
	}
	err = cmp.Or(err, r.failure.err())
	if err != nil {
		return err // Pebble's log may still use the batch
	}
	if next != nil {
		r.tables.current.Store(next)
	}
	return batch.Close()
}

// saveValues makes their records durable, if the next write has not done so yet.
func (r *damageRecords) saveValues() error {
	if !r.values.used.Load() {
		return nil
	}
	r.valueFiles.writer.Lock()
	defer r.valueFiles.writer.Unlock()
	return r.save(nil)
}
