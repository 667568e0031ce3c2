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
)

// Host is the store as a collector sees it.
type Host interface {
	// Err returns the failure that ended the store. Pebble's syncs mean nothing after one.
	Err() error
	// HasRoom reports whether the disk can spare so many bytes for a moment.
	HasRoom(bytes uint64) bool
}

// Collector returns the space of overwritten and deleted values.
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
	signal(w.changed) // before this start
	// Checking the probes would delay the start. Until the first sweep, all count as live.
	_, err := c.survey(context.Background(), false)
	return c, err
}

// Hurry starts the next sweep without a pause.
func (c *Collector) Hurry() { signal(c.writer.grown) }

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

// Sweep empties files, those with the least live data first, until the rest is within the
// tolerance. It returns how long it took to find them.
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
	case <-c.writer.grown: // of the previous alarm
	default:
	}

	start := time.Now()
	all, err := c.survey(ctx, true)
	if took = time.Since(start); err != nil {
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
		emptied, err := c.empty(ctx, u.file)
		if err == nil {
			_, err = c.log.files.release(spares)
		}
		if err != nil {
			return took, err
		}
		size, again = size-(u.size-u.live), again || !emptied
	}
	if err := c.host.Err(); err != nil {
		return took, err
	}
	remains, err := c.log.files.release(spares)
	if again || remains {
		signal(c.writer.changed)
	}
	return took, err
}

// empty moves the live values out of a file and retires it. It gives up if the disk has no room for them.
func (c *Collector) empty(ctx context.Context, f *file) (emptied bool, err error) {
	w, db := c.writer, c.log.db
	if err := w.stopUsing(f); err != nil {
		return false, err
	}
	references, err := readReferences(db, rowReferences, f.number)
	if err == nil {
		references, err = inUse(db, &c.log.mark, references)
	}
	for err == nil && len(references) > 0 {
		n, bytes := 0, uint64(0)
		for ; n < len(references) && bytes < moveBytes; n++ {
			bytes += references[n].length
		}
		if !c.host.HasRoom(2 * bytes) {
			return false, nil
		}
		err, references = errors.Join(c.move(references[:n]), ctx.Err()), references[n:]
	}
	if err != nil {
		return false, err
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
	if err = cmp.Or(err, c.host.Err()); err != nil {
		return false, err // Pebble's log may still use the batch
	}
	c.log.files.retire(f)
	return true, batch.Close()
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

// move writes the values of some references again, unless their rows change in the meantime.
func (c *Collector) move(references []reference) error {
	values := make(map[string]movedValue, len(references))
	for _, r := range references {
		v, err := c.read(r)
		if err != nil {
			return err
		}
		if v.value != nil {
			values[string(r.key)] = v
		}
	}
	c.writer.Lock()
	defer c.writer.Unlock()
	if err := c.host.Err(); err != nil {
		return err
	}
	moved := &rows.Write{}
	for _, r := range references {
		v, found := values[string(r.key)]
		if delete(values, string(r.key)); !found {
			continue
		}
		if err := c.ifStored(r.key, func(stored []byte) error {
			if string(stored) == v.stored {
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
}

// read returns the value of a reference's key, if that still points into the reference's file.
// It needs no Pin, because only the collector deletes files.
func (c *Collector) read(r reference) (v movedValue, err error) {
	err = c.ifStored(r.key, func(stored []byte) error {
		if !c.log.IsPointer(stored) {
			return nil
		}
		p, err := decodePointer(stored)
		if err == nil && p.file == r.file {
			v.stored = string(stored)
			v.value, err = c.log.Read(stored, nil)
		}
		return err
	})
	return v, err
}

func (c *Collector) ifStored(key []byte, use func(stored []byte) error) error {
	stored, closer, err := c.log.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(use(stored), closer.Close())
}
