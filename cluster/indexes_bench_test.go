package cluster

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/examples/users/userspb"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	indexDir      = flag.String("index.dir", "", "directory in which BenchmarkIndexLookup keeps its stores for further runs")
	indexedActors = flag.Int("index.actors", 200_000, "actors of BenchmarkIndexLookup and BenchmarkIndexBuild")
)

// indexBench is three nodes in one process. The kinds "normal" and "lookup"
// differ only in an index on email.
type indexBench struct {
	*Local
	b   *testing.B
	cfg Config
}

func startIndexBench(b *testing.B, partitions int, dir string) *indexBench {
	x := &indexBench{b: b, cfg: testConfig(b)}
	x.cfg.Partitions, x.cfg.Dir = partitions, dir
	x.cfg.Logger = slog.New(slog.DiscardHandler)
	x.cfg.Behaviors = []*actors.Behavior{profile("normal"), profile("lookup", actors.Index("email"))}
	var err error
	x.Local, err = StartLocal(b.Context(), 3, x.cfg)
	x.check(err)
	b.Cleanup(func() { _ = x.Kill() })
	x.check(x.Ready(b.Context()))
	return x
}

func (x *indexBench) check(err error) {
	if err != nil {
		x.b.Fatal(err)
	}
}

func benchKey(i int) string { return fmt.Sprintf("u%08d", i) }

// benchEmail is unique, and its order is unrelated to that of the keys.
func benchEmail(i int) string { return fmt.Sprintf("%08x@example.com", uint32(i)*2654435761) }

func benchProfile(i, visits int) *userspb.User {
	return &userspb.User{Email: new(benchEmail(i)), Country: "NZ", Age: int32(i % 90), Visits: uint32(visits)}
}

// find looks up one actor and checks the answer.
func (x *indexBench) find(d actors.Directory, i int) error {
	page, err := d.ListActors(x.b.Context(), actors.ListQuery{Kind: "lookup", Where: "email = " + benchEmail(i)})
	if err == nil && (len(page.Actors) != 1 || page.Actors[0].GetKey() != benchKey(i)) {
		x.b.Fatalf("found %v instead of %s", page.Actors, benchKey(i))
	}
	return err
}

func (x *indexBench) awaitIndex() {
	for range time.Tick(100 * time.Millisecond) {
		if err := x.find(x.Nodes()[0].Client(), 0); !errors.Is(err, directory.ErrIndexNotReady) {
			x.check(err)
			return
		}
	}
}

// BenchmarkIndexedWrites compares the CPU time of replicated writes that leave the indexed
// value unchanged with that of writes without an index. An iteration is one round of each.
// Few partitions and active actors make writes cheap, and so the share of the index large.
func BenchmarkIndexedWrites(b *testing.B) {
	const callers, writes = 1024, 1024 * 5
	x := startIndexBench(b, 3, b.TempDir())
	round := func(kind string, visits int) float64 {
		began := machine.CPUTime()
		set := setProfile(kind)
		var running sync.WaitGroup
		for caller := range callers {
			c := x.Nodes()[caller%3].Client()
			running.Go(func() {
				for i := caller; i < writes; i += callers {
					if _, err := set.Call(b.Context(), c, benchKey(caller), benchProfile(caller, visits*writes+i)); err != nil {
						b.Error(err)
					}
				}
			})
		}
		running.Wait()
		return float64(machine.CPUTime()-began) / writes
	}
	kinds, spent := []string{"normal", "lookup"}, map[string]float64{}
	round("normal", 0)
	round("lookup", 0)
	x.awaitIndex()
	for visits := 1; b.Loop(); visits++ {
		slices.Reverse(kinds)
		for _, kind := range kinds {
			spent[kind] += round(kind, visits)
		}
	}
	b.ReportMetric(spent["normal"]/float64(b.N), "cpu-ns/write")
	b.ReportMetric(100*(spent["lookup"]/spent["normal"]-1), "%-overhead")
}

