package storage

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/dev/remains"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const secret = "alice@example.com"

func rowOf(generation uint32, partition uint64, name string) string {
	return string(rows.Key(rows.Space(generation, partition), []byte(name)))
}

func remove(key string) rows.Op { return rows.Op{Kind: rows.Delete, Key: []byte(key)} }

func startPurge(s *Store, partitions ...uint64) <-chan struct{} {
	done := make(chan struct{})
	s.Purge(rows.Scope{Partitions: partitions}, func() { close(done) })
	return done
}

// secretIn returns the kinds of files that have the secret after a power loss.
func secretIn(t *testing.T, disk *Disk, keepPercent int) string {
	t.Helper()
	paths, err := remains.Find(disk.Crash(keepPercent, rand.New(rand.NewPCG(1, 1))).FS(), "store", secret)
	must(t, err)
	for i, path := range paths {
		paths[i] = strings.Trim(strings.TrimPrefix(path, "store/"), "0123456789.-")
	}
	slices.Sort(paths)
	return strings.Join(slices.Compact(paths), " ")
}

func TestPurgeLeavesNoTrace(t *testing.T) {
	testkit.Slow(t)
	key := rowOf(2, 7, secret)
	kept := rowOf(2, 7, "bob")
	large := append(noise(1, 40<<10), secret...)
	toBottom := func(t *testing.T, s *Store) {
		must(t, s.engine.db.Compact(t.Context(), []byte{0}, []byte{prefixEnd}, false))
	}
	for name, c := range map[string]struct {
		prepare func(*testing.T, *Store)
		before  string
	}{
		"an old version in the log": {func(t *testing.T, s *Store) {
			must(t, write(t, s, true, put(kept, secret), put(kept, "new")))
		}, "log"},
		"the end of a reused log": {func(t *testing.T, s *Store) {
			must(t, write(t, s, true, put(kept, strings.Repeat("x", 300<<10)+secret), put(kept, "new")))
			for range 2 {
				must(t, s.engine.db.Flush())
				s.engine.db.TestOnlyWaitForCleaning()
			}
		}, "log"},
		"a key at the end of a table": {func(t *testing.T, s *Store) {
			must(t, write(t, s, true, put(rowOf(2, 7, "z"+secret), "v")))
			toBottom(t, s)
			must(t, write(t, s, true, remove(rowOf(2, 7, "z"+secret))))
		}, "MANIFEST log sst"},
		"an old version in the bottom level": {func(t *testing.T, s *Store) {
			must(t, write(t, s, true, put(kept, secret)))
			view := s.Snapshot()
			must(t, write(t, s, true, put(kept, "new")))
			toBottom(t, s)
			must(t, view.Close())
		}, "sst"},
		"a table of tombstones in the bottom level": {func(t *testing.T, s *Store) {
			toBottom(t, s)
			must(t, write(t, s, false, remove(rowOf(3, 7, secret))))
			toBottom(t, s)
		}, "sst"},
		"a range of an old generation": {func(t *testing.T, s *Store) {
			from, to := rows.SpaceSpan(rows.Space(1, 7))
			must(t, write(t, s, true, put(rowOf(1, 7, "a"), "v"), put(rowOf(1, 7, "b"), secret)))
			toBottom(t, s)
			must(t, write(t, s, true, rows.Op{Kind: rows.DeleteRange, Key: from, Value: to}))
		}, "sst"},
		"a dead value beside a live one": {func(t *testing.T, s *Store) {
			must(t, write(t, s, true, putLarge(key, large), putLarge(kept, noise(2, 40<<10))))
			must(t, write(t, s, true, remove(key)))
		}, "val"},
		"a log entry that a row points into": {func(t *testing.T, s *Store) {
			entry := &rows.Source{Key: rows.LogKey(1, 11), Data: large}
			must(t, write(t, s, true, putLarge(string(entry.Key), large)))
			shared := rows.Op{Key: []byte(rowOf(0, 8, "carol")), Splice: &rows.Splice{Data: large[:8<<10], Source: entry}}
			must(t, write(t, s, true, shared))
			must(t, write(t, s, true, remove(string(entry.Key))))
		}, "val"},
		"the end of a reused value file": {func(t *testing.T, s *Store) {
			must(t, write(t, s, true, putLarge(kept, append(noise(3, 9<<20), secret...))))
			must(t, write(t, s, true, putLarge(kept, noise(2, 40<<10))))
			sweep(t, s)
			must(t, write(t, s, true, putLarge(rowOf(0, 8, "carol"), noise(4, 200<<10)), putLarge(rowOf(0, 8, "dave"), noise(5, 40<<10))))
		}, "val"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disk := NewDisk()
			s := openWithValues(t, Config{FS: disk.FS(), MemTableBytes: 1 << 20, DisableCompactions: true}, 128<<10)
			must(t, write(t, s, true, put(kept, "old")))
			c.prepare(t, s)
			found := secretIn(t, disk, 100)
			for want := range strings.FieldsSeq(c.before) {
				if !strings.Contains(found, want) {
					t.Fatalf("before the purge, the secret is in %q, want %q", found, c.before)
				}
			}
			before := actorRows(t, s)
			await(t, startPurge(s, 7))
			for _, keepPercent := range []int{0, 100} {
				if found := secretIn(t, disk, keepPercent); found != "" {
					t.Errorf("after the purge and a power loss that keeps %d%%, the secret is in %q", keepPercent, found)
				}
			}
			if !bytes.Equal(actorRows(t, s), before) || !bytes.Equal(actorRows(t, open(t, Config{FS: disk.Crash(0, nil).FS()})), before) {
				t.Error("the purge changed rows")
			}
		})
	}
}

