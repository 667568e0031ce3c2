package storage

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// fileBytes returns the number and the size of the store's files with a suffix.
func fileBytes(t *testing.T, s *Store, suffix string) (count int, total int64) {
	t.Helper()
	fs, dir := s.engine.cfg.FS, s.engine.cfg.Dir
	names, err := fs.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if info, err := fs.Stat(fs.PathJoin(dir, name)); err == nil && strings.HasSuffix(name, suffix) {
			count++
			total += info.Size()
		}
	}
	return count, total
}

// smallRows is the number of rows that fill writes, 12 MB in all.
const smallRows = 24_000

func smallKey(i int) string { return fmt.Sprintf("k%05d", i) }

func fill(t *testing.T, s *Store) {
	t.Helper()
	value := strings.Repeat("v", 500)
	for first := range 100 {
		var ops []rows.Op
		for i := first; i < smallRows; i += 100 {
			ops = append(ops, put(smallKey(i), value))
		}
		if err := write(t, s, true, ops...); err != nil {
			t.Fatal(err)
		}
		synctest.Wait() // for flushes, so that the files are the same in each run
	}
}

func TestDeletedRowsReturnTheirSpace(t *testing.T) {
	testkit.Slow(t)
	const left = 1000
	var points []rows.Op
	for i := left; i < smallRows; i++ {
		points = append(points, rows.Op{Kind: rows.Delete, Key: []byte(smallKey(i))})
	}
	span := []rows.Op{{Kind: rows.DeleteRange, Key: []byte(smallKey(left)), Value: []byte("l")}}
	for _, test := range []struct {
		name                       string
		deletions                  []rows.Op
		settled, restart, snapshot bool
	}{
		{name: "rows", deletions: points, settled: true},
		{name: "range", deletions: span, settled: true},
		{name: "new rows", deletions: points},
		{name: "restart", deletions: points, settled: true, restart: true},
		{name: "snapshot", deletions: points, settled: true, snapshot: true},
	} {
		if testing.Short() && !test.snapshot {
			continue // one case is enough for the race detector
		}
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg := Config{FS: Memory(), MemTableBytes: 8 << 20}
				s := open(t, cfg)
				fill(t, s)
				if test.settled {
					pass(t, time.Minute)
				}
				view := s.Snapshot()
				if err := write(t, s, true, test.deletions...); err != nil {
					t.Fatal(err)
				}
				if test.snapshot {
					pass(t, time.Minute)
				}
				if err := view.Close(); err != nil {
					t.Fatal(err)
				}
				if test.restart {
					_ = s.Kill() // it reports the kill
					s = open(t, cfg)
				}
				pass(t, time.Minute)
				if _, size := fileBytes(t, s, ".sst"); size > 1<<20 {
					t.Errorf("the tables have %d bytes, for 0.5 MB of rows", size)
				}
				if got := len(readRows(t, s)); got != left {
					t.Errorf("%d rows are left, want %d", got, left)
				}
			})
		})
	}
}

func TestLightLoadCausesNoRewrites(t *testing.T) {
	testkit.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		s := open(t, Config{FS: Memory(), MemTableBytes: 8 << 20})
		fill(t, s)
		pass(t, time.Minute)
		before := s.Metrics()
		for i := range 100 {
			if err := write(t, s, true, put(smallKey(i), "new"), rows.Op{Kind: rows.Delete, Key: []byte(smallKey(100 + i))}); err != nil {
				t.Fatal(err)
			}
			pass(t, 10*time.Second)
		}
		if after := s.Metrics(); after.Flushes != before.Flushes || after.Compactions != before.Compactions {
			t.Errorf("%d flushes and %d compactions, want none", after.Flushes-before.Flushes, after.Compactions-before.Compactions)
		}
	})
}

func TestLogsAreReusedAndReleased(t *testing.T) {
	testkit.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		s := open(t, Config{FS: Memory(), MemTableBytes: 12 << 20})
		for range 4 {
			fill(t, s)
			pass(t, time.Second)
			if count, _ := fileBytes(t, s, ".log"); count > 2 {
				t.Fatalf("the store has %d logs, want the current one and the spare", count)
			}
		}
		if spare, reused := s.engine.logs.sizes(); min(spare, reused) <= 2*toleranceMin {
			t.Fatalf("a busy store has a spare of %d bytes, and has reused a log of %d", spare, reused)
		}
		pass(t, time.Minute)
		_, all := fileBytes(t, s, "")
		if _, logs := fileBytes(t, s, ".log"); logs > toleranceMin || all > 15<<20 {
			t.Errorf("an idle store with 12 MB of rows has %d bytes, %d of them in logs", all, logs)
		}
		if got := int64(s.Metrics().DiskBytes); got < all-1<<20 || got > all+1<<20 {
			t.Errorf("the metric is %d bytes, and the files have %d", got, all)
		}
	})
}

func TestSections(t *testing.T) {
	table := func(from, to string, size, deleted uint64) (info pebble.SSTableInfo) {
		info.Smallest.UserKey, info.Largest.UserKey, info.Size = []byte(from), []byte(to), size
		info.TableStats.PointDeletionsBytesEstimate = deleted
		return info
	}
	levels := [][]pebble.SSTableInfo{
		{table("a", "z", 30, 0)},
		{table("f", "g", 2, 50)},
		{table("b", "c", 100, 0), table("d", "e", 100, 0), table("f", "h", 200, 0), table("i", "k", 100, 0)},
	}
	all := sections(levels, 200)
	most, total := mostGarbage(all)
	if len(all) != 3 || string(most.from) != "f" || string(most.to) != "i" || total != 50+2+10 {
		t.Errorf("%+v has the most of %d bytes of garbage in %+v", most, total, all)
	}
}

func TestUpperTablesWithinTheirShareAreNoExcess(t *testing.T) {
	for upper, want := range map[uint64]uint64{0: 7, 100: 7, 130: 37} {
		if got := (section{bottom: 400, upper: upper, deleted: 7}).excess(); got != want {
			t.Errorf("with %d bytes in upper tables, the excess is %d, want %d", upper, got, want)
		}
	}
}
