package machine

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// This file simulates the storage of a node: the time of writes and syncs, what a crash loses,
// and disks that are slow, full, broken or damaged.
//
// After a crash, a disk has a prefix of the submitted writes that includes every acknowledged
// sync. A crashed node can't write to it any more.

// DiskEngine stores the rows of a disk. The interface of the same name in package sim describes the
// methods.
type DiskEngine interface {
	rows.Snapshot
	ScanBack(from, to []byte, visit func(key, value []byte) error) error
	Snapshot() rows.Snapshot
	Commit(writes []*rows.Write, sync bool) error
	Unsynced() int
	Crash(lose int) (DiskEngine, error)
}

// DiskNode is the user of a disk.
type DiskNode interface {
	// StalledUntil is the virtual time before which no write of the node begins.
	StalledUntil() int64
	// Wrote receives each write when it becomes visible.
	Wrote(w *rows.Write)
	// Damaged reports that a life of the node read a damaged block.
	Damaged(boot uint64)
}

// DiskConfig configures a Disk.
type DiskConfig struct {
	Scheduler *virtual.Scheduler
	Random    *virtual.Streams
	// Index is that of the node, and Open opens an empty engine for it.
	Index int
	Open  func(node int) (DiskEngine, error)
	// Sized makes the store report the size of its rows, which costs a scan.
	Sized bool
}

// errDiskBroken is a failed write or sync.
var errDiskBroken = errors.New("simulated disk: input/output error")

// model is an Engine in memory.
type model struct{ *memstore.Rows }

// InMemory returns an empty Engine in memory.
func InMemory(int) (DiskEngine, error) { return model{memstore.NewRows()}, nil }

// Crash implements Engine.
func (m model) Crash(lose int) (DiskEngine, error) { return model{m.Rows.Crash(lose)}, nil }

// Disk is the storage of one node, which survives its crashes. It processes writes in
// order. A batch becomes durable when a sync ends, and visible when the node is notified. A
// crash keeps every write up to the last sync and a random number of later ones, in order,
// like a write-ahead log.
type Disk struct {
	cfg    DiskConfig
	node   DiskNode
	engine DiskEngine
	// retired engines belong to earlier lives, which may still read them.
	retired []DiskEngine
	// queue holds the submitted writes that are not visible yet, in order.
	queue []*rows.Write
	// batch counts the writes at the head of queue that are being written; durable is batch
	// after their sync, until the node is notified.
	batch, durable int
	// Slowness multiplies the time of every sync; 1 is a healthy disk.
	Slowness float64
	// failed: a batch has failed. Nothing is written after a failure, or the disk would have a gap.
	failed bool
	// Broken makes every batch fail.
	Broken bool
	// Full makes every batch fail, too, and also keeps the node from starting.
	Full bool
	// ReserveOnly makes the node report a nearly full disk; its writes still succeed.
	ReserveOnly bool
	// damage is an unreadable block; nil: none.
	damage *damage
	// number counts the synced batches over all lives; found is its value at the start of
	// the present life. Each batch stores it in a row, as on a real disk, so an older copy
	// has a lower one.
	number, found uint64
	// boot is the life of the node that may use the disk.
	boot uint64
}

// NewDisk returns an empty disk of a node.
func NewDisk(cfg DiskConfig, n DiskNode) *Disk { return &Disk{cfg: cfg, node: n, Slowness: 1} }

// Engine returns the rows, without faults and delays; nil if the disk is empty.
func (d *Disk) Engine() DiskEngine { return d.engine }

// Failed reports whether a write has failed in the present life.
func (d *Disk) Failed() bool { return d.failed }

// Synced returns the number of the newest synced batch.
func (d *Disk) Synced() uint64 { return d.number }

// SyncedAtStart returns what Synced was at the start of the present life.
func (d *Disk) SyncedAtStart() uint64 { return d.found }

// numberKey is the row with the number of the newest synced batch.
func numberKey() []byte { return []byte("\x01simulated number") }

// Open opens the store for a new life of the node.
func (d *Disk) Open(boot uint64) (rows.Store, error) {
	for _, e := range d.retired {
		if err := e.Close(); err != nil {
			return nil, err
		}
	}
	d.retired = nil
	if d.engine == nil {
		engine, err := d.cfg.Open(d.cfg.Index)
		if err != nil {
			return nil, err
		}
		d.engine = engine
	}
	value, found, err := d.engine.Get(numberKey())
	if err != nil {
		return nil, err
	}
	d.number = 0
	if found {
		d.number = binary.BigEndian.Uint64(value)
	}
	d.found, d.boot = d.number, boot
	s := &store{DiskEngine: d.engine, disk: d, boot: boot}
	if files, ok := d.engine.(ValueFiles); ok {
		return valueStore{s, files}, nil
	}
	if d.cfg.Sized {
		return sizedStore{s}, nil
	}
	return s, nil
}

