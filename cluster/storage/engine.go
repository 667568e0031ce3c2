package storage

import (
	"cmp"
	"errors"
	"io"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/ringmaster/ringmaster/cluster/storage/internal/parity"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

// Engine is a node's store without a queue: Commit waits. Its only goroutines are
// Pebble's. Get, Scan, Identity and Metrics may be called from any goroutine, Commit and
// UpdateIdentity from one at a time.
type Engine struct {
	cfg     Config
	opts    *pebble.Options
	db      *pebble.DB
	lock    *pebble.Lock
	failure failure
	marks   syncMarks
	// compactions schedules the compactions of db.
	compactions *compactions
	logs        *logRecycler
	// watch ends the detection of slow disk operations; nil: there is none.
	watch  io.Closer
	counts counters
	points pointReads
	gaps   gaps
	values values
	parity *parity.FS
	damage damageRecords
	tables tableRepair
	files  fileRepair
	check  check
	// readOnly is set for the engine of a Reader.
	readOnly bool

	// batch is used by Commit.
	batch *pebble.Batch
	// unsynced is set if a batch was applied since the start of the last sync. Only the
	// committing goroutine uses it.
	unsynced bool

	// open guards db against Close.
	open   sync.RWMutex
	closed bool
	views  views
	// bulks is the set of each *bulk with an open file. bulkNumber names the files.
	bulks      sync.Map
	bulkNumber atomic.Uint64

	// hadTables is set if the directory had tables before this start, so the store
	// must have an identity, too.
	hadTables bool
	identity  identity
	numbers   numbers
}

// OpenEngine opens the store in cfg.Dir, creates it if necessary, and increments the boot
// number in its identity. Every error is an *Error.
func OpenEngine(cfg Config) (*Engine, error) {
	cfg = cfg.withDefaults()
	if cfg.Dir == "" {
		return nil, &Error{Kind: Unreadable, Dir: `""`, What: "no directory was given", Next: "name one in Config.Dir"}
	}
	e := newEngine(cfg, false)
	fs := e.failure.fs
	lock, err := claim(fs, cfg.Dir)
	if err != nil {
		return nil, errors.Join(err, e.unwatch())
	}
	e.lock = lock
	if err := e.start(); err != nil {
		return nil, explain(fs, cfg.Dir, "open the store", errors.Join(err, e.Close()))
	}
	return e, nil
}

func newEngine(cfg Config, readOnly bool) *Engine {
	e := &Engine{cfg: cfg, counts: newCounters(), views: newViews(), readOnly: readOnly}
	e.damage = damageRecords{
		failure: &e.failure, valueFiles: &e.values, readOnly: readOnly, wake: make(chan struct{}, 1), logged: map[string]bool{},
	}
	e.files = fileRepair{failure: &e.failure, damage: &e.damage, readOnly: readOnly}
	e.check.engine = e
	e.gaps.bytesMax = cfg.CacheBytes / gapsShare
	fs := cfg.FS
	if fs == nil {
		fs, e.watch = watchedFS(systemFS(), e.failure.slow)
	}
	fs = &retryingFS{FS: fs, failure: &e.failure}
	e.failure.fs = fs
	e.failure.dir = cfg.Dir
	e.failure.log = cfg.Logger
	e.failure.report = cfg.OnFatal
	e.parity = parity.New(fs, parityHost{e})
	return e
}

func (e *Engine) start() (err error) {
	defer e.failure.guard(&err)
	if err := e.files.deriveMarkers(); err != nil {
		return explain(e.failure.fs, e.cfg.Dir, "check the marker files", err)
	}
	if err := recognize(e.failure.fs, e.cfg.Dir); err != nil {
		return err
	}
	names, err := e.failure.fs.List(e.cfg.Dir)
	if err != nil {
		return explain(e.failure.fs, e.cfg.Dir, "list the directory", err)
	}
	e.hadTables = slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, ".sst") })
	e.files.markers.names = slices.DeleteFunc(names, func(name string) bool { return !isMarker(name) })
	e.marks.manifest, err = e.files.verify()
	if err != nil {
		return explain(e.failure.fs, e.cfg.Dir, "verify the store", err)
	}
	e.dropBallast() // the recovery may need its space
	if err := e.parity.Load(e.cfg.Dir); err != nil {
		return explain(e.failure.fs, e.cfg.Dir, "read the parity files", err)
	}
	e.opts = e.options()
	e.files.removeDamagedOptions(e.opts)
	e.db, err = pebble.Open(e.cfg.Dir, e.opts)
	if err != nil {
		return e.failure.fail("open the store", err)
	}
	if err := e.failure.err(); err != nil {
		return err
	}
	if err := e.openValues(); err != nil {
		return err
	}
	e.batch = e.newBatch()
	if err := e.boot(); err != nil {
		return err
	}
	if err := cmp.Or(e.failure.err(), e.loadDamagedValues()); err != nil {
		return err
	}
	e.values.log.RemoveOrphans()
	if err := e.marks.open(e.failure.fs, e.cfg.Dir); err != nil {
		return explain(e.failure.fs, e.cfg.Dir, "write "+marksFile, err)
	}
	e.failure.serving.Store(true)
	return e.failure.err()
}

