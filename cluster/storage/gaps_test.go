package storage

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

func gapKey(i int) string { return fmt.Sprintf("k%06d", i) }

// opsOn returns puts or deletions of the keys from <= i < to.
func opsOn(kind rows.OpKind, from, to int) (ops []rows.Op) {
	for i := from; i < to; i++ {
		ops = append(ops, rows.Op{Kind: kind, Key: []byte(gapKey(i))})
	}
	return ops
}

// firstKeys returns up to limit keys of a range.
func firstKeys(t *testing.T, s *Store, from, to string, back bool, limit int) (keys []string) {
	t.Helper()
	scan := s.Scan
	if back {
		scan = s.ScanBack
	}
	err := scan([]byte(from), []byte(to), func(key, _ []byte) error {
		keys = append(keys, string(key))
		if len(keys) == limit {
			return rows.ErrStop
		}
		return nil
	})
	if err != nil && !errors.Is(err, rows.ErrStop) {
		t.Fatal(err)
	}
	return keys
}

func TestScansAroundGapsMatchAMap(t *testing.T) {
	const keys = 400
	for seed := range uint64(12) {
		rng := rand.New(rand.NewPCG(seed, 1))
		s := open(t, Config{FS: Memory(), DisableCompactions: true})
		model := map[string]bool{}
		if seed%3 == 0 {
			s.engine.gaps.bytesMax = 400
		}
		apply := func(ops ...rows.Op) {
			must(t, write(t, s, false, ops...))
			for _, op := range ops {
				model[string(op.Key)] = op.Kind == rows.Put
			}
		}
		for step := range 400 {
			low := rng.IntN(keys)
			high := low + 1 + rng.IntN(150)
			switch action := rng.IntN(100); {
			case action < 15:
				ops := opsOn(rows.Put, low, high)
				rng.Shuffle(len(ops), func(i, j int) { ops[i], ops[j] = ops[j], ops[i] })
				apply(ops[:1+rng.IntN(min(len(ops), 20))]...)
			case action < 35:
				apply(opsOn(rows.Delete, low, high)...)
			case action < 37:
				must(t, write(t, s, false, rows.Op{Kind: rows.DeleteRange, Key: []byte(gapKey(low)), Value: []byte(gapKey(high))}))
				maps.DeleteFunc(model, func(key string, _ bool) bool { return key >= gapKey(low) && key < gapKey(high) })
			case action < 38:
				b := s.NewBulk()
				addTo(t, b, put(gapKey(low), ""))
				b.Submit()
				apply()
				model[gapKey(low)] = true
			case action < 39:
				must(t, s.engine.db.Flush())
			default:
				from := []string{"k", gapKey(low)}[rng.IntN(2)]
				to := []string{"l", gapKey(high)}[rng.IntN(2)]
				back := rng.IntN(2) == 0
				limit := 1 + rng.IntN(2)*rng.IntN(50)
				want := slices.Sorted(maps.Keys(model))
				want = slices.DeleteFunc(want, func(key string) bool { return !model[key] || key < from || key >= to })
				if back {
					slices.Reverse(want)
				}
				if got := firstKeys(t, s, from, to, back, limit); !slices.Equal(got, want[:min(limit, len(want))]) {
					t.Fatalf("seed %d, step %d: from %s to %s, back %v: got %q, want the first %d of %q",
						seed, step, from, to, back, got, limit, want)
				}
			}
			if g := &s.engine.gaps; g.ranges.Bytes() > g.bytesMax || len(g.scans) > 0 {
				t.Fatalf("seed %d, step %d: the gaps have %d bytes and %d scans", seed, step, g.ranges.Bytes(), len(g.scans))
			}
		}
		must(t, s.Close())
	}
}

