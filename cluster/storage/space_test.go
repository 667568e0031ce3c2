package storage

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const smallDiskBytes = 16 << 20

// smallDisk is a file system in memory on which writes fail when it is full.
type smallDisk struct {
	FS
	mem FS
	// others is the space that other programs use.
	others atomic.Int64
}

func newSmallDisk() *smallDisk {
	d := &smallDisk{mem: Memory()}
	d.FS = errorfs.Wrap(d.mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWrite && d.free() == 0 {
			return syscall.ENOSPC
		}
		return nil
	}))
	return d
}

func (d *smallDisk) free() int64 {
	free := smallDiskBytes - d.others.Load()
	names, _ := d.mem.List("store")
	for _, name := range names {
		if info, err := d.mem.Stat("store/" + name); err == nil {
			free -= info.Size()
		}
	}
	return max(0, free)
}

func (d *smallDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: uint64(d.free()), TotalBytes: smallDiskBytes}, nil
}

// pass lets virtual time pass.
func pass(t *testing.T, d time.Duration) {
	if err := sched.Sleep(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
}

func TestDeletionsMakeRoomOnFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := newSmallDisk()
		s := open(t, Config{FS: disk, MemTableBytes: 512 << 10})
		key := func(i int) string { return fmt.Sprintf("k%02d-%d", i*37%100, i) }
		written, warned := 0, false
		for ; !s.Space().Full; written++ {
			warned = s.Space().Low
			if err := write(t, s, true, put(key(written), strings.Repeat("v", 50_000))); err != nil {
				t.Fatalf("the disk filled up before the store was full: %v", err)
			}
			pass(t, measureMax)
		}
		if !warned || written < 100 {
			t.Errorf("full after %d writes, warned before: %v; want a warning, and a third of the disk used", written, warned)
		}
		disk.others.Add(1 << 20) // more than a compaction without deletions returns
		pass(t, time.Minute)
		if !s.Space().Full {
			t.Fatalf("not full: %+v", s.Space())
		}
		for i := range written / 2 {
			if err := write(t, s, true, rows.Op{Kind: rows.Delete, Key: []byte(key(i))}); err != nil {
				t.Fatal(err)
			}
		}
		pass(t, time.Minute)
		if s.Space().Low || s.Err() != nil {
			t.Errorf("after the deletions: %+v, %v", s.Space(), s.Err())
		}
		if got := len(readRows(t, s)); got != written-written/2 {
			t.Errorf("%d rows are left, want %d", got, written-written/2)
		}
	})
}

func TestCompactionWaitsForSpace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := newSmallDisk()
		s := open(t, Config{FS: disk, MemTableBytes: 1 << 20})
		compact := func() error { return s.engine.db.Compact(t.Context(), []byte("k"), []byte("l"), false) }
		for i := range 30 {
			if err := write(t, s, true, put(fmt.Sprintf("k%02d", i), strings.Repeat("v", 40_000))); err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(compact(), write(t, s, true, put("k15", ""))); err != nil {
			t.Fatal(err)
		}
		pass(t, time.Minute)
		disk.others.Store(disk.free() - 800<<10)
		pass(t, time.Minute) // the store tries to compact 1.2 MB
		if err := write(t, s, true, put("k", "")); err != nil || !s.Space().Full {
			t.Fatalf("a write to the full store: %v, %+v", err, s.Space())
		}
		if s.engine.db.Metrics().Compact.CancelledCount == 0 {
			t.Error("no compaction was canceled")
		}
		disk.others.Store(0)
		if err := compact(); err != nil {
			t.Errorf("a compaction with space: %v", err)
		}
		pass(t, time.Minute)
		if _, err := disk.Stat("store/" + ballastFile); err != nil || s.Space().Low {
			t.Errorf("with space again: %+v, reserve file: %v", s.Space(), err)
		}
	})
}

func TestReserveOnLargeDisks(t *testing.T) {
	const gib = 1 << 30
	for _, test := range []struct {
		free, tables uint64
		low, full    bool
	}{
		{2 * gib, 0, false, false},
		{gib, 0, true, false},
		{gib / 10, 0, true, true},
		{60 * gib, 400 * gib, false, false},
		{50 * gib, 400 * gib, true, false},
		{gib, 400 * gib, true, true},
	} {
		got := usage{free: test.free, total: 500 * gib, tables: test.tables, memTable: DefaultMemTableBytes}.space(false, true)
		if got.Low != test.low || got.Full != test.full {
			t.Errorf("%+v: %+v", test, got)
		}
	}
}