func (e *Engine) options() *pebble.Options {
	// Pebble deducts its memtables from the cache: the current one, and one kept for reuse.
	reserved := 2 * e.cfg.MemTableBytes
	e.compactions = newCompactions()
	e.logs = newLogRecycler(tunedFS{sparingFS{e.parity, e.cfg.Dir, e.compactions}})
	fs := markedFS{markerFS{e.logs, &e.files.markers}, &e.marks}
	opts := &pebble.Options{
		FS:                          newBreaker(fs, &e.failure),
		Lock:                        e.lock,
		Logger:                      pebbleLog{&e.failure},
		EventListener:               e.failure.listener(e.metDamage),
		FormatMajorVersion:          engineFormats[0], // newer ones follow when the identity is known
		MemTableSize:                uint64(e.cfg.MemTableBytes),
		MemTableStopWritesThreshold: 4,
		CacheSize:                   int64(e.cfg.CacheBytes + reserved),
		DisableAutomaticCompactions: e.cfg.DisableCompactions,
		DisableTableStats:           e.cfg.DisableCompactions,
		// Keys are hashed, so each flush overlaps all of the next level. Pebble's defaults are for
		// memtables of 4 MiB, and would rewrite that level after every second flush. This waits for eight flushes.
		L0CompactionThreshold: 16,
		L0StopWritesThreshold: 24,
		LBaseMaxBytes:         4 * int64(e.cfg.MemTableBytes),
	}
	if e.cfg.DisableCompactions {
		// Only a compaction would let writes continue.
		opts.L0StopWritesThreshold = math.MaxInt32
	}
	opts.Experimental.CompactionScheduler = e.compactions
	// Such a compaction would keep a table's file, with its deleted rows, where a purge does not expect them.
	opts.Experimental.EnableDeleteOnlyCompactionExcises = func() bool { return false }
	opts.Cleaner, opts.MaxManifestFileSize = noRecycling{}, manifestBytes
	// The other levels inherit these options.
	opts.Levels[0] = pebble.LevelOptions{
		// The filter answers most lookups of actors that do not exist.
		FilterPolicy: bloom.FilterPolicy(10),
		// Compactions and moves pay for each block, and compete with calls for the processors.
		BlockSize: 16 << 10, IndexBlockSize: 64 << 10,
		Compression: func() *sstable.CompressionProfile { return sstable.NoCompression },
	}
	opts.Levels[len(opts.Levels)-1].FilterPolicy = bloom.FilterPolicy(bottomFilterBits)
	opts.TargetFileSizes[0] = 8 << 20
	for i := 1; i < len(opts.TargetFileSizes); i++ {
		opts.TargetFileSizes[i] = min(2*opts.TargetFileSizes[i-1], largestTable)
	}
	opts.EnsureDefaults()
	opts.MaxOpenFiles = min(opts.MaxOpenFiles, machine.DivideDescriptors().Tables)
	return opts
}

// Err returns the failure that ended the store, or nil.
func (e *Engine) Err() error { return e.failure.err() }

// Identity returns a copy of the node's identity.
func (e *Engine) Identity() *messages.Identity { return e.identity.get() }

// Close syncs committed writes and releases the directory. A store that failed inside
// Pebble cannot be closed: its directory stays locked until the process ends.
func (e *Engine) Close() (err error) {
	e.open.Lock()
	defer e.open.Unlock()
	if e.closed {
		return nil
	}
	e.closed = true
	if e.failure.stuck.Load() {
		return e.failure.err()
	}
	if e.db != nil {
		err = e.closeDB()
	}
	if e.failure.stuck.Load() {
		return err
	}
	defer e.files.releaseRestoredLock()
	return errors.Join(err, e.marks.close(e.failure.err() == nil), e.lock.Close(), e.unwatch())
}

func (e *Engine) unwatch() error {
	if e.watch == nil {
		return nil
	}
	return e.watch.Close()
}

func (e *Engine) closeDB() (err error) {
	defer e.failure.guard(&err)
	e.views.closeAll()
	e.values.close()
	for b := range e.bulks.Range {
		b.(*bulk).remove()
	}
	// After a failure the batch may still be in use by Pebble's log, so it is left to the
	// garbage collector.
	if e.batch != nil && e.failure.err() == nil {
		_ = e.batch.Close() // it only fails if it is already closed
	}
	if err := e.db.Close(); err != nil {
		if failed := e.failure.err(); failed != nil {
			return failed
		}
		return explain(e.failure.fs, e.cfg.Dir, "close the store", err)
	}
	return nil
}