// actorRows returns all logs and rows of partitions.
func actorRows(t *testing.T, s *Store) (all []byte) {
	t.Helper()
	must(t, s.Scan(rows.LogKey(0, 0), []byte{prefixEnd}, func(key, value []byte) error {
		all = append(append(all, key...), value...)
		return nil
	}))
	return all
}

func TestPurgeWaitsForSnapshots(t *testing.T) {
	disk := NewDisk()
	key := rowOf(0, 7, "alice")
	s := openWithValues(t, Config{FS: disk.FS(), MemTableBytes: 1 << 20}, 128<<10)
	must(t, write(t, s, true, put(key, secret)))
	older := s.Snapshot()
	must(t, write(t, s, true, remove(key)))
	// The first flush shows that the purge has begun.
	flushes := s.engine.db.Metrics().Flush.Count
	done := startPurge(s, 7)
	for s.engine.db.Metrics().Flush.Count == flushes {
		must(t, write(t, s, true, put(rowOf(0, 8, "bob"), "v")))
	}
	if value, _, err := older.Get([]byte(key)); string(value) != secret {
		t.Fatalf("the snapshot has %q: %v", value, err)
	}
	select {
	case <-done:
		t.Fatal("the purge ended while a snapshot had the secret")
	default:
	}
	must(t, older.Close())
	await(t, done)
	if found := secretIn(t, disk, 100); found != "" {
		t.Errorf("the secret is in %q", found)
	}
}

// The rest after a purge depends on its work.
func TestWaitingIsNoWorkOfAPurge(t *testing.T) {
	s := open(t, Config{FS: Memory(), MemTableBytes: 1 << 20})
	synctest.Test(t, func(t *testing.T) {
		p := &purge{engine: s.engine, resumed: time.Now()}
		work := func() { p.resumed = p.resumed.Add(-time.Second) }
		work()
		closed := time.Now().Add(time.Minute)
		must(t, p.await(t.Context(), func() (bool, error) { return time.Now().After(closed), nil }))
		work()
		must(t, p.pause(t.Context()))
		// The disk was full for an hour, until a second ago.
		p.resumed = time.Now().Add(-time.Hour)
		s.engine.compactions.db.pausedUntil.Store(new(time.Now().Add(-time.Second)))
		must(t, p.pause(t.Context()))
		if p.worked != 3*time.Second {
			t.Errorf("the purge has worked for %v, want 3s", p.worked)
		}
	})
}

func TestPurgeWaitsForTheRestAfterTheLastOne(t *testing.T) {
	s := open(t, Config{FS: Memory(), MemTableBytes: 1 << 20})
	rested := time.Now().Add(300 * time.Millisecond)
	s.purges.rested = rested
	await(t, startPurge(s, 7))
	if early := time.Until(rested); early > 0 || !s.purges.rested.After(rested) {
		t.Errorf("the purge ended %v before the rest did, and the next rest ends at %v", early, s.purges.rested)
	}
}