func TestScansSeekOverTombstones(t *testing.T) {
	// The keys from low to high are deleted before the rounds start.
	const low, high = 10_000, 20_000
	const rounds, stepsPerRound = 200, 128
	type round struct {
		puts     []int
		from, to string
		back     bool
	}
	for name, next := range map[string]func(i int) round{
		"queue":           func(i int) round { return round{[]int{high + i}, "k", "l", false} },
		"stack":           func(i int) round { return round{[]int{low - i}, "k", "l", true} },
		"empty":           func(i int) round { return round{nil, "k", "l", i%2 == 0} },
		"urgent entries":  func(i int) round { return round{[]int{low - i, high + i}, "k", "l", false} },
		"three parts":     func(i int) round { return round{[]int{low - i, (low+high)/2 + i, high + i}, "k", "l", false} },
		"from the middle": func(i int) round { return round{[]int{high + i}, gapKey(low + 37*i), "l", false} },
		"up to the range": func(i int) round { return round{[]int{i}, "k", gapKey(low), false} },
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t, Config{FS: Memory(), DisableCompactions: true})
			must(t, write(t, s, false, opsOn(rows.Delete, low, (low+high)/2)...))
			must(t, s.engine.db.Flush())
			must(t, write(t, s, false, opsOn(rows.Delete, (low+high)/2, high)...))
			firstKeys(t, s, next(0).from, next(0).to, next(0).back, 1)
			before := s.engine.gaps.steps.Load()
			for i := range rounds {
				r := next(i)
				var puts, deletions []rows.Op
				for _, n := range r.puts {
					puts = append(puts, opsOn(rows.Put, n, n+1)...)
					deletions = append(deletions, opsOn(rows.Delete, n, n+1)...)
				}
				must(t, write(t, s, false, puts...))
				if got := firstKeys(t, s, r.from, r.to, r.back, 32); len(got) != len(puts) {
					t.Fatalf("round %d found %q", i, got)
				}
				must(t, write(t, s, false, deletions...))
			}
			if steps := (s.engine.gaps.steps.Load() - before) / rounds; steps > stepsPerRound {
				t.Errorf("each scan took %d steps", steps)
			}
		})
	}
}

// storeWithGap returns a store without rows that has one gap, over all keys.
func storeWithGap(t *testing.T) *Store {
	t.Helper()
	s := open(t, Config{FS: Memory(), DisableCompactions: true})
	must(t, write(t, s, false, opsOn(rows.Delete, 0, 100)...))
	readRows(t, s)
	if g := &s.engine.gaps; g.ranges.Empty() || g.steps.Load() < 100 {
		t.Fatal("the scan left no gap, or has not counted its steps")
	}
	return s
}

func TestRefilledGapLeavesFewParts(t *testing.T) {
	s := storeWithGap(t)
	for i := range 100 {
		must(t, write(t, s, false, opsOn(rows.Put, 50*i, 50*i+50)...))
	}
	parts, g := 0, &s.engine.gaps.ranges
	for r := g.After(""); r != nil; r = g.After(r.To) {
		parts++
	}
	if got := len(readRows(t, s)); got != 5000 || parts > gapParts*gapCuts {
		t.Errorf("the store has %d rows between %d gaps", got, parts)
	}
}

func TestCutGapKeepsItsWidestParts(t *testing.T) {
	const second = 5000
	s := storeWithGap(t)
	must(t, write(t, s, false, append(opsOn(rows.Put, 100, 200), opsOn(rows.Put, second, second+100)...)...))
	for _, i := range []int{0, second - 1, 2 * second} {
		if s.engine.gaps.ranges.First(gapKey(i), gapKey(i+1), false) == nil {
			t.Errorf("no gap has the key %d", i)
		}
	}
}

// waysToAdd make rows visible.
var waysToAdd = map[string]func(t *testing.T, s *Store, puts ...rows.Op){
	"commit": func(t *testing.T, s *Store, puts ...rows.Op) { must(t, write(t, s, false, puts...)) },
	"commits in reverse": func(t *testing.T, s *Store, puts ...rows.Op) {
		for _, op := range slices.Backward(puts) {
			must(t, write(t, s, false, op))
		}
	},
	"table": func(t *testing.T, s *Store, puts ...rows.Op) {
		b := s.NewBulk()
		addTo(t, b, puts...)
		b.Submit()
		must(t, write(t, s, false))
	},
	"commit after an eviction": func(t *testing.T, s *Store, puts ...rows.Op) {
		g := &s.engine.gaps
		bytesMax := g.bytesMax
		g.bytesMax = 0
		g.evict()
		g.bytesMax = bytesMax
		must(t, write(t, s, false, puts...))
	},
}

func TestGapOmitsRowsThatItsScanMissed(t *testing.T) {
	for name, add := range waysToAdd {
		s := open(t, Config{FS: Memory(), DisableCompactions: true})
		must(t, write(t, s, false, append(opsOn(rows.Delete, 1, 100), put(gapKey(0), ""))...))
		must(t, s.Scan([]byte("k"), []byte("l"), func(_, _ []byte) error {
			add(t, s, put(gapKey(30), ""), put(gapKey(60), ""))
			return nil
		}))
		if got := readRows(t, s); len(got) != 3 {
			t.Errorf("%s during a scan: the rows are %q", name, got)
		}
	}
}

