package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/steps"
	"github.com/ringmaster/ringmaster/messages"
)

// BenchmarkWrites measures durable, replicated writes to three nodes in one process, each with
// its own directory. A client keeps a fixed number of calls in flight, over TCP.
func BenchmarkWrites(b *testing.B) {
	for _, inFlight := range []int{1, 64, 256, 1024} {
		b.Run(fmt.Sprintf("inflight=%d", inFlight), func(b *testing.B) { benchmarkWrites(b, inFlight) })
	}
}

// dialThreeNodes starts three nodes with disks, and returns a client.
func dialThreeNodes(b *testing.B, cfg Config) *client.Client {
	cfg.Partitions, cfg.Dir = DefaultPartitions, b.TempDir()
	cfg.Logger = slog.New(slog.DiscardHandler)
	l, err := StartLocal(b.Context(), 3, cfg)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = l.Kill() }) // its data is not needed again
	ctx, cancel := context.WithTimeout(b.Context(), patience)
	defer cancel()
	if err := l.Ready(ctx); err != nil {
		b.Fatal(err)
	}
	c, err := client.Dial(ctx, l.Addrs())
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(c.Close)
	return c
}

func benchmarkWrites(b *testing.B, inFlight int) {
	c := dialThreeNodes(b, testConfig(b))
	payload, err := proto.Marshal(&counterpb.AddRequest{Delta: 1})
	if err != nil {
		b.Fatal(err)
	}
	var next, failed atomic.Int64
	done := make(chan struct{}, inFlight)
	var call func(c *client.Client)
	call = func(c *client.Client) {
		n := next.Add(1)
		if n > int64(b.N) {
			done <- struct{}{}
			return
		}
		m := &messages.Call{Kind: "counter", Key: fmt.Sprintf("k%d", n*7919%100_000), Method: "Add", Payload: payload}
		c.Go(m, func(r *messages.Reply) {
			if r.GetCode() != messages.Code_CODE_OK {
				failed.Add(1)
			}
			call(c)
		})
	}
	b.ResetTimer()
	for range inFlight {
		call(c)
	}
	for range inFlight {
		<-done
	}
	b.StopTimer()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "writes/s")
	if failed.Load() > 0 {
		b.Errorf("%d of %d writes failed", failed.Load(), b.N)
	}
}

// BenchmarkWorkflows is BenchmarkWrites for runs of empty tasks, whose callers wait for the result.
// An operation is one step.
func BenchmarkWorkflows(b *testing.B) {
	for _, load := range []struct{ steps, callers int }{{3, 256}, {100, 16}} {
		b.Run(fmt.Sprintf("steps=%d", load.steps), func(b *testing.B) {
			cfg := testConfig(b)
			cfg.Behaviors = []*actors.Behavior{steps.Behavior()}
			c := dialThreeNodes(b, cfg)
			var started atomic.Int64
			var callers sync.WaitGroup
			b.ResetTimer()
			for range load.callers {
				callers.Go(func() {
					for n := started.Add(1); int(n-1)*load.steps < b.N; n = started.Add(1) {
						if _, err := steps.Steps.Execute(b.Context(), c, fmt.Sprint(n), wrapperspb.UInt32(uint32(load.steps))); err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			callers.Wait()
			b.StopTimer()
		})
	}
}
