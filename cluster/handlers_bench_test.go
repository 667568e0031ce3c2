package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
)

// The kinds busy and calm have the same methods. Compute uses a processor for a time, Wait
// only waits.
type slowKind struct {
	compute, wait actors.Command[*durationpb.Duration, *emptypb.Empty]
	look          actors.Query[*emptypb.Empty, *emptypb.Empty]
}

func newSlowKind(name string) (slowKind, *actors.Behavior) {
	k := slowKind{
		compute: actors.NewCommand[*durationpb.Duration, *emptypb.Empty](name, "Compute"),
		wait:    actors.NewCommand[*durationpb.Duration, *emptypb.Empty](name, "Wait"),
		look:    actors.NewQuery[*emptypb.Empty, *emptypb.Empty](name, "Look"),
	}
	return k, actors.Define(name,
		actors.On(k.compute, func(tx *actors.Tx[*durationpb.Duration], m *durationpb.Duration) (*emptypb.Empty, error) {
			for began := time.Now(); time.Since(began) < m.AsDuration(); {
			}
			tx.State.Seconds++
			return &emptypb.Empty{}, nil
		}),
		actors.On(k.wait, func(tx *actors.Tx[*durationpb.Duration], m *durationpb.Duration) (*emptypb.Empty, error) {
			time.Sleep(m.AsDuration())
			tx.State.Seconds++
			return &emptypb.Empty{}, nil
		}),
		actors.Read(k.look, func(actors.View[*durationpb.Duration], *emptypb.Empty) (*emptypb.Empty, error) {
			return &emptypb.Empty{}, nil
		}),
	)
}

// probeInterval spaces the cheap calls. Without it, the variant that answers them sooner would
// get many times more of them, at the expense of the commands that are counted.
const probeInterval = 10 * time.Millisecond

// BenchmarkHandlers has 64 callers of 64 actors whose handlers compute, while others call
// actors with cheap handlers. The loop runs all handlers itself in the variants "loop".
func BenchmarkHandlers(b *testing.B) {
	for _, took := range []time.Duration{0, 100 * time.Microsecond, time.Millisecond, 5 * time.Millisecond} {
		for _, where := range []string{"loop", "workers"} {
			b.Run(fmt.Sprintf("time=%v/%s", took, where), func(b *testing.B) { benchmarkHandlers(b, took, where == "loop") })
		}
	}
}

func benchmarkHandlers(b *testing.B, took time.Duration, loopOnly bool) {
	busy, one := newSlowKind("busy")
	calm, other := newSlowKind("calm")
	cfg := testConfig(b)
	cfg.Behaviors = []*actors.Behavior{one, other}
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.loopOnly = loopOnly
	l, err := StartLocal(b.Context(), 1, cfg)
	if err != nil {
		b.Fatal(err)
	}
	defer l.Kill()
	ctx, cancel := context.WithTimeout(b.Context(), patience)
	defer cancel()
	if err := l.Ready(ctx); err != nil {
		b.Fatal(err)
	}
	local := l.Nodes()[0].Client()
	// Busy processors delay sockets more than goroutines, so the cheap calls use TCP.
	remote, err := client.Dial(ctx, l.Addrs())
	if err != nil {
		b.Fatal(err)
	}
	defer remote.Close()
	request := durationpb.New(took)
	var calls, cheap sync.WaitGroup
	var left atomic.Int64
	left.Store(int64(b.N))
	queries := make(chan []time.Duration, 1)
	commands := make(chan []time.Duration, 1)
	measure := func(into chan []time.Duration, call func(key string) error) {
		cheap.Go(func() {
			var all []time.Duration
			next := time.NewTicker(probeInterval)
			defer next.Stop()
			for i := 0; i == 0 || left.Load() > 0; i++ {
				<-next.C
				began := time.Now()
				if err := call(fmt.Sprintf("other%d", i%16)); err != nil {
					b.Error(err)
				}
				all = append(all, time.Since(began))
			}
			into <- all
		})
	}
	b.ResetTimer()
	for i := range 64 {
		calls.Go(func() {
			for left.Add(-1) >= 0 {
				if _, err := busy.compute.Call(b.Context(), local, fmt.Sprintf("a%d", i), request); err != nil {
					b.Error(err)
				}
			}
		})
	}
	measure(queries, func(key string) error {
		_, err := calm.look.Call(b.Context(), remote, key, &emptypb.Empty{})
		return err
	})
	measure(commands, func(key string) error {
		_, err := calm.compute.Call(b.Context(), remote, key, &durationpb.Duration{})
		return err
	})
	calls.Wait()
	b.StopTimer()
	cheap.Wait()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "commands/s")
	b.ReportMetric(percentile(<-queries, 99), "query-p99-ms")
	b.ReportMetric(percentile(<-commands, 99), "command-p99-ms")
}

func percentile(all []time.Duration, p int) float64 {
	slices.Sort(all)
	return float64(all[(len(all)-1)*p/100].Microseconds()) / 1000
}

// BenchmarkWaitingHandlers has 300 handlers of different actors wait for a second at the same
// time, while others call cheap handlers.
func BenchmarkWaitingHandlers(b *testing.B) {
	waiting, one := newSlowKind("waiting")
	calm, other := newSlowKind("calm")
	cfg := testConfig(b)
	cfg.Behaviors = []*actors.Behavior{one, other}
	cfg.Logger = slog.New(slog.DiscardHandler)
	l, err := StartLocal(b.Context(), 1, cfg)
	if err != nil {
		b.Fatal(err)
	}
	defer l.Kill()
	if err := l.Ready(b.Context()); err != nil {
		b.Fatal(err)
	}
	client := l.Nodes()[0].Client()
	var cheap []time.Duration
	for b.Loop() {
		var calls sync.WaitGroup
		var left atomic.Int64
		for i := range 300 {
			left.Add(1)
			calls.Go(func() {
				defer left.Add(-1)
				if _, err := waiting.wait.Call(b.Context(), client, fmt.Sprint("w", i), durationpb.New(time.Second)); err != nil {
					b.Error(err)
				}
			})
		}
		for i := 0; left.Load() > 0; i++ {
			began := time.Now()
			if _, err := calm.compute.Call(b.Context(), client, fmt.Sprint("c", i%16), &durationpb.Duration{}); err != nil {
				b.Error(err)
			}
			cheap = append(cheap, time.Since(began))
		}
		calls.Wait()
	}
	b.ReportMetric(percentile(cheap, 99), "command-p99-ms")
}
