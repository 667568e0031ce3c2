package cluster

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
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
	c, err := client.Dial(within(b, patience), startThreeNodes(b, cfg).Addrs())
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(c.Close)
	return c
}

func startThreeNodes(b *testing.B, cfg Config) *Local {
	cfg.Partitions = DefaultPartitions
	cfg.Dir = b.TempDir()
	cfg.Logger = slog.New(slog.DiscardHandler)
	l, err := StartLocal(b.Context(), 3, cfg)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = l.Kill() }) // its data is not needed again
	if err := l.Ready(within(b, patience)); err != nil {
		b.Fatal(err)
	}
	return l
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
			c := dialThreeNodes(b, stepsConfig(b))
			executeRuns(b, load.steps, load.callers, func(n int64) error {
				_, err := steps.Steps.Execute(b.Context(), c, fmt.Sprint(n), wrapperspb.UInt32(uint32(load.steps)))
				return err
			})
		})
	}
	b.Run("http", func(b *testing.B) {
		const callers = 256
		addresses := startThreeNodes(b, stepsConfig(b)).Addrs()
		web := &http.Transport{MaxIdleConnsPerHost: callers}
		defer web.CloseIdleConnections()
		executeRuns(b, 3, callers, func(n int64) error {
			url := fmt.Sprintf("http://%s/v1/workflows/steps/%d?wait=30s", addresses[int(n)%len(addresses)], n)
			request, err := http.NewRequestWithContext(b.Context(), http.MethodPost, url, strings.NewReader("3"))
			if err != nil {
				return err
			}
			request.Header.Set("Content-Type", "application/json")
			response, err := web.RoundTrip(request)
			if err != nil {
				return err
			}
			defer response.Body.Close()
			if response.StatusCode != http.StatusOK {
				return fmt.Errorf("run %d: %s", n, response.Status)
			}
			_, err = io.Copy(io.Discard, response.Body)
			return err
		})
	})
}

func stepsConfig(b *testing.B) Config {
	cfg := testConfig(b)
	cfg.Behaviors = []*actors.Behavior{steps.Behavior()}
	return cfg
}

// executeRuns executes numbered runs until they have b.N steps in total.
func executeRuns(b *testing.B, stepsEach, callers int, execute func(n int64) error) {
	var started atomic.Int64
	var running sync.WaitGroup
	b.ResetTimer()
	for range callers {
		running.Go(func() {
			for n := started.Add(1); int(n-1)*stepsEach < b.N; n = started.Add(1) {
				if err := execute(n); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	running.Wait()
	b.StopTimer()
}