// fill stops the nodes, writes actors directly to their stores, and starts them again.
func (x *indexBench) fill(withIndex bool) {
	x.check(x.Kill())
	var stores []*storage.Store
	for _, name := range x.Names() {
		s, err := storage.Open(storage.Config{Dir: filepath.Join(x.cfg.Dir, name, storeDir), Logger: x.cfg.Logger})
		x.check(err)
		stores = append(stores, s)
	}
	members := make([][]int, DefaultPartitions+1)
	for i := range *indexedActors {
		p := ring.Partition("lookup", benchKey(i), DefaultPartitions)
		members[p] = append(members[p], i)
	}
	done := make(chan error, 1)
	for p := uint64(1); p <= DefaultPartitions; p++ {
		for ops := range slices.Chunk(x.rowsOf(rows.Space(0, p), members[p], withIndex), 20_000) {
			for _, s := range stores {
				s.Submit(&rows.Write{Ops: ops, Done: func(err error) { done <- err }})
				x.check(<-done)
			}
		}
	}
	for i, name := range x.Names() {
		x.check(stores[i].Close())
		x.check(x.Restart(x.b.Context(), name))
	}
	x.check(x.Ready(x.b.Context()))
}

func (x *indexBench) rowsOf(space uint64, members []int, withIndex bool) (ops []rows.Op) {
	email := x.cfg.Behaviors[1].Indexes()[0]
	var entries []rows.Op
	for _, i := range members {
		state, err := proto.Marshal(benchProfile(i, 1))
		x.check(err)
		id := actors.ActorID{Kind: "lookup", Key: benchKey(i)}
		ops = append(ops, rows.PutMessage(rows.ActorKey(space, id), &messages.ActorRow{State: state, Version: 1, BehaviorVersion: 1}))
		entries = append(entries,
			rows.Op{Key: rows.Key(space, rows.IndexEntryKey(id.Kind, index.Entry(email.ID, email.Fields, id.Key, state)))})
	}
	if !withIndex {
		return ops
	}
	slices.SortFunc(entries, func(a, b rows.Op) int { return bytes.Compare(a.Key, b.Key) })
	row := &messages.IndexRow{Kind: "lookup", Name: email.Name, Fields: email.Fields, Ready: true}
	return slices.Concat([]rows.Op{rows.PutMessage(rows.Key(space, rows.IndexKey("lookup", email.ID)), row)}, ops, entries)
}

// BenchmarkIndexLookup measures linearizable lookups of random values by a client over TCP.
func BenchmarkIndexLookup(b *testing.B) {
	x := startIndexBench(b, DefaultPartitions, cmp.Or(*indexDir, b.TempDir()))
	if _, err := x.Nodes()[0].Client().ReadActor(b.Context(),
		actors.ActorID{Kind: "lookup", Key: benchKey(*indexedActors - 1)}); actors.CodeOf(err) == actors.CodeNotFound {
		x.fill(true)
	}
	c, err := client.Dial(b.Context(), x.Addrs())
	x.check(err)
	defer c.Close()
	rng := rand.New(rand.NewPCG(1, 1))
	b.Run(fmt.Sprintf("actors=%d", *indexedActors), func(b *testing.B) {
		x.b = b
		var millis []float64
		used := machine.CPUTime()
		for b.Loop() {
			began := time.Now()
			x.check(x.find(c, rng.IntN(*indexedActors)))
			millis = append(millis, time.Since(began).Seconds()*1000)
		}
		b.ReportMetric((machine.CPUTime()-used).Seconds()*1000/float64(b.N), "cpu-ms/op")
		slices.Sort(millis)
		b.ReportMetric(millis[len(millis)/2], "p50-ms")
		b.ReportMetric(millis[len(millis)*99/100], "p99-ms")
	})
}

// BenchmarkIndexBuild measures the build of an index for existing actors.
func BenchmarkIndexBuild(b *testing.B) {
	for range b.N {
		b.StopTimer()
		x := startIndexBench(b, DefaultPartitions, b.TempDir())
		x.fill(false)
		b.StartTimer()
		x.awaitIndex()
	}
	b.ReportMetric(float64(b.N**indexedActors)/b.Elapsed().Seconds(), "actors/s")
}