func TestCloseEndsAPurge(t *testing.T) {
	s := open(t, Config{FS: Memory(), MemTableBytes: 1 << 20})
	s.Snapshot()
	done := startPurge(s, 7)
	must(t, s.Close())
	select {
	case <-done:
		t.Error("a purge that waited for a snapshot reported its end")
	case <-startPurge(s, 7):
		t.Error("a closed store reported a purge")
	default:
	}
}

// The power fails at random operations on the disk, while purges run beside writes.
func TestPowerLossDuringPurgesKeepsWrites(t *testing.T) {
	testkit.Slow(t)
	seeds := uint64(1)
	if os.Getenv("LONG") != "" {
		seeds = 40
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 1))
			h := newReplicaHistory(rng, 120)
			for _, loss := range h.purged(t, rng) {
				s := open(t, Config{FS: loss.disk.FS(), MemTableBytes: 1 << 20})
				n, err := h.prefix(func(from, to []byte, visit func(k, v []byte) error) error {
					return s.Scan(inScope(from), inScope(to), func(k, v []byte) error { return visit(k[len(inScope(nil)):], v) })
				})
				must(t, err)
				if n < loss.acknowledged {
					t.Fatalf("%d writes survived, but %d were durable", n, loss.acknowledged)
				}
				must(t, s.Close())
			}
		})
	}
}

// Until a directory is synced, a power loss may keep any of its new files. The files that name a new manifest
// must not survive without it.
func TestPowerLossWhileTheManifestChanges(t *testing.T) {
	testkit.Slow(t)
	var losses []*Disk
	disk := NewDisk()
	rng := rand.New(rand.NewPCG(1, 2))
	cut := &injector{match: func(op errorfs.Op) bool {
		if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && strings.Contains(op.Path, "marker.manifest") {
			for range 10 {
				losses = append(losses, disk.Crash(50, rng))
			}
		}
		return false
	}}
	e, err := OpenEngine(Config{FS: errorfs.Wrap(disk.FS(), cut), Dir: "store", MemTableBytes: 1 << 20})
	must(t, err)
	cut.on.Store(true)
	must(t, e.replaceManifest(t.Context(), func() error { return nil }))
	must(t, e.Close())
	if len(losses) == 0 {
		t.Fatal("the manifest did not change")
	}
	for _, loss := range losses {
		must(t, open(t, Config{FS: loss.FS(), MemTableBytes: 1 << 20}).Close())
	}
}

func inScope(key []byte) []byte { return rows.Key(rows.Space(0, 7), key) }

// purged writes the history beside two purges, and returns the disk at some moments of those.
func (h *replicaHistory) purged(t *testing.T, rng *rand.Rand) (losses []powerLoss) {
	var durable atomic.Int64
	var mu sync.Mutex
	disk := NewDisk()
	chance := rand.New(rand.NewPCG(rng.Uint64(), 2))
	cut := &injector{match: func(op errorfs.Op) bool {
		mu.Lock()
		defer mu.Unlock()
		odds := 80
		if strings.Contains(op.Path, "MANIFEST") || strings.Contains(op.Path, "marker") {
			odds = 20
		}
		if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && chance.IntN(odds) == 0 {
			acknowledged := int(durable.Load())
			losses = append(losses, powerLoss{disk.Crash(50*chance.IntN(3), chance), acknowledged})
		}
		return false
	}}
	s := openWithValues(t, Config{FS: errorfs.Wrap(failingFiles{disk.FS(), cut}, cut), MemTableBytes: 1 << 20}, 256<<10)
	var done <-chan struct{}
	for n, ops := range h.writes {
		ops = slices.Clone(ops)
		for i := range ops {
			op := &ops[i]
			op.Key = inScope(op.Key)
			if op.Kind == rows.DeleteRange {
				op.Value = inScope(op.Value)
			}
			if op.Splice != nil && op.Splice.Source != nil {
				splice, source := *op.Splice, *op.Splice.Source
				splice.Source, op.Splice = &source, &splice
				source.Key = inScope(source.Key)
			}
		}
		sync := rng.IntN(4) == 0
		must(t, write(t, s, sync, ops...))
		if sync {
			durable.Store(int64(n + 1))
		}
		switch n % 60 {
		case 20:
			cut.on.Store(true)
			done = startPurge(s, 7)
		case 59:
			await(t, done)
			cut.on.Store(false)
		}
	}
	must(t, s.Close())
	return losses
}
