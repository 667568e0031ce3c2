package sim

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
)

// errDiskBroken is a failed write or sync.
var errDiskBroken = errors.New("simulated disk: input/output error")

// Engine stores the rows of a simulated disk: by default in memory, or a real store on a
// simulated file system. Both lose unsynced writes in a power loss.
type Engine interface {
	Get(key []byte) (value []byte, found bool, err error)
	Scan(from, to []byte, visit func(key, value []byte) error) error
	ScanBack(from, to []byte, visit func(key, value []byte) error) error
	Snapshot() rows.Snapshot
	// Commit makes writes visible, in order, and with sync durable, together with all
	// earlier ones. It ignores Sync and Done of the writes.
	Commit(writes []*rows.Write, sync bool) error
	// Unsynced counts the newest visible writes that a power loss may lose.
	Unsynced() int
	// Crash returns the state after a power loss: the newest lose visible writes are either
	// all gone or all kept. The engine itself stays readable until Close.
	Crash(lose int) (Engine, error)
	Close() error
}

// model is an Engine in memory.
type model struct{ *memstore.Rows }

// Crash implements Engine.
func (m model) Crash(lose int) (Engine, error) { return model{m.Rows.Crash(lose)}, nil }

// disk is the storage of one node, which survives its crashes. It processes writes in
// order. A batch becomes durable when a sync ends, and visible when the node is notified. A
// crash keeps every write up to the last sync and a random number of later ones, in order,
// like a write-ahead log.
type disk struct {
	w      *World
	node   *host
	engine Engine
	// retired engines belong to earlier lives, which may still read them.
	retired []Engine
	// queue holds the submitted writes that are not visible yet, in order.
	queue []*rows.Write
	// batch counts the writes at the head of queue that are being written; durable is batch
	// after their sync, until the node is notified.
	batch, durable int
	// slowness multiplies the time of every sync; 1 is a healthy disk.
	slowness float64
	// broken makes every batch fail; failed: one did. Nothing is written after a failure,
	// or the disk would have a gap.
	broken, failed bool
	// full makes every batch fail, too, and also keeps the node from starting.
	full bool
	// reserveOnly makes the node report a nearly full disk; its writes still succeed.
	reserveOnly bool
	// damage is an unreadable block; nil: none.
	damage *damage
	// number counts the synced batches over all lives; found is its value at the start of
	// the present life. Each batch stores it in a row, as on a real disk, so an older copy
	// has a lower one.
	number, found uint64
	// boot is the life of the node that may use the disk.
	boot uint64
}

// numberKey is the row with the number of the newest synced batch.
func numberKey() []byte { return []byte("\x01simulated number") }

func newDisk(w *World, n *host) *disk {
	return &disk{w: w, node: n, slowness: 1}
}

// open opens the store for a new life of the node.
func (d *disk) open(boot uint64) (rows.Store, error) {
	for _, e := range d.retired {
		if err := e.Close(); err != nil {
			return nil, err
		}
	}
	d.retired = nil
	if d.engine == nil {
		engine, err := d.w.cfg.Engine(d.node.index)
		if err != nil {
			return nil, err
		}
		d.engine = engine
	}
	value, found, err := d.engine.Get(numberKey())
	if err != nil {
		return nil, err
	}
	if d.number = 0; found {
		d.number = binary.BigEndian.Uint64(value)
	}
	d.found, d.boot = d.number, boot
	return &store{Engine: d.engine, disk: d, boot: boot}, nil
}

// close closes all engines.
func (d *disk) close() error {
	var errs []error
	for _, e := range d.retired {
		errs = append(errs, e.Close())
	}
	if d.engine != nil {
		errs = append(errs, d.engine.Close())
	}
	return errors.Join(errs...)
}

// store is the disk as one life of a node sees it. A crashed node's code may run on for a
// moment. It can still read, but its writes are ignored.
type store struct {
	Engine
	disk *disk
	boot uint64
}

var _ rows.Store = (*store)(nil)

// Submit queues a write.
func (s *store) Submit(w *rows.Write) {
	if s.disk.boot == s.boot {
		s.disk.submit(w)
	}
}

func (d *disk) submit(w *rows.Write) {
	d.queue = append(d.queue, w)
	if d.batch == 0 {
		d.begin()
	}
}

// begin starts a batch of all queued writes.
func (d *disk) begin() {
	d.batch = len(d.queue)
	sync := false
	for _, w := range d.queue {
		sync = sync || w.Sync
	}
	boot := d.boot
	d.w.schedule(event{at: max(d.w.now, d.node.stalledUntil) + d.writeTime(sync), kind: evDisk, node: -1, size: d.batch, run: func() {
		if d.boot != boot {
			return
		}
		if sync && !d.broken && !d.full && !d.failed {
			d.durable = d.batch
		}
		d.acknowledge(sync)
	}})
}

// acknowledge notifies the node of the batch a moment later, which makes it visible.
func (d *disk) acknowledge(sync bool) {
	after := between(d.w.rng.disk, int64(2*time.Microsecond), int64(80*time.Microsecond))
	d.w.schedule(event{at: d.w.now + after, kind: evDone, node: d.node.index, boot: d.boot, size: d.batch, run: func() {
		done := d.queue[:d.batch]
		d.queue = append([]*rows.Write(nil), d.queue[d.batch:]...)
		d.batch, d.durable = 0, 0
		var err error
		if d.failed = d.failed || d.broken || d.full; d.failed {
			err = errDiskBroken
		} else {
			err = d.engine.Commit(d.numbered(done, sync), sync)
		}
		for _, w := range done {
			if err == nil {
				d.w.ring.wrote(d.node, w)
			}
		}
		for _, w := range done {
			if w.Done != nil {
				w.Done(err)
			}
		}
		if len(d.queue) > 0 && d.batch == 0 {
			d.begin()
		}
	}})
}

// numbered adds the next number to a synced batch.
func (d *disk) numbered(batch []*rows.Write, sync bool) []*rows.Write {
	if !sync {
		return batch
	}
	d.number++
	value := binary.BigEndian.AppendUint64(nil, d.number)
	return append(slices.Clip(batch), &rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: numberKey(), Value: value}}})
}

func (d *disk) writeTime(sync bool) int64 {
	if !sync {
		return between(d.w.rng.disk, int64(3*time.Microsecond), int64(30*time.Microsecond))
	}
	took := between(d.w.rng.disk, int64(150*time.Microsecond), int64(900*time.Microsecond))
	if chance(d.w.rng.disk, 0.02) {
		took += between(d.w.rng.disk, int64(time.Millisecond), int64(15*time.Millisecond))
	}
	return int64(float64(took) * d.slowness)
}

// crash ends a life. It draws how many of the writes that were not durable survive, from
// none to all.
func (d *disk) crash() error {
	d.boot = 0
	if d.engine == nil {
		return nil
	}
	// Positions count from the last durable visible write: first the visible writes that
	// may be lost, then the queue.
	if d.failed {
		d.queue = nil
	}
	visible := d.engine.Unsynced()
	least, most := 0, visible+len(d.queue)
	if d.durable > 0 {
		least = visible + d.durable
	}
	keep := between(d.w.rng.crash, least, most)
	switch d.w.rng.crash.IntN(4) {
	case 0:
		keep = least
	case 1:
		keep = most
	}
	after, err := d.engine.Crash(max(0, visible-keep))
	if err == nil && keep > visible {
		err = after.Commit(d.queue[:keep-visible], true)
	}
	d.retired = append(d.retired, d.engine)
	d.engine, d.queue, d.batch, d.durable, d.broken, d.failed = after, nil, 0, 0, false, false
	return err
}
