package cluster

import (
	"context"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// bitFlips is a cluster of registers whose files get flipped bits.
type bitFlips struct {
	*Local
	t   *testing.T
	dir string
	rng *rand.Rand
	// acked has the newest acknowledged round of each register.
	acked  []atomic.Int64
	writes atomic.Int64
}

// flipValue names its register in every few bytes. A third of the registers is small, and stays in tables. An odd
// round changes only the end, which the log stores as a delta.
func flipValue(key int, round int64) string {
	return strings.Repeat(fmt.Sprintf("<%d.%d>", key, round/2), []int{20, 6000, 10_000}[key/3%3]) + fmt.Sprint(round)
}

// write writes the next round of a register until that is acknowledged.
func (b *bitFlips) write(key int) {
	round := b.acked[key].Load() + 1
	request := &registerpb.WriteRequest{Value: flipValue(key, round)}
	for b.t.Context().Err() == nil {
		_, err := register.Write.Call(b.t.Context(), b.Nodes()[int(round)%3].Client(),
			fmt.Sprint(key), request, actors.Idempotent(fmt.Sprint(key, ".", round)))
		if err == nil {
			b.acked[key].Store(round)
			b.writes.Add(1)
			return
		}
		b.t.Logf("write to register %d: %v", key, err)
	}
}

// flip flips a random bit in a random file of a node, and returns the file's name; "" if it has left the bit alone.
// Each register has one node on which its values are spared.
func (b *bitFlips) flip(node int) string {
	var paths []string
	// The node creates and deletes files meanwhile.
	_ = filepath.WalkDir(filepath.Join(b.dir, b.Names()[node]), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && entry.Name() != "LOCK" { // closing that file would release the lock
			paths = append(paths, path)
		}
		return nil
	})
	path := paths[b.rng.IntN(len(paths))]
	if values, _ := filepath.Glob(filepath.Join(b.dir, b.Names()[node], storeDir, "*.val")); len(values) > 0 && b.rng.IntN(2) == 0 {
		path = values[b.rng.IntN(len(values))] // they are few, but have most of the bytes
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || info.Size() == 0 {
		return ""
	}
	at := b.rng.Int64N(info.Size())
	around := make([]byte, 32)
	if n, _ := f.ReadAt(around, at); n == 0 {
		return ""
	}
	if filepath.Ext(path) == ".val" {
		match := regexp.MustCompile(`^[^<]{0,10}<(\d+)\.\d+><`).FindSubmatch(around)
		if match == nil {
			return ""
		}
		if key, _ := strconv.Atoi(string(match[1])); key%3 == node {
			return ""
		}
	}
	if _, err := f.WriteAt([]byte{around[0] ^ 1<<b.rng.IntN(8)}, at); err != nil {
		b.t.Fatal(err)
	}
	return filepath.Base(path)
}

// damage returns what the stores have recorded.
func (b *bitFlips) damage() map[string]bool {
	all := map[string]bool{}
	for i, n := range b.Nodes() {
		if err := n.store.Err(); err != nil {
			b.t.Fatal(err)
		}
		for _, d := range n.store.Damage() {
			all[fmt.Sprintf("n%d %q %s", i+1, d.From, d.Cause)] = true
		}
	}
	return all
}

// verdict returns the verdict of 'ringmaster status'. It must reflect the damage that was recorded throughout the call.
func (b *bitFlips) verdict() string {
	before := b.damage()
	views := map[string]*api.Status{}
	var last *api.Status
	for _, n := range b.Nodes() {
		last = statusOfNode(b.t, n)
		views[last.NodeID] = last
	}
	word := operator.Merge(last, views).Word
	for d := range b.damage() {
		if before[d] && word == api.Healthy {
			b.t.Errorf("the verdict is %s despite the damage %s", word, d)
		}
	}
	return word
}

// awaitRepair waits until all nodes have read their files once more, and have no damage left.
func (b *bitFlips) awaitRepair() {
	for _, n := range b.Nodes() {
		passes := n.store.Metrics().CheckPasses
		for want := passes + 1; want <= passes+2; want++ { // the running pass may have missed a bit
			waitFor(b.t, "a pass of the disk check", func() bool { return b.verdict() != "" && n.store.Metrics().CheckPasses >= want })
		}
	}
	waitFor(b.t, "the repair", func() bool { return b.verdict() == api.Healthy && len(b.damage()) == 0 })
}

func (b *bitFlips) readAll() {
	for key := range b.acked {
		got, err := register.Read.Call(b.t.Context(), b.Nodes()[key%3].Client(), fmt.Sprint(key), &registerpb.ReadRequest{})
		if round := b.acked[key].Load(); err != nil || got.GetValue() != flipValue(key, round) {
			b.t.Errorf("register %d has %d bytes, but not those of round %d: %v", key, len(got.GetValue()), round, err)
		}
	}
}

// Bits flip in any files of three nodes under load, and nobody intervenes. LONG=1 flips 100 of them, with a new seed.
func TestFlippedBitsAreRepaired(t *testing.T) {
	testkit.Slow(t)
	const writers = 4
	flips, keys := 15, 48
	seed := uint64(1)
	if os.Getenv("LONG") != "" {
		flips, keys = 100, 360
		seed = rand.Uint64()
	}
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{register.Behavior()}
	cfg.Partitions = 4
	cfg.Dir = t.TempDir()
	cfg.DiskCheckInterval, cfg.MemTableBytes, cfg.CacheBytes = time.Second, 1<<20, 1<<20
	cfg.ReplicaLimits = replica.Limits{FlushTicks: 2, Activations: 4}
	t.Logf("seed %d", seed)
	b := &bitFlips{Local: startLocal(t, 3, cfg), t: t, dir: cfg.Dir, rng: rand.New(rand.NewPCG(seed, 0)), acked: make([]atomic.Int64, keys)}

	// The load writes all registers once, and then the first quarter again and again.
	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	t.Cleanup(load.Wait)
	defer stop()
	for w := range writers {
		load.Go(func() {
			for key := w; key < keys; key += writers {
				b.write(key)
			}
			for key := w; ctx.Err() == nil; key = (key + writers) % (keys / 4) {
				b.write(key)
			}
		})
	}
	for written := 1; written <= keys; written += writers {
		waitFor(t, "the first writes", func() bool { return b.writes.Load() >= int64(written) })
	}
	files, verdicts := map[string]int{}, map[string]int{}
	for i := 0; i < flips; {
		if name := b.flip(i % 3); name != "" {
			i++
			files[strings.Trim(name, "0123456789-")]++
			writes := b.writes.Load()
			waitFor(t, "more writes", func() bool {
				verdicts[b.verdict()]++
				return b.writes.Load() > writes+writers
			})
		}
	}
	stop()
	load.Wait()
	t.Logf("%d writes; flipped bits by file: %v; verdicts: %v", b.writes.Load(), files, verdicts)
	b.readAll()
	b.awaitRepair()

	// A crash must not undo the deletion of a damaged row that the check never saw.
	for _, n := range b.Nodes() {
		if err := n.store.UpdateIdentity(func(*messages.Identity) {}); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.Kill(); err != nil {
		t.Fatal(err)
	}
	for _, name := range b.Names() {
		r, err := storage.OpenReader(storage.Config{Dir: filepath.Join(cfg.Dir, name, storeDir), Logger: cfg.Logger})
		if err != nil {
			t.Fatal(err)
		}
		if err := r.Scan(nil, []byte{0xff}, func(_, _ []byte) error { return nil }); err != nil {
			t.Errorf("%s was reported as healthy: %v", name, err)
		}
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
		if err := b.Restart(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	ready(t, b.Local)
	b.readAll()
}
