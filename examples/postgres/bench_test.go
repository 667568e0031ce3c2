//go:build unix

package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

var (
	benchRate       = flag.Int("rate", 5000, "changes per second of BenchmarkMirror")
	benchDuration   = flag.Duration("duration", 30*time.Second, "length of BenchmarkMirror")
	benchActors     = flag.Int("actors", 100_000, "actors of BenchmarkMirror")
	benchPartitions = flag.Int("partitions", 256, "partitions of BenchmarkMirror")
)

// BenchmarkMirror changes random counters on three nodes at a fixed rate. It reports the rate that it reached, the
// time from a reply until the mirror shows the change, and the time that the mirror needs after the last reply.
func BenchmarkMirror(b *testing.B) {
	s := newSite(b)
	c := s.startCluster(3, *benchPartitions)
	s.startAdapter()
	c.createFeed("counter")
	c.awaitFeed("counter")
	calls := c.dial()
	changes := *benchRate * int(benchDuration.Seconds())
	for b.Loop() {
		var probes sync.WaitGroup
		var lags []time.Duration
		stop := make(chan struct{})
		before := s.sumOfCounters()
		began := time.Now()
		probes.Go(func() { lags = s.measureLags(calls, stop) })
		addAtRate(b, calls, changes)
		written := time.Now()
		close(stop)
		eventually(b, func() error {
			if got := s.sumOfCounters() - before; got != changes {
				return fmt.Errorf("the mirror has %d of %d changes", got, changes)
			}
			return nil
		})
		b.ReportMetric(time.Since(written).Seconds(), "s-to-catch-up")
		b.ReportMetric(float64(changes)/written.Sub(began).Seconds(), "changes/s")
		probes.Wait()
		slices.Sort(lags)
		b.ReportMetric(lags[len(lags)/2].Seconds(), "s-median-lag")
		b.ReportMetric(lags[len(lags)-1].Seconds(), "s-max-lag")
	}
	b.ReportMetric(float64(c.awaitFeed("counter").Gaps), "gaps")
}

func addAtRate(b *testing.B, calls *client.Client, changes int) {
	const callers = 512
	due := make(chan struct{}, callers)
	var running sync.WaitGroup
	for range callers {
		running.Go(func() {
			for range due {
				key := fmt.Sprint("c", rand.IntN(*benchActors))
				if _, err := counter.Add.Call(b.Context(), calls, key, &counterpb.AddRequest{Delta: 1}); err != nil {
					b.Error(err)
				}
			}
		})
	}
	began := time.Now()
	tick := time.Tick(10 * time.Millisecond)
	for sent := 0; sent < changes; <-tick {
		for ; sent < min(changes, int(time.Since(began).Seconds()*float64(*benchRate))); sent++ {
			due <- struct{}{}
		}
	}
	close(due)
	running.Wait()
}

// measureLags creates one actor after the other, and waits for each in the mirror.
func (s *site) measureLags(calls *client.Client, stop <-chan struct{}) (lags []time.Duration) {
	for tick := time.Tick(20 * time.Millisecond); ; {
		key := fmt.Sprint("probe", rand.Int64())
		_, err := counter.Add.Call(s.t.Context(), calls, key, &counterpb.AddRequest{Delta: 1})
		replied := time.Now()
		for found := false; !found && err == nil; <-tick {
			err = s.pool.QueryRow(s.t.Context(), "SELECT EXISTS (SELECT FROM ringmaster.counter WHERE key = $1)", key).Scan(&found)
		}
		if err != nil {
			s.t.Error(err)
		}
		lags = append(lags, time.Since(replied))
		select {
		case <-stop:
			return lags
		default:
		}
	}
}

func (s *site) sumOfCounters() (sum int) {
	const query = "SELECT coalesce(sum((state->>'value')::bigint), 0) FROM ringmaster.counter WHERE key LIKE 'c%'"
	if err := s.pool.QueryRow(s.t.Context(), query).Scan(&sum); err != nil {
		s.t.Fatal(err)
	}
	return sum
}
