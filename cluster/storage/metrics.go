package storage

import (
	"math"
	"sync/atomic"

	dto "github.com/prometheus/client_model/go"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// Metrics holds a store's statistics since it was opened, and its size.
type Metrics struct {
	// Writes counts committed writes, Groups the batches that they shared.
	Writes, Groups uint64
	// LogBytes counts the bytes written to the write-ahead log.
	LogBytes uint64
	// GroupWrites is the distribution of the number of writes per batch.
	GroupWrites Histogram
	// CommitSeconds is the time to make a synced group durable.
	CommitSeconds Histogram
	// SyncSeconds is the duration of the write-ahead log's fsyncs; its Count is their
	// number.
	SyncSeconds Histogram
	// QueueBytes is the size of the writes that are not done yet.
	QueueBytes int64
	// DiskBytes is the size of all files, MemTableBytes the size of recent writes in memory.
	DiskBytes, MemTableBytes uint64
	// Compactions and Flushes count Pebble's background operations.
	Compactions, Flushes int64
	// CheckedBytes counts what the search for damage has read, CheckPasses how often it has read all files.
	CheckedBytes, CheckPasses uint64
	// RepairedFiles counts the repairs that needed no other node.
	RepairedFiles uint64
	// Damage is the number of damaged rows and ranges.
	Damage int
}

// Histogram counts values by size, like Prometheus.
type Histogram struct {
	// Bounds are the upper limits of the buckets, in ascending order. Counts has the
	// number of values up to each bound, including smaller ones.
	Bounds []float64
	Counts []uint64
	// Count and Sum cover all values.
	Count uint64
	Sum   float64
}

// counters are written by the writer and the waiter, and read by any goroutine.
type counters struct {
	writes, groups, bytes atomic.Uint64
	groupWrites           histogram
	commitSeconds         histogram
}

// committed counts one group.
func (c *counters) committed(writes []*rows.Write) {
	c.writes.Add(uint64(len(writes)))
	c.groups.Add(1)
	c.groupWrites.observe(float64(len(writes)))
}

func newCounters() counters {
	return counters{
		groupWrites:   histogram{lowest: 0},   // 1 to 8 million
		commitSeconds: histogram{lowest: -16}, // 15 us to 2 minutes
	}
}

// histogram has a bucket for each power of two, starting at 2^lowest.
type histogram struct {
	lowest int
	// bucket i counts the values in (bound(i-1), bound(i)]; the last one also larger
	// values.
	bucket [24]atomic.Uint64
	sum    atomic.Uint64 // in millionths
}

func (h *histogram) bound(i int) float64 { return math.Ldexp(1, h.lowest+i) }

func (h *histogram) observe(v float64) {
	i := 0
	if v > h.bound(0) {
		frac, exp := math.Frexp(v)
		if frac == 0.5 {
			exp-- // a power of two belongs to the bucket that it limits
		}
		i = min(exp-h.lowest, len(h.bucket)-1)
	}
	h.bucket[i].Add(1)
	h.sum.Add(uint64(v * 1e6))
}

func (h *histogram) snapshot() Histogram {
	s := Histogram{Sum: float64(h.sum.Load()) / 1e6}
	for i := range h.bucket {
		s.Count += h.bucket[i].Load()
		if i == len(h.bucket)-1 {
			break // it has no upper bound
		}
		s.Bounds = append(s.Bounds, h.bound(i))
		s.Counts = append(s.Counts, s.Count)
	}
	return s
}

// Metrics returns the store's statistics; after Close, Pebble's statistics are left out.
func (e *Engine) Metrics() Metrics {
	m := Metrics{
		Writes:        e.counts.writes.Load(),
		Groups:        e.counts.groups.Load(),
		LogBytes:      e.counts.bytes.Load(),
		GroupWrites:   e.counts.groupWrites.snapshot(),
		CommitSeconds: e.counts.commitSeconds.snapshot(),
		CheckedBytes:  e.check.bytes.Load(),
		CheckPasses:   e.check.passes.Load(),
		RepairedFiles: e.damage.repaired.Load(),
		Damage:        len(e.Damage()),
	}
	e.open.RLock()
	defer e.open.RUnlock()
	if e.closed || e.failure.stuck.Load() {
		return m
	}
	p := e.db.Metrics()
	spare, reused := e.logs.sizes()
	m.DiskBytes = p.DiskSpaceUsage() - p.WAL.PhysicalSize + max(p.WAL.Size, reused) + spare + e.values.log.Bytes() + e.parity.Bytes()
	m.MemTableBytes = p.MemTable.Size
	m.Compactions = p.Compact.Count
	m.Flushes = p.Flush.Count
	var fsync dto.Metric
	if err := p.LogWriter.FsyncLatency.Write(&fsync); err == nil {
		m.SyncSeconds = fromPrometheus(fsync.GetHistogram())
	}
	return m
}

// fromPrometheus converts a histogram of nanoseconds to one of seconds.
func fromPrometheus(p *dto.Histogram) Histogram {
	h := Histogram{Count: p.GetSampleCount(), Sum: p.GetSampleSum() / 1e9}
	for _, b := range p.GetBucket() {
		h.Bounds = append(h.Bounds, b.GetUpperBound()/1e9)
		h.Counts = append(h.Counts, b.GetCumulativeCount())
	}
	return h
}
