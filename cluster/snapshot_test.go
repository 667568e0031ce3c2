package cluster

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	sheetBytes = 256 << 10
	// snapshotHeapMax limits the heap growth of all nodes during a snapshot of any size.
	snapshotHeapMax = 100 << 20
)

// archiveMiB is more than sender and receiver may keep in memory.
var archiveMiB = flag.Int("snapshot.mib", 300, "TestSnapshotIsNotHeldInMemory: the size of the actor that is brought")

var (
	sheets  = actors.NewBucket[*wrapperspb.BytesValue]("sheets")
	archive = actors.NewCommand[*wrapperspb.BytesValue, *emptypb.Empty]("archive", "File")
)

// archives is a kind with much larger actors than recommended.
func archives() *actors.Behavior {
	return actors.Define("archive",
		actors.On(archive, func(tx *actors.Tx[*wrapperspb.UInt64Value], m *wrapperspb.BytesValue) (*emptypb.Empty, error) {
			tx.State.Value++
			sheets.Put(tx, actors.OrderedKey(tx.State.GetValue()), m)
			return &emptypb.Empty{}, nil
		}))
}

// TestSnapshotIsNotHeldInMemory sends an actor of 300 MiB to a node that was down, while other
// actors are written to. The test logs the latency of these writes before and during the
// snapshot. On an otherwise idle machine the 99th percentile at most doubles:
//
//	LONG=1 go test ./cluster -run TestSnapshotIsNotHeldInMemory -v -timeout 30m -args -snapshot.mib=2048
func TestSnapshotIsNotHeldInMemory(t *testing.T) {
	if os.Getenv("LONG") == "" {
		t.Skip("writes a gigabyte to disk: make long")
	}
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{counter.Behavior(), archives()}
	cfg.Partitions = 4
	cfg.Dir = t.TempDir()
	cfg.Logger = slog.New(slog.DiscardHandler)
	l := startLocal(t, 3, cfg)
	if err := l.Kill("n3"); err != nil {
		t.Fatal(err)
	}
	client := l.Node("n1").Client()
	partition := fileSheets(t, client)
	debug.FreeOSMemory()
	before := heapBytes()
	defer debug.SetGCPercent(debug.SetGCPercent(20)) // else most of the peak is garbage

	atMost := 2*time.Minute + time.Duration(*archiveMiB)*50*time.Millisecond
	ctx, cancel := context.WithTimeout(t.Context(), atMost)
	defer cancel()
	quiet, stop := timeAdds(client)
	waitFor(t, "some thousand writes before", func() bool { return quiet.count() >= 5**archiveMiB })
	stop()
	began := time.Now()
	if err := l.Restart(ctx, "n3"); err != nil {
		t.Fatal(err)
	}
	busy, stop := timeAdds(client)
	peak := uint64(0)
	for appliedRow(t, l.Node("n3"), partition).GetGeneration() == 0 {
		peak = max(peak, heapBytes())
		select {
		case <-ctx.Done():
			t.Fatalf("the snapshot did not finish within %v", atMost)
		case <-time.After(5 * time.Millisecond):
		}
	}
	installed := time.Since(began)
	waitFor(t, "a write since the restart", func() bool { return busy.count() > 0 })
	stop()
	t.Logf("%d MiB installed after %v; the heap of all nodes grew from %d MiB to %d MiB at most",
		*archiveMiB, installed, before>>20, peak>>20)
	t.Logf("writes before: %s; meanwhile: %s", quiet, busy)
	if grown := int64(peak) - int64(before); grown > snapshotHeapMax {
		t.Errorf("the heap grew by %d MiB during a snapshot of %d MiB", grown>>20, *archiveMiB)
	}
	waitFor(t, "every sheet in the rows of n1 and n3", func() bool {
		a, rowsA := digestOf(t, l.Node("n1"), partition)
		b, rowsB := digestOf(t, l.Node("n3"), partition)
		return a == b && rowsA == *archiveMiB<<20/sheetBytes && rowsB == rowsA
	})
}

// fileSheets fills one actor; it returns its partition.
func fileSheets(t *testing.T, client *Client) uint64 {
	t.Helper()
	r := rand.New(rand.NewPCG(1, 2))
	sheet := make([]byte, sheetBytes)
	for range *archiveMiB << 20 / sheetBytes {
		for i := 0; i < len(sheet); i += 8 {
			binary.LittleEndian.PutUint64(sheet[i:], r.Uint64())
		}
		if _, err := archive.Call(t.Context(), client, "all", &wrapperspb.BytesValue{Value: sheet}); err != nil {
			t.Fatal(err)
		}
	}
	return ring.Partition("archive", "all", 4)
}

// pace records the latency of calls.
type pace struct {
	mu   sync.Mutex
	took []time.Duration
}

func (p *pace) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.took)
}

func (p *pace) String() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	slices.Sort(p.took)
	n := len(p.took)
	return fmt.Sprintf("%d, median %v, p99 %v, longest %v", n, p.took[n/2], p.took[n*99/100], p.took[n-1])
}

// timeAdds writes to small actors, one after the other, until stop is called.
func timeAdds(client *Client) (p *pace, stop func()) {
	p = &pace{}
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			began := time.Now()
			_, _ = counter.Add.Call(ctx, client, "k"+string(rune('a'+i%20)), &counterpb.AddRequest{Delta: 1}) // only its time matters
			p.mu.Lock()
			p.took = append(p.took, time.Since(began))
			p.mu.Unlock()
		}
	})
	return p, func() { cancel(); done.Wait() }
}

// heapBytes returns the size of the heap, including garbage that is not collected yet.
func heapBytes() uint64 {
	s := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(s)
	return s[0].Value.Uint64()
}

// appliedRow is the applied row of a partition in a node's store.
func appliedRow(t *testing.T, n *Node, partition uint64) *messages.AppliedRow {
	t.Helper()
	value, found, err := n.store.Get(append(binary.BigEndian.AppendUint64([]byte{0x02}, partition), 'a'))
	row := &messages.AppliedRow{}
	if err == nil && found {
		err = proto.Unmarshal(value, row)
	}
	if err != nil || !found {
		t.Fatalf("applied row of partition %d: found %v, %v", partition, found, err)
	}
	return row
}

// digestOf is over the bucket's rows of a partition in a node's store, and counts
// them.
func digestOf(t *testing.T, n *Node, partition uint64) (digest uint64, rows int) {
	t.Helper()
	space := uint64(appliedRow(t, n, partition).GetGeneration())<<48 | partition
	from := append(binary.BigEndian.AppendUint64([]byte{0x04}, space), 'b')
	to := append(binary.BigEndian.AppendUint64([]byte{0x04}, space), 'b'+1)
	d := xxhash.New()
	err := n.store.Scan(from, to, func(key, value []byte) error {
		rows++
		_, _ = d.Write(key[9:])
		_, _ = d.Write(value)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return d.Sum64(), rows
}
