package storage

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// replicaHistory writes as a replica does: log entries, rows that repeat parts of recent entries,
// and deletions of both. The row "kn" counts the writes, so any state names its prefix.
type replicaHistory struct {
	writes [][]rows.Op
	// states has the rows after each number of writes.
	states []map[string]string
}

func newReplicaHistory(rng *rand.Rand, length int) *replicaHistory {
	h := &replicaHistory{states: []map[string]string{{}}}
	var entries []*rows.Source
	for n := range length {
		entry := &rows.Source{Key: fmt.Appendf(nil, "klog%04d", n), Head: []byte{byte(n)}, Data: noise(rng.Int(), 8<<10+rng.IntN(40<<10))}
		ops := []rows.Op{
			{Key: []byte("kn"), Value: binary.BigEndian.AppendUint32(nil, uint32(n+1))},
			{Key: entry.Key, Value: entry.Head, Splice: &rows.Splice{At: 1, Data: entry.Data}},
			{Kind: rows.DeleteRange, Key: []byte("klog"), Value: fmt.Appendf(nil, "klog%04d", max(0, n-8))},
		}
		entries = append(entries, entry)
		for range rng.IntN(4) {
			op := rows.Op{Key: fmt.Appendf(nil, "krow%d", rng.IntN(40))}
			source := entries[max(0, n-rng.IntN(10))]
			from := rng.IntN(2 << 10)
			length := 1<<10 + rng.IntN(5<<10)
			switch rng.IntN(6) {
			case 0:
				op.Kind = rows.Delete
			case 1:
				op.Splice = &rows.Splice{Data: noise(rng.Int(), rng.IntN(8<<10))}
			default:
				op.Value, op.Splice = []byte{byte(n), 0}, &rows.Splice{
					At: 1, Data: source.Data[from : from+length], Source: source, From: from,
				}
			}
			ops = append(ops, op)
		}
		state := maps.Clone(h.states[n])
		for _, op := range ops {
			switch op.Kind {
			case rows.Put:
				state[string(op.Key)] = string(slices.Concat(op.Parts()))
			case rows.Delete:
				delete(state, string(op.Key))
			case rows.DeleteRange:
				maps.DeleteFunc(state, func(k, _ string) bool { return k >= string(op.Key) && k < string(op.Value) })
			}
		}
		h.writes = append(h.writes, ops)
		h.states = append(h.states, state)
	}
	return h
}

// prefix returns the number of writes that a view shows, or an error if it shows no prefix.
func (h *replicaHistory) prefix(scan func(from, to []byte, visit func(k, v []byte) error) error) (n int, err error) {
	got := map[string]string{}
	err = scan([]byte("k"), []byte("l"), func(k, v []byte) error {
		got[string(k)] = string(v)
		if string(k) == "kn" {
			n = int(binary.BigEndian.Uint32(v))
		}
		return nil
	})
	if err == nil && !maps.Equal(got, h.states[n]) {
		err = fmt.Errorf("the rows %v differ from those after %d writes", slices.Sorted(maps.Keys(got)), n)
	}
	return n, err
}

// The power fails at random operations on the disk, while values are written, moved and read.
func TestPowerLossKeepsLargeValues(t *testing.T) { testPowerLosses(t, 0, 2) }

func TestManyPowerLossesKeepLargeValues(t *testing.T) {
	testkit.Slow(t)
	seeds := uint64(4)
	switch {
	case os.Getenv("LONG") != "":
		seeds = 400
	case testing.Short():
		t.Skip("TestPowerLossKeepsLargeValues is enough for the race detector")
	}
	testPowerLosses(t, 2, 2+seeds)
}

func testPowerLosses(t *testing.T, first, end uint64) {
	for seed := first; seed < end; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 1))
			h := newReplicaHistory(rng, 180)
			disk := NewDisk()
			from := 0
			for round := 1; round <= 3; round++ {
				for _, loss := range h.live(t, disk, from, 60*round, rng) {
					s := open(t, Config{FS: loss.disk.FS(), MemTableBytes: 1 << 20})
					n, err := h.prefix(s.Scan)
					must(t, err)
					if n < loss.acknowledged {
						t.Fatalf("%d writes survived, but %d were durable", n, loss.acknowledged)
					}
					must(t, s.Close())
					disk, from = loss.disk, n
				}
			}
		})
	}
}

// powerLoss is a disk after one, and the writes that it must have.
type powerLoss struct {
	disk         *Disk
	acknowledged int
}

// live continues the history beside a collector and a reader, and returns the disk at some moments.
func (h *replicaHistory) live(t *testing.T, disk *Disk, from, to int, rng *rand.Rand) (losses []powerLoss) {
	var durable atomic.Int64
	durable.Store(int64(from))
	var mu sync.Mutex
	chance := rand.New(rand.NewPCG(rng.Uint64(), 2))
	cut := &injector{match: func(op errorfs.Op) bool {
		mu.Lock()
		defer mu.Unlock()
		if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && chance.IntN(40) == 0 {
			acknowledged := int(durable.Load())
			losses = append(losses, powerLoss{disk.Crash(50*chance.IntN(3), chance), acknowledged})
		}
		return false
	}}
	s := openWithValues(t, Config{FS: errorfs.Wrap(failingFiles{disk.FS(), cut}, cut), MemTableBytes: 1 << 20}, 128<<10)
	cut.on.Store(true)

	ctx, stop := context.WithCancel(t.Context())
	var others sync.WaitGroup
	sweeps := make(chan struct{}, 1)
	reads := make(chan struct{}, 1)
	others.Go(func() {
		for range sweeps {
			if _, err := s.engine.values.collector.Sweep(ctx); err != nil {
				t.Error(err)
			}
		}
	})
	others.Go(func() {
		view := s.Snapshot()
		for range reads {
			for _, scan := range []func(_, _ []byte, _ func(_, _ []byte) error) error{s.Scan, view.Scan} {
				if _, err := h.prefix(scan); err != nil {
					t.Error(err)
				}
			}
			_ = view.Close()
			view = s.Snapshot()
		}
	})
	for n := from; n < to && !t.Failed(); n++ {
		sync := rng.IntN(4) == 0
		if err := write(t, s, sync, h.writes[n]...); err != nil {
			t.Error(err)
		} else if sync {
			durable.Store(int64(n + 1))
		}
		if rng.IntN(4) == 0 {
			sweeps <- struct{}{}
			reads <- struct{}{}
		}
	}
	close(sweeps)
	close(reads)
	others.Wait()
	stop()
	cut.on.Store(false)
	must(t, s.Close())
	return losses
}
