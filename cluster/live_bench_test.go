package cluster

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

// BenchmarkLiveQuery measures, on three nodes in one process, the median time from the start of a
// command to its reply, and to its value at a follower. Both have a Go client of their own, over TCP.
func BenchmarkLiveQuery(b *testing.B) {
	cfg := parcelConfig(b)
	cfg.Dir = b.TempDir()
	cfg.Logger = slog.New(slog.DiscardHandler)
	l, err := StartLocal(b.Context(), 3, cfg)
	if err != nil {
		b.Fatal(err)
	}
	defer l.Kill()
	ctx, cancel := context.WithTimeout(b.Context(), patience)
	defer cancel()
	if err := l.Ready(ctx); err != nil {
		b.Fatal(err)
	}
	writer := dialParcels(b, l.Addrs())
	follower := dialParcels(b, l.Addrs())
	arrived := make(chan time.Time, 1)
	go func() {
		for range parcelStatus.Live(b.Context(), follower, "a", nil) {
			arrived <- time.Now()
		}
	}()
	await(b, "the first reply", arrived)
	var replies, values []time.Duration
	for b.Loop() {
		began := time.Now()
		if _, err := parcelArrive.Call(b.Context(), writer, "a", wrapperspb.Int64(int64(len(replies)+1))); err != nil {
			b.Fatal(err)
		}
		replies = append(replies, time.Since(began))
		values = append(values, await(b, "the value", arrived).Sub(began))
	}
	for unit, times := range map[string][]time.Duration{"reply-µs": replies, "follower-µs": values} {
		slices.Sort(times)
		b.ReportMetric(float64(times[len(times)/2].Microseconds()), unit)
	}
}
