package scalebench

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/messages"
)

// valueOf returns the random text that fill stores in a register.
func valueOf(key, size int) string {
	rng := rand.NewPCG(uint64(key), 1)
	random := make([]byte, 0, size)
	for len(random) < size*3/4+1 {
		random = binary.LittleEndian.AppendUint64(random, rng.Uint64())
	}
	return base64.StdEncoding.EncodeToString(random)[:size]
}

// fill creates registers directly in the stores of a new cluster, which is much faster than calls.
func (n *nodes) fill(count, size int) {
	n.seed("register", count, strconv.Itoa, func(key int) record { return &registerpb.Register{Value: valueOf(key, size), Version: 1} })
}

// seed is fill for any kind whose actors have numbers.
func (n *nodes) seed(kind string, count int, keyOf func(int) string, stateOf func(int) record) {
	n.check(n.Close())
	var stores []*storage.Store
	for _, name := range n.Nodes() {
		s, err := storage.Open(storage.Config{Dir: filepath.Join(n.dir, name, "data", "store")})
		n.check(err)
		stores = append(stores, s)
	}
	keys := make([][]int, cluster.DefaultPartitions+1)
	for key := range count {
		p := ring.Partition(kind, keyOf(key), cluster.DefaultPartitions)
		keys[p] = append(keys[p], key)
	}
	done := make(chan error, len(stores))
	for p := range keys {
		puts := rowsOf(uint64(p), kind, keys[p], keyOf, stateOf)
		for _, s := range stores {
			bulk := s.NewBulk()
			bulk.Add(puts, func(err error) { done <- err })
			bulk.Submit()
		}
		for range stores {
			n.check(<-done)
		}
	}
	for i, name := range n.Nodes() {
		n.check(stores[i].Close())
		n.check(n.Start(n.b.Context(), name))
	}
	n.until("the nodes to serve", 10*time.Minute, func() bool { return n.whole() && n.balanced() })
}

func rowsOf(partition uint64, kind string, keys []int, keyOf func(int) string, stateOf func(int) record) (puts []rows.Op) {
	for _, key := range keys {
		id := actors.ActorID{Kind: kind, Key: keyOf(key)}
		state := rows.PutMessage(nil, stateOf(key)).Value
		puts = append(puts,
			rows.PutMessage(rows.ActorKey(rows.Space(0, partition), id), &messages.ActorRow{State: state, Version: 1, BehaviorVersion: 1}))
	}
	slices.SortFunc(puts, func(a, b rows.Op) int { return bytes.Compare(a.Key, b.Key) })
	return puts
}

// verify reads a sample of the filled registers with from <= key < to.
func (n *nodes) verify(from, to, size int) {
	c := n.dial()
	defer c.Close()
	for key := from; key < to; key += max(1, (to-from)/10_000) {
		reply, err := register.Read.Call(n.b.Context(), c, strconv.Itoa(key), &registerpb.ReadRequest{})
		n.check(err)
		if want := valueOf(key, size); reply.GetValue() != want {
			n.b.Fatalf("register %d has %q, want %q", key, reply.GetValue(), want)
		}
	}
}
