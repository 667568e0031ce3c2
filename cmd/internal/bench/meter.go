package bench

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// meter collects the outcomes and latencies of all clients.
type meter struct {
	shards   [shardCount]shard
	zero     time.Time
	from     atomic.Int64 // when measuring began; 0 before
	stopping atomic.Bool
	// pending counts the clients that have not stopped.
	pending sync.WaitGroup
}

// shardCount is the number of locks that the clients share. One lock would be contended, and a
// histogram for each client would take too much memory.
const shardCount = 16

// shard holds the results of some clients.
type shard struct {
	mu        sync.Mutex
	latency   *hdrhistogram.Histogram
	errors    int64
	unknown   int64
	acked     int64
	errorText string
	_         [64]byte // keeps shards out of each other's cache lines
}

func newMeter() *meter {
	m := &meter{zero: time.Now()}
	for i := range m.shards {
		m.shards[i].latency = newHistogram()
	}
	return m
}

// newHistogram covers 1 µs to 2 minutes with three significant digits.
func newHistogram() *hdrhistogram.Histogram { return hdrhistogram.New(1, 120_000_000, 3) }

func (m *meter) now() int64 { return int64(time.Since(m.zero)) }

// record counts the outcome of an operation that lasted from start to now.
func (m *meter) record(s *shard, start, now int64, reply *messages.Reply) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch reply.GetCode() {
	case messages.Code_CODE_OK:
		s.acked++
		// Only operations within the measurement count.
		if from := m.from.Load(); from > 0 && now > from && !m.stopping.Load() {
			_ = s.latency.RecordValue(max((now-start)/1000, 1)) // above 2 min it is cut off
		}
		return
	case messages.Code_CODE_OUTCOME_UNKNOWN, messages.Code_CODE_SESSION_EXPIRED:
		s.unknown++
	default:
	}
	s.errors++
	if s.errorText == "" {
		s.errorText = actors.CodeName(reply.GetCode()) + ": " + reply.GetMessage()
	}
}

// measure lets the running clients warm up, measures them, and stops them.
func (m *meter) measure(ctx context.Context, cfg Config) *Report {
	_ = sched.Sleep(ctx, cfg.Warmup) // an interrupted run still reports
	cpu, begin := machine.CPUTime(), m.now()
	m.from.Store(begin)
	_ = sched.Sleep(ctx, cfg.Duration) // an interrupted run still reports
	m.stopping.Store(true)
	took, used := time.Duration(m.now()-begin), machine.CPUTime()-cpu
	m.pending.Wait()

	all := newHistogram()
	report := &Report{Clients: cfg.Clients, DurationS: took.Seconds(), ClientCPUS: used.Seconds()}
	for i := range m.shards {
		s := &m.shards[i]
		all.Merge(s.latency)
		report.Acknowledged += s.acked
		report.Unknown += s.unknown
		report.Errors += s.errors
		if report.ErrorSample == "" {
			report.ErrorSample = s.errorText
		}
	}
	ms := func(us int64) float64 { return float64(us) / 1000 }
	report.OpsPerS = float64(all.TotalCount()) / took.Seconds()
	report.P50Ms, report.P99Ms, report.P999Ms = ms(all.ValueAtQuantile(50)), ms(all.ValueAtQuantile(99)), ms(all.ValueAtQuantile(99.9))
	report.MaxMs = ms(all.Max())
	if n := all.TotalCount(); n > 0 {
		report.ClientCPUUsPerOp = float64(used.Microseconds()) / float64(n)
	}
	return report
}
