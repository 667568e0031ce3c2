package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/machine"
)

func itemName(i int64) string { return fmt.Sprintf("item-%06d", i) }

func newItem(i int64) *statepb.Item {
	return &statepb.Item{Name: itemName(i), Count: 1, Price: 100 * i}
}

// collections are the fields of an inventory. Add creates entry i, and change increments it.
var collections = []struct {
	name        string
	add, change func(s *statepb.Inventory, i int64)
}{
	{
		"string-to-int",
		func(s *statepb.Inventory, i int64) { put(&s.CountsByName, itemName(i), 1) },
		func(s *statepb.Inventory, i int64) { s.CountsByName[itemName(i)]++ },
	},
	{
		"int-to-int",
		func(s *statepb.Inventory, i int64) { put(&s.CountsById, i, 1) },
		func(s *statepb.Inventory, i int64) { s.CountsById[i]++ },
	},
	{
		"string-to-message",
		func(s *statepb.Inventory, i int64) { put(&s.ItemsByName, itemName(i), newItem(i)) },
		func(s *statepb.Inventory, i int64) { s.ItemsByName[itemName(i)].Count++ },
	},
	{
		"int-to-message",
		func(s *statepb.Inventory, i int64) { put(&s.ItemsById, i, newItem(i)) },
		func(s *statepb.Inventory, i int64) { s.ItemsById[i].Count++ },
	},
	{
		"list",
		func(s *statepb.Inventory, i int64) { s.Items = append(s.Items, newItem(i)) },
		func(s *statepb.Inventory, i int64) { s.Items[i].Count++ },
	},
}

func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

// BenchmarkStructuredStates changes one entry of a collection with 200 entries, and compares that
// with a collection of one. It runs one node with a disk, 2,000 actors of each size, and 256 callers
// of the Go client. An operation is 10,000 writes of each size.
func BenchmarkStructuredStates(b *testing.B) {
	for _, c := range collections {
		b.Run(c.name, func(b *testing.B) { benchmarkStructuredStates(b, c.add, c.change) })
	}
}

func benchmarkStructuredStates(b *testing.B, add, change func(*statepb.Inventory, int64)) {
	const keys, callers, calls = 2000, 256, 10_000
	type command = actors.Command[*wrapperspb.Int64Value, *emptypb.Empty]
	fill := actors.NewCommand[*wrapperspb.Int64Value, *emptypb.Empty]("inventory", "Fill")
	increment := actors.NewCommand[*wrapperspb.Int64Value, *emptypb.Empty]("inventory", "Increment")
	c := dialOneNode(b, actors.Define("inventory",
		actors.On(fill, func(tx *actors.Tx[*statepb.Inventory], m *wrapperspb.Int64Value) (*emptypb.Empty, error) {
			for i := range m.GetValue() {
				add(tx.State, i)
			}
			return nil, nil
		}),
		actors.On(increment, func(tx *actors.Tx[*statepb.Inventory], m *wrapperspb.Int64Value) (*emptypb.Empty, error) {
			change(tx.State, m.GetValue())
			return nil, nil
		}),
	))
	load := func(method command, entries, calls int64, value func(n int64) int64) {
		var next atomic.Int64
		var running sync.WaitGroup
		for range callers {
			running.Go(func() {
				for n := next.Add(1); n <= calls; n = next.Add(1) {
					key := fmt.Sprint(entries, "-", n*7919%keys)
					if _, err := method.Call(b.Context(), c, key, wrapperspb.Int64(value(n))); err != nil {
						b.Error(err)
						return
					}
				}
			})
		}
		running.Wait()
	}
	sizes := [2]int64{1, 200}
	for _, entries := range sizes {
		load(fill, entries, keys, func(int64) int64 { return entries })
	}
	// The sizes alternate, so that a drift of the machine's speed affects both.
	var took, used [2]time.Duration
	for b.Loop() {
		for i, entries := range sizes {
			began := time.Now()
			before := machine.CPUTime()
			load(increment, entries, calls, func(n int64) int64 { return (n + n/keys) % entries })
			took[i] += time.Since(began)
			used[i] += machine.CPUTime() - before
		}
	}
	writes := float64(calls * b.N)
	b.ReportMetric(writes/took[0].Seconds(), "small-writes/s")
	b.ReportMetric(writes/took[1].Seconds(), "large-writes/s")
	b.ReportMetric(took[0].Seconds()/took[1].Seconds(), "ratio")
	b.ReportMetric((took[1]-took[0]).Seconds()*1e6/writes, "added-µs")
	b.ReportMetric((used[1]-used[0]).Seconds()*1e6/writes, "added-cpu-µs")
}

// dialOneNode starts a node with a disk, and returns a client.
func dialOneNode(b *testing.B, behaviors ...*actors.Behavior) *client.Client {
	cfg := testConfig(b)
	cfg.Behaviors = behaviors
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.Partitions = DefaultPartitions
	cfg.Dir = b.TempDir()
	l, err := StartLocal(b.Context(), 1, cfg)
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