func TestIteratorSeesNoRowInItsGaps(t *testing.T) {
	for name, add := range waysToAdd {
		s := storeWithGap(t)
		added := false
		it, scan, err := s.engine.gaps.newIter([]byte("k"), []byte("l"), func() (*pebble.Iterator, error) {
			if !added {
				added = true
				add(t, s, put(gapKey(50), ""))
			}
			return s.engine.db.NewIter(nil)
		})
		must(t, err)
		if gap := scan.known.First(gapKey(50), gapKey(50)+"\x00", false); gap != nil {
			t.Errorf("%s: the scan would skip a row in the gap %+v", name, gap)
		}
		scan.end()
		must(t, it.Close())
		if n := len(s.engine.gaps.scans); n > 0 {
			t.Errorf("%s: %d scans are left", name, n)
		}
		must(t, s.Close()) // it fails if an iterator is open
	}
}

func TestGapTakesKeysThatStartOthers(t *testing.T) {
	s := storeWithGap(t)
	must(t, write(t, s, false, put("k1", ""), put("k1", ""), put("k1\x00", ""), put("k11", "")))
	if got := readRows(t, s); len(got) != 3 {
		t.Errorf("the rows are %q", got)
	}
}

func TestScansWithoutGapsSeeNewRows(t *testing.T) {
	logs := []byte{prefixLogs}
	for name, span := range map[string][2][]byte{"logs": {logs, rows.PrefixEnd(logs)}, "no limit": {[]byte("k"), nil}} {
		s := open(t, Config{FS: Memory(), DisableCompactions: true})
		for _, kind := range []rows.OpKind{rows.Delete, rows.Put} {
			ops := opsOn(kind, 0, 100)
			for i := range ops {
				ops[i].Key = slices.Concat(span[0], ops[i].Key)
			}
			must(t, write(t, s, false, ops...))
			count := 0
			must(t, s.Scan(span[0], span[1], func(_, _ []byte) error {
				count++
				return nil
			}))
			if kind == rows.Put && count != len(ops) {
				t.Errorf("%s: the scan found %d rows", name, count)
			}
		}
	}
}

func TestScanThatMeetsDamageLeavesNoGapBehindIt(t *testing.T) {
	fs := Memory()
	s := openAt(t, fs, repairFormat)
	path := ingestRows(t, s, 1)
	for i := range 400 {
		must(t, write(t, s, false, rows.Op{Kind: rows.Delete, Key: []byte(tableKey(i))}))
	}
	change(t, fs, path, garble(300_000, 600_000))
	if got := readAround(t, s, 1, false); got < tableRows-620 {
		t.Errorf("the scans found %d rows behind the damage", got)
	}
}

func TestScanWithoutAnIteratorEnds(t *testing.T) {
	var g gaps
	_, _, err := g.newIter([]byte("k"), []byte("l"), func() (*pebble.Iterator, error) { return nil, ErrClosed })
	if !errors.Is(err, ErrClosed) || len(g.scans) > 0 {
		t.Errorf("the error is %v, and %d scans are left", err, len(g.scans))
	}
}

func TestGapOmitsTheRunningCommit(t *testing.T) {
	s := storeWithGap(t)
	g := &s.engine.gaps
	g.beginCommit([]*rows.Write{{Ops: opsOn(rows.Put, 50, 51)}})
	readRows(t, s)
	if gap := g.ranges.First(gapKey(50), gapKey(50)+"\x00", false); gap != nil {
		t.Errorf("the gap %+v has a row that is about to become visible", gap)
	}
	g.endCommit()
}

func TestSnapshotSeesRowsInLaterGaps(t *testing.T) {
	s := open(t, Config{FS: Memory(), DisableCompactions: true})
	must(t, write(t, s, false, opsOn(rows.Put, 0, 100)...))
	view := s.Snapshot()
	defer view.Close()
	must(t, write(t, s, false, opsOn(rows.Delete, 0, 100)...))
	now := len(readRows(t, s))
	then := len(readRows(t, view))
	if now != 0 || then != 100 {
		t.Errorf("the store has %d rows, and the snapshot %d", now, then)
	}
}

func TestConcurrentScansSeeWholeCommits(t *testing.T) {
	// Each commit moves the only row to a deleted key.
	const commits = 3000
	at := func(i int) int { return i * 37 % 200 }
	s := open(t, Config{FS: Memory(), DisableCompactions: true})
	must(t, write(t, s, false, append(opsOn(rows.Delete, 0, 200), put(gapKey(0), ""))...))
	done := make(chan error, 1)
	var move func(i int)
	move = func(i int) {
		ops := append(opsOn(rows.Delete, at(i), at(i)+1), put(gapKey(at(i+1)), ""))
		s.Submit(&rows.Write{Ops: ops, Done: func(err error) {
			if err != nil || i == commits {
				done <- err
			} else {
				move(i + 1)
			}
		}})
	}
	move(0)
	for back := false; len(done) == 0; back = !back {
		if got := firstKeys(t, s, "k", "l", back, 2); len(got) != 1 {
			t.Fatalf("a scan found %q", got)
		}
	}
	must(t, <-done)
}
