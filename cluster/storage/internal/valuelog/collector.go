package valuelog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// Host is the store as a collector sees it.
type Host interface {
	// Err returns the failure that ended the store. Pebble's syncs mean nothing after one.
	Err() error
	// HasRoom reports whether the disk can spare so many bytes for a moment.
	HasRoom(bytes uint64) bool
	// Damaged records that the value of a row is damaged, unless the row has changed since.
	Damaged(key []byte, damage *DamageError) error
}

// Collector reclaims the space of overwritten and deleted values. It copies the live values out of files that are
// mostly dead, and deletes these files.
//
// The first problem is to know what is dead. A counter of live bytes for each file would need a read of the old row
// before each write, and a scan before each deletion of a range, which is how logs are cut. Storing each key beside its
// value fails too: a row may point into the middle of a log entry that was written earlier, so the keys that use some
// bytes are unknown when the bytes are written. Instead, each new pointer adds a reference (key, offset, length) to rows
// of its file, in the same commit. Writes never update references. A reference is live if its key still points to its span.
//
// Looking up all references in each sweep would cost as much as reading every large row. So survey looks up a sample:
// each cell of 256 KiB has one sample point, and counts as live if a live reference covers that point. The estimate only
// selects files. What is copied depends on the complete references, so a wrong estimate never loses a value.
//
// The second problem is that writes and reads continue while a file is emptied:
//
//  1. stopUsing marks the file as closing, under the writer's lock. It gets no new pointers, so its references are complete.
//  2. move reads live values without that lock, which would stall all commits. rewrite then takes the lock, and writes
//     only the rows that still hold the pointer that was read. Writing all rows would undo newer writes.
//  3. empty deletes the file's own rows, with a sync. Without that sync, a power loss could undo the moves, or the
//     writes that made the other values dead, and bring back pointers into a deleted file.
//  4. The file is retired, but an older snapshot may still hold pointers into it. release deletes the file once no [Pin]
//     covers it, or keeps it as a spare.
//
// A crash before step 3 leaves a valid file with fewer live values. A crash after it leaves a file without a row, which
// the next start deletes.
type Collector struct {
	// Mutex is held while files are emptied, which changes rows without the writer's lock.
	sync.Mutex
	log    *Log
	writer *Writer
	host   Host
	// seen is what the writer had appended at the start of the newest sweep.
	seen  uint64
	sizes atomic.Pointer[sizes]
}

// tolerance is how large the files may be, in quarters of their live bytes, plus some bytes.
type tolerance struct{ quarters, bytes uint64 }

const (
	// busyBytes appended since the last sweep make a store busy. It then tolerates more garbage,
	// because the longer a value waits, the more likely it dies before it must be moved.
	busyBytes = 8 << 20
	// sweepBytes, or an eighth of the files' size if that is more, start a sweep early.
	sweepBytes = 32 << 20
	// sweepPause is the least time between sweeps otherwise. A slow sweep extends it to pauseFactor
	// times its own duration.
	sweepPause  = 10 * time.Second
	pauseFactor = 20
	// moveBytes are moved at a time. Other writes wait meanwhile.
	moveBytes = 1 << 20
)

// NewCollector returns the collector of a writer's files.
func NewCollector(w *Writer, host Host) (*Collector, error) {
	c := &Collector{log: w.log, writer: w, host: host}
	w.alarm.Store(sweepBytes)
	sched.Notify(w.changed) // an earlier boot may have left dead values
	// Checking the probes would delay the start. Until the first sweep, all count as live.
	_, err := c.survey(context.Background(), false)
	return c, err
}

// Hurry starts the next sweep without a pause.
func (c *Collector) Hurry() { sched.Notify(c.writer.grown) }

