package chaos

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/ringmaster/ringmaster/cluster/consistency"
)

// Second has the results of the calls that ended in one second of a run.
type Second struct {
	// Acked counts successful calls, rejections included; Refused those that did not run;
	// Unknown those that may have run.
	Acked   int `json:"acked"`
	Refused int `json:"refused"`
	Unknown int `json:"unknown"`
	// P50Ms, P99Ms and MaxMs are the latencies of successful calls, in milliseconds.
	P50Ms float64 `json:"p50_ms"`
	P99Ms float64 `json:"p99_ms"`
	MaxMs float64 `json:"max_ms"`
	// Outage is the longest one that ended in this second.
	Outage *Outage `json:"outage,omitempty"`
	// NodeMB is the memory of the largest node and OwnMB that of this process, in
	// megabytes; 0 if unknown.
	NodeMB float64 `json:"node_mb"`
	OwnMB  float64 `json:"own_mb"`
}

// Outage is a period in which callers called an actor and none got an answer.
type Outage struct {
	Actor string        `json:"actor"`
	From  time.Duration `json:"from_ns"`
	For   time.Duration `json:"for_ns"`
}

// outagesKept limits the list of outages.
const outagesKept = 20

// timeline collects the results of calls over time. Its methods may be called from any
// goroutine.
type timeline struct {
	mu      sync.Mutex
	seconds []Second
	// at is the second that current belongs to.
	at      int
	current *hdrhistogram.Histogram
	all     *hdrhistogram.Histogram
	// gaps are the longest outages, one for each actor.
	gaps []Outage
	// samples has the first error of each outcome.
	samples map[string]string
	totals  Second
}

func newTimeline() *timeline {
	// 1 us to 2 min, two digits.
	return &timeline{current: hdrhistogram.New(1, 120_000_000, 2), all: hdrhistogram.New(1, 120_000_000, 3), samples: map[string]string{}}
}

// add records the end of a call.
func (t *timeline) add(op *consistency.Op, began, ended, gap time.Duration, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance(int(ended / time.Second))
	s := &t.seconds[t.at]
	if s.Outage == nil || s.Outage.For < gap {
		s.Outage = &Outage{Actor: op.Actor.String(), From: ended - gap, For: gap}
	}
	t.outage(op.Actor.String(), ended-gap, gap)
	switch op.Outcome {
	case consistency.Acked:
		s.Acked++
		t.totals.Acked++
		us := max(int64((ended-began)/time.Microsecond), 1)
		_ = t.current.RecordValue(us)
		_ = t.all.RecordValue(us) // above 2 min it is cut off
	case consistency.Refused:
		s.Refused++
		t.totals.Refused++
	case consistency.Unknown:
		s.Unknown++
		t.totals.Unknown++
	}
	if err != nil && op.Outcome != consistency.Acked && t.samples[op.Outcome.String()] == "" {
		t.samples[op.Outcome.String()] = err.Error()
	}
}

// recordMemory records the memory in use.
func (t *timeline) recordMemory(at time.Duration, node, own float64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance(int(at / time.Second))
	t.seconds[t.at].NodeMB, t.seconds[t.at].OwnMB = node, own
}

// advance starts the seconds up to a new one. A call that is reported late counts in the
// newest second.
func (t *timeline) advance(to int) {
	for len(t.seconds) == 0 || t.at < to {
		t.close()
		t.seconds = append(t.seconds, Second{})
		t.at = len(t.seconds) - 1
	}
}

// close computes the latencies of the newest second.
func (t *timeline) close() {
	if len(t.seconds) == 0 {
		return
	}
	s := &t.seconds[t.at]
	s.P50Ms, s.P99Ms, s.MaxMs = latenciesMs(t.current)
	t.current.Reset()
}

// latenciesMs returns the median, the 99th percentile and the maximum of a histogram of microseconds, in milliseconds.
func latenciesMs(h *hdrhistogram.Histogram) (p50, p99, most float64) {
	return float64(h.ValueAtQuantile(50)) / 1000, float64(h.ValueAtQuantile(99)) / 1000, float64(h.Max()) / 1000
}

// outage keeps an outage if it is among the longest.
func (t *timeline) outage(actor string, from, length time.Duration) {
	if len(t.gaps) == outagesKept && t.gaps[outagesKept-1].For >= length {
		return
	}
	if i := slices.IndexFunc(t.gaps, func(o Outage) bool { return o.Actor == actor }); i >= 0 {
		if t.gaps[i].For >= length {
			return
		}
		t.gaps = slices.Delete(t.gaps, i, i+1)
	}
	t.gaps = append(t.gaps, Outage{Actor: actor, From: from, For: length})
	slices.SortStableFunc(t.gaps, func(a, b Outage) int { return cmp.Compare(b.For, a.For) })
	t.gaps = t.gaps[:min(len(t.gaps), outagesKept)]
}
