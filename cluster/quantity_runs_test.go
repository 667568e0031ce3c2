package cluster

import (
	"context"
	"flag"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

var sleepingRuns = flag.Int("runs", 2000, "TestSleepingRuns: how many runs, and how many plain actors, a node has")

// heapSlack is how much the heaps of two idle nodes may differ: their logs and Pebble's buffers do.
// With a million runs, it is 34 bytes for each.
const heapSlack = 32 << 20

// activeCount counts the actors in memory. none gets a value whenever the last one leaves.
type activeCount struct {
	now  atomic.Int64
	none chan struct{}
}

func (c *activeCount) left() {
	if c.now.Add(-1) == 0 {
		select {
		case c.none <- struct{}{}:
		default:
		}
	}
}

func (c *activeCount) awaitNone(t *testing.T) {
	t.Helper()
	for c.now.Load() > 0 {
		select {
		case <-c.none:
		case <-time.After(patience):
			t.Fatalf("%d actors stay in memory", c.now.Load())
		}
	}
}

// TestSleepingRuns compares a node whose runs sleep for a month with one that has as many plain
// actors. The runs leave memory by themselves, and a restart loads none of them.
func TestSleepingRuns(t *testing.T) {
	testkit.Slow(t)
	nap := workflow.New[*emptypb.Empty, *emptypb.Empty]("nap")
	active := &activeCount{none: make(chan struct{}, 1)}
	behaviors := append(papers(), workflow.Define(nap,
		func(r *workflow.Run, _ *emptypb.Empty) (*emptypb.Empty, error) {
			r.Sleep("month", 30*24*time.Hour)
			return nil, nil
		},
		actors.OnActivate(func(actors.View[*runpb.Run]) { active.now.Add(1) }),
		actors.OnPassivate(func(actors.View[*runpb.Run]) { active.left() })))

	// restart fills a new node, kills it and starts it again. It returns the heap after that.
	restart := func(what string, fill, check func(n *Node)) uint64 {
		cfg := testConfig(t)
		cfg.Behaviors, cfg.Partitions = behaviors, DefaultPartitions
		cfg.Dir = t.TempDir()
		cfg.Logger = slog.New(slog.DiscardHandler)
		n := startReady(t, cfg)
		fill(n)
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		n = startReady(t, cfg)
		defer func() { _ = n.Kill() }() // its data is not needed again
		took := time.Since(began)
		heap := settledHeap()
		t.Logf("%d %s: ready %.2f s after a restart, with a heap of %d MiB", *sleepingRuns, what, took.Seconds(), heap>>20)
		check(n)
		return heap
	}
	plain := restart("plain actors", func(n *Node) {
		callAll(t, n, "paper", "Fill", *sleepingRuns, manyCallers, wrapperspb.Bytes(make([]byte, paperBytes)))
	}, func(*Node) {})
	sleeping := restart("sleeping runs", func(n *Node) {
		callAll(t, n, nap.Kind(), "Start", *sleepingRuns, manyCallers, &emptypb.Empty{})
		began := time.Now()
		active.awaitNone(t)
		t.Logf("the last run left memory %.1f s after its start; the heap has %d MiB", time.Since(began).Seconds(), settledHeap()>>20)
	}, func(n *Node) {
		if count := active.now.Load(); count > 0 {
			t.Errorf("the restart has loaded %d runs", count)
		}
		info, err := nap.Status(t.Context(), n.Client(), "k1")
		if waiting := info.GetWaiting(); err != nil || len(waiting) != 1 || waiting[0].GetName() != "month" {
			t.Errorf("got %v, %v; want a run that sleeps", info, err)
		}
	})
	if sleeping > plain+heapSlack {
		t.Errorf("the heap has %d MiB with sleeping runs, and %d MiB with plain actors", sleeping>>20, plain>>20)
	}
}

func TestJournalsCountTowardTheMemoryOfActors(t *testing.T) {
	testkit.Slow(t)
	const limit = 100 << 10
	hoard := workflow.New[*emptypb.Empty, *emptypb.Empty]("hoard")
	fetch := actors.NewTask[*emptypb.Empty, *wrapperspb.BytesValue]("hoard", "Fetch")
	active := &activeCount{none: make(chan struct{}, 1)}
	cfg := testConfig(t)
	cfg.ReplicaLimits.ActivationBytes = limit
	cfg.Behaviors = []*actors.Behavior{workflow.Define(hoard,
		func(r *workflow.Run, _ *emptypb.Empty) (*emptypb.Empty, error) {
			_, err := workflow.Task(r, "fetch", fetch, nil).Get()
			r.Sleep("moment", time.Millisecond) // from the next turn on, the suspended function may hold the result
			r.Sleep("day", 24*time.Hour)
			return nil, err
		},
		actors.Do(fetch, func(context.Context, *emptypb.Empty) (*wrapperspb.BytesValue, error) {
			return wrapperspb.Bytes(make([]byte, 2*limit)), nil
		}),
		actors.IdleAfter(time.Hour),
		actors.OnActivate(func(actors.View[*runpb.Run]) { active.now.Add(1) }),
		actors.OnPassivate(func(actors.View[*runpb.Run]) { active.left() }))}
	n := startReady(t, cfg)
	defer func() { _ = n.Kill() }() // its data is not needed again
	if _, err := hoard.Start(t.Context(), n.Client(), "a", nil); err != nil {
		t.Fatal(err)
	}
	active.awaitNone(t)
}
