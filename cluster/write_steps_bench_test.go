package cluster

import (
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// writeSteps records when the replicas reach the steps of one write at a time.
type writeSteps struct {
	mu    sync.Mutex
	index uint64
	at    map[string][]time.Time
}

func (s *writeSteps) observe(e replica.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.Partition == ring.SystemPartition {
		return
	}
	if e.Name == replica.EventPropose {
		s.index = e.Index
	}
	// The slower slave may still be busy with the write before.
	if s.at != nil && (e.Index == 0 || e.Index == s.index) {
		s.at[e.Name] = append(s.at[e.Name], time.Now())
	}
}

func (s *writeSteps) take() map[string][]time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := s.at
	s.at, s.index = map[string][]time.Time{}, 0
	return at
}

// BenchmarkWriteSteps shows where the write of a lone caller spends its time: the median of each
// step, on three nodes with disks.
func BenchmarkWriteSteps(b *testing.B) {
	cfg := testConfig(b)
	steps := &writeSteps{}
	cfg.Partitions = DefaultPartitions
	cfg.Dir = b.TempDir()
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.observe = steps.observe
	l, err := StartLocal(b.Context(), 3, cfg)
	if err != nil {
		b.Fatal(err)
	}
	defer l.Kill()
	if err := l.Ready(b.Context()); err != nil {
		b.Fatal(err)
	}
	c, err := client.Dial(b.Context(), l.Addrs())
	if err != nil {
		b.Fatal(err)
	}
	defer c.Close()
	took := map[string][]time.Duration{}
	for b.Loop() {
		steps.take()
		began := time.Now()
		if _, err := counter.Add.Call(b.Context(), c, "k", &counterpb.AddRequest{Delta: 1}); err != nil {
			b.Fatal(err)
		}
		ended := time.Now()
		at := steps.take()
		if len(at[replica.EventDurable]) < 2 || len(at[replica.EventCommit]) != 1 {
			continue // the master changed
		}
		// The second replica completes the majority.
		times := []time.Time{
			began, at[replica.EventRequest][0], at[replica.EventPropose][0], at[replica.EventAppend][1],
			at[replica.EventDurable][1], at[replica.EventCommit][0], ended,
		}
		for i, name := range []string{"1-request", "2-turn", "3-send", "4-fsync", "5-commit", "6-reply"} {
			took[name] = append(took[name], times[i+1].Sub(times[i]))
		}
		took["total"] = append(took["total"], ended.Sub(began))
	}
	for name, all := range took {
		b.ReportMetric(percentile(all, 50), name+"-ms")
	}
}