// Close closes all engines.
func (d *Disk) Close() error {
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
	DiskEngine
	disk *Disk
	boot uint64
}

var _ rows.Store = (*store)(nil)

// Submit queues a write.
func (s *store) Submit(w *rows.Write) {
	if s.disk.boot == s.boot {
		s.disk.submit(w)
	}
}

// ValueFiles is implemented by an Engine that keeps large values in files. It survives damage to those
// files, and records which rows are affected.
type ValueFiles interface {
	rows.Splicer
	rows.DamageRecorder
}

// valueStore is a store with value files.
type valueStore struct {
	*store
	ValueFiles
}

// sizedStore is a store that can tell the size of its rows.
type sizedStore struct{ *store }

// EstimateBytes returns the size of the keys and values in a range.
func (s sizedStore) EstimateBytes(from, to []byte) (bytes uint64, err error) {
	err = s.DiskEngine.Scan(from, to, func(key, value []byte) error {
		bytes += uint64(len(key) + len(value))
		return nil
	})
	return bytes, err
}

func (d *Disk) submit(w *rows.Write) {
	d.queue = append(d.queue, w)
	if d.batch == 0 {
		d.begin()
	}
}

// begin starts a batch of all queued writes.
func (d *Disk) begin() {
	d.batch = len(d.queue)
	sync := slices.ContainsFunc(d.queue, func(w *rows.Write) bool { return w.Sync })
	boot := d.boot
	d.cfg.Scheduler.Schedule(virtual.Event{
		At: max(d.cfg.Scheduler.Now(), d.node.StalledUntil()) + d.writeTime(sync), Kind: virtual.KindDisk, Node: -1, Size: d.batch,
		Run: func() {
			if d.boot != boot {
				return
			}
			if sync && !d.Broken && !d.Full && !d.failed {
				d.durable = d.batch
			}
			d.acknowledge(sync)
		},
	})
}

// acknowledge notifies the node of the batch a moment later, which makes it visible.
func (d *Disk) acknowledge(sync bool) {
	after := virtual.Between(d.cfg.Random.Disk, int64(2*time.Microsecond), int64(80*time.Microsecond))
	d.cfg.Scheduler.Schedule(virtual.Event{
		At: d.cfg.Scheduler.Now() + after, Kind: virtual.KindDone, Node: d.cfg.Index, Boot: d.boot, Size: d.batch,
		Run: func() {
			done := d.queue[:d.batch]
			d.queue = append([]*rows.Write(nil), d.queue[d.batch:]...)
			d.batch, d.durable = 0, 0
			var err error
			d.failed = d.failed || d.Broken || d.Full
			if d.failed {
				err = errDiskBroken
			} else {
				err = d.engine.Commit(d.numbered(done, sync), sync)
			}
			for _, w := range done {
				if err == nil {
					d.node.Wrote(w)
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
		},
	})
}

// numbered adds the next number to a synced batch.
func (d *Disk) numbered(batch []*rows.Write, sync bool) []*rows.Write {
	if !sync {
		return batch
	}
	d.number++
	value := binary.BigEndian.AppendUint64(nil, d.number)
	return append(slices.Clip(batch), &rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: numberKey(), Value: value}}})
}

func (d *Disk) writeTime(sync bool) int64 {
	if !sync {
		return virtual.Between(d.cfg.Random.Disk, int64(3*time.Microsecond), int64(30*time.Microsecond))
	}
	took := virtual.Between(d.cfg.Random.Disk, int64(150*time.Microsecond), int64(900*time.Microsecond))
	if virtual.Chance(d.cfg.Random.Disk, 0.02) {
		took += virtual.Between(d.cfg.Random.Disk, int64(time.Millisecond), int64(15*time.Millisecond))
	}
	return int64(float64(took) * d.Slowness)
}

// Crash ends a life. It draws how many of the writes that were not durable survive, from
// none to all.
func (d *Disk) Crash() error {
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
	keep := virtual.Between(d.cfg.Random.Crash, least, most)
	switch d.cfg.Random.Crash.IntN(4) {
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
	d.engine = after
	d.queue = nil
	d.batch, d.durable = 0, 0
	d.Broken, d.failed = false, false
	return err
}

// Replace discards the disk's contents. The next life finds e, or an empty disk if e is nil.
func (d *Disk) Replace(e DiskEngine) {
	if d.engine != nil {
		d.retired = append(d.retired, d.engine)
	}
	d.engine = e
	d.queue = nil
	d.batch, d.durable = 0, 0
	d.Broken, d.failed = false, false
	d.damage = nil
}
