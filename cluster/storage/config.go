package storage

import (
	"cmp"
	"crypto/rand"
	"io"
	"log/slog"
	"time"
)

// Defaults of Config.
const (
	// DefaultMemTableBytes is large because larger memtables make writes cheaper: three
	// replicas of a write take 30 us of processor time with 8 MiB, 27 us with 16 MiB, and
	// 24 us with 64 MiB. Most of the log is deleted before a memtable of this size is
	// flushed.
	DefaultMemTableBytes = 64 << 20
	// DefaultCacheBytes holds the frequently used blocks of the tables.
	DefaultCacheBytes = 64 << 20
	// DefaultQueueBytesMax is one memtable: a larger queue cannot be absorbed during a
	// flush, and only adds latency.
	DefaultQueueBytesMax = 64 << 20
	// DefaultBatchBytesMax keeps a batch far below half a memtable, above which Pebble is
	// slower.
	DefaultBatchBytesMax = 4 << 20
	// DefaultPipeline lets one batch be built while another one is synced.
	DefaultPipeline = 2
	// DefaultCheckInterval finds damage long before a second copy is likely to fail.
	DefaultCheckInterval = 24 * time.Hour
)

// Config describes a store. Only Dir is required.
type Config struct {
	// Dir is the store's directory. It is created with its parents, for this user only,
	// and contains nothing but the store.
	Dir string
	// FS is the file system of Dir; nil is the real one.
	FS FS

	// MemTableBytes is the size at which recent writes are moved from memory to a table
	// file. There may be up to four memtables for a moment. Default: 64 MiB.
	MemTableBytes int
	// CacheBytes is the memory for blocks of table files. Default: 64 MiB.
	CacheBytes int
	// QueueBytesMax is the size of the writes that may wait for the disk. At this size, Pressure is 1. The queue itself accepts
	// more, so callers must check Pressure before they write. Default: 64 MiB.
	QueueBytesMax int
	// BatchBytesMax limits one Pebble batch. A longer queue becomes several batches with
	// one sync. Default: 4 MiB.
	BatchBytesMax int
	// Pipeline is how many groups of writes may wait for the disk at a time. More than
	// two makes the groups smaller, but not the disk faster. Default: 2.
	Pipeline int
	// DisableCompactions prevents Pebble from reorganizing table files in the background,
	// so that a simulation is reproducible. It also turns off the store's own background work.
	DisableCompactions bool
	// CheckInterval is the longest time in which a Store reads all its data to find damage.
	// It reads at least 4 MiB per second. Default: 24 h.
	CheckInterval time.Duration
	// ValueFileBytes is the least size of a full value file, and ValueGroupBytes the least total size at which
	// the large values of a commit go to such a file. Simulations lower both. Defaults: 16 MiB and 32 KiB.
	ValueFileBytes, ValueGroupBytes int

	// OnFatal is called once, with the first failure of the disk. Then the node must
	// stop. It is called from the goroutine that detected the failure, which may hold
	// locks: it must not block and must not call the store. A failure during Open is
	// returned by Open instead. Default: the failure is only logged.
	OnFatal func(error)
	// Logger defaults to slog.Default.
	Logger *slog.Logger
	// Now is the clock for new node IDs. Default: time.Now.
	Now func() time.Time
	// Random is the source of new node IDs. Default: crypto/rand, so that two nodes never
	// have the same ID.
	Random io.Reader
}

func (c Config) withDefaults() Config {
	c.MemTableBytes = cmp.Or(max(c.MemTableBytes, 0), DefaultMemTableBytes)
	c.CacheBytes = cmp.Or(max(c.CacheBytes, 0), DefaultCacheBytes)
	c.QueueBytesMax = cmp.Or(max(c.QueueBytesMax, 0), DefaultQueueBytesMax)
	c.BatchBytesMax = cmp.Or(max(c.BatchBytesMax, 0), DefaultBatchBytesMax)
	c.Pipeline = cmp.Or(max(c.Pipeline, 0), DefaultPipeline)
	c.CheckInterval = cmp.Or(max(c.CheckInterval, 0), DefaultCheckInterval)
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Random == nil {
		c.Random = rand.Reader
	}
	return c
}