// Run sweeps after writes, until the context ends or the store fails.
func (c *Collector) Run(ctx context.Context) error {
	pause := time.NewTimer(sweepPause)
	defer pause.Stop()
	for {
		select {
		case <-c.writer.changed:
		case <-ctx.Done():
			return nil
		}
		select {
		case <-pause.C:
		case <-c.writer.grown:
		case <-ctx.Done():
			return nil
		}
		took, err := c.Sweep(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		pause.Reset(max(sweepPause, pauseFactor*took))
	}
}

// Sweep empties files, starting with the lowest share of live data, until the remaining files are
// within the tolerance. It returns how long the survey took.
func (c *Collector) Sweep(ctx context.Context) (took time.Duration, err error) {
	c.Lock()
	defer c.Unlock()
	appended := c.writer.appended.Load()
	busy := appended-c.seen >= busyBytes && c.host.HasRoom(c.log.Bytes())
	allowed, spares := tolerance{5, c.writer.FileBytes / 4}, 0
	if busy {
		allowed, spares = tolerance{8, 4 * c.writer.FileBytes}, sparesMax
	}
	c.seen = appended
	c.writer.alarm.Store(appended + max(sweepBytes, c.log.Bytes()/8))
	select {
	case <-c.writer.grown: // drop the signal of the previous alarm
	default:
	}

	start := time.Now()
	all, err := c.survey(ctx, true)
	took = time.Since(start)
	if err != nil {
		return took, err
	}
	var size, live uint64
	for _, u := range all {
		size, live = size+u.size, live+u.live
	}
	slices.SortStableFunc(all, func(a, b usage) int { return cmp.Compare(a.live*b.size, b.live*a.size) })
	again := busy
	for _, u := range all {
		if size <= live*allowed.quarters/4+allowed.bytes {
			break
		}
		if busy && u.newest {
			continue
		}
		result, err := c.empty(ctx, u.file, false)
		if err == nil {
			_, err = c.log.files.release(spares)
		}
		if err != nil {
			return took, err
		}
		size, again = size-(u.size-u.live), again || result == lacksRoom
	}
	if err := c.host.Err(); err != nil {
		return took, err
	}
	remains, err := c.log.files.release(spares)
	if again || remains {
		sched.Notify(c.writer.changed)
	}
	return took, err
}

// outcome is what has become of a file that was to be emptied.
type outcome uint8

const (
	lacksRoom outcome = iota
	hasDamage
	retired
)

// empty moves the live values out of a file and retires the file. It gives up if the disk has no room for the values. A
// file with damaged values stays, because it may be their only trace, unless discard is set: then their rows are marked as lost.
func (c *Collector) empty(ctx context.Context, f *file, discard bool) (outcome, error) {
	w, db := c.writer, c.log.db
	if f.retired > 0 {
		return lacksRoom, Violation("%s is emptied again, although it was retired in epoch %d", fileName(f.number), f.retired)
	}
	if err := w.stopUsing(f); err != nil {
		return lacksRoom, err
	}
	references, err := readReferences(db, rowReferences, f.number)
	if err == nil {
		references, err = inUse(db, &c.log.mark, references)
	}
	keep := false
	for err == nil && len(references) > 0 {
		n, bytes := 0, uint64(0)
		for ; n < len(references) && bytes < moveBytes; n++ {
			bytes += references[n].length
		}
		if !c.host.HasRoom(2 * bytes) {
			return lacksRoom, nil
		}
		left, moveErr := c.move(references[:n], discard)
		keep = keep || left
		err = errors.Join(moveErr, ctx.Err())
		references = references[n:]
	}
	if err != nil || keep {
		return hasDamage, err
	}
	// This sync also covers the writes that made the other references obsolete.
	batch := db.NewBatch()
	err = errors.Join(
		batch.Delete(rowKey(rowFile, f.number), nil),
		batch.DeleteRange(rowKey(rowReferences, f.number), rowKey(rowReferences, f.number+1), nil),
		batch.DeleteRange(rowKey(rowProbes, f.number), rowKey(rowProbes, f.number+1), nil),
	)
	if err == nil {
		err = batch.Commit(pebble.Sync)
	}
	err = cmp.Or(err, c.host.Err())
	if err != nil {
		return lacksRoom, err // Pebble's log may still use the batch
	}
	c.log.files.retire(f)
	return retired, batch.Close()
}

// stopUsing prevents new pointers into a file. The references to it are complete when it returns.
func (w *Writer) stopUsing(f *file) error {
	w.Lock()
	defer w.Unlock()
	f.closing = true
	if w.current == f {
		return w.Close()
	}
	return nil
}

// move writes the values of some references again, unless their rows change in the meantime. It reports whether
// a damaged value remains in the file.
func (c *Collector) move(references []reference, discard bool) (left bool, err error) {
	values := make(map[string]movedValue, len(references))
	for _, r := range references {
		v, err := c.read(r)
		if damage, ok := errors.AsType[*DamageError](err); ok {
			v.lost = v.lost || discard
			left = left || !v.lost
			err = c.host.Damaged(r.key, damage)
		}
		if err != nil {
			return false, err
		}
		if v.value != nil || v.lost {
			values[string(r.key)] = v
		}
	}
	if len(values) == 0 {
		return left, nil
	}
	return left, c.rewrite(references, values)
}

// rewrite writes the values whose rows have not changed since they were read.
func (c *Collector) rewrite(references []reference, values map[string]movedValue) error {
	c.writer.Lock()
	defer c.writer.Unlock()
	if err := c.host.Err(); err != nil {
		return err
	}
	moved := &rows.Write{}
	for _, r := range references {
		v, found := values[string(r.key)]
		delete(values, string(r.key))
		if !found {
			continue
		}
		if err := c.log.ifStored(r.key, func(stored []byte) error {
			switch {
			case string(stored) != v.stored:
			case v.lost:
				moved.Ops = append(moved.Ops, rows.Op{Kind: rows.Lose, Key: r.key})
			default:
				moved.Ops = append(moved.Ops, rows.Op{Key: r.key, Splice: &rows.Splice{Data: v.value}})
			}
			return nil
		}); err != nil {
			return err
		}
	}
	writes, _, err := c.writer.separate([]*rows.Write{moved}, 0)
	if err != nil {
		return err
	}
	batch := c.log.db.NewBatch()
	for _, op := range slices.Concat(writes[0].Ops, writes[1].Ops) {
		err = errors.Join(err, batch.Set(op.Key, slices.Concat(op.Parts()), nil))
	}
	if err == nil {
		err = batch.Commit(pebble.NoSync)
	}
	return errors.Join(err, batch.Close())
}

// movedValue is a value, and the pointer that it was read from.
type movedValue struct {
	stored string
	value  []byte
	// lost is set instead of value if the row is to be marked as lost.
	lost bool
}

// read returns the value of a reference's key, if the row still points into the reference's file.
// It needs no Pin, because only the collector deletes files.
func (c *Collector) read(r reference) (v movedValue, err error) {
	err = c.log.ifStored(r.key, func(stored []byte) error {
		if !c.log.IsPointer(stored) {
			return nil
		}
		p, err := decodePointer(stored)
		if err == nil && p.file == r.file {
			v.stored = string(stored)
			v.lost = p.lost()
			v.value, err = c.log.Read(stored, nil)
		}
		return err
	})
	return v, err
}

func (l *Log) ifStored(key []byte, use func(stored []byte) error) error {
	stored, closer, err := l.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(use(stored), closer.Close())
}
