package storage

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// lsm is a database that allows some compactions and has some to run.
type lsm struct {
	allowed, waiting, begun atomic.Int32
	running                 []pebble.CompactionGrantHandle
}

func (l *lsm) GetAllowedWithoutPermission() int { return int(l.allowed.Load()) }

func (l *lsm) GetWaitingCompaction() (bool, pebble.WaitingCompaction) {
	return l.waiting.Load() > 0, pebble.WaitingCompaction{}
}

func (l *lsm) Schedule(place pebble.CompactionGrantHandle) bool {
	l.running = append(l.running, place)
	l.waiting.Add(-1)
	l.begun.Add(1)
	return true
}

func TestCompactionLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := &lsm{}
		db.allowed.Store(1)
		c := newCompactions()
		c.Register(1, db)
		free, first := c.TrySchedule()
		if !free {
			t.Fatal("the first compaction was refused")
		}
		if free, _ := c.TrySchedule(); free {
			t.Fatal("a second one was allowed")
		}
		db.waiting.Store(3)
		time.Sleep(time.Minute)
		if got := db.begun.Load(); got != 0 {
			t.Fatalf("%d compactions started, although one is running and one is allowed", got)
		}

		// Two more are allowed, without a notification.
		db.allowed.Store(2)
		time.Sleep(checkInterval)
		synctest.Wait()
		if got := db.begun.Load(); got != 1 {
			t.Errorf("%d compactions started after the limit rose by one, want 1", got)
		}
		db.allowed.Store(3)
		c.UpdateGetAllowedWithoutPermission()
		synctest.Wait()
		if got := db.begun.Load(); got != 2 {
			t.Errorf("%d compactions started after a notification, want 2", got)
		}
		first.Done()
		if got := db.begun.Load(); got != 3 {
			t.Errorf("%d compactions started after one was done, want 3", got)
		}

		// All are done: there are no checks until a compaction is refused.
		for _, place := range db.running {
			place.Done()
		}
		time.Sleep(time.Second)
		if c.look.Stop() {
			t.Error("the limit is checked while no compaction waits")
		}
		db.allowed.Store(0)
		if free, _ := c.TrySchedule(); free {
			t.Error("a compaction was allowed beyond the limit")
		}
		c.Unregister()
		time.Sleep(time.Second)
		if c.look.Stop() {
			t.Error("the limit is checked after the end")
		}
	})
}

// Each flush adds a table to the first level. Pebble stops writes while that level has too many, until a compaction ends.
func TestWritesContinueWithoutCompactions(t *testing.T) {
	const flushes = 40
	s := open(t, Config{FS: NewDisk().FS(), DisableCompactions: true})
	for range flushes {
		must(t, write(t, s, true, put("key", "value")))
		must(t, s.engine.db.Flush())
	}
	if got := s.engine.db.Metrics().Levels[0].Sublevels; got < flushes {
		t.Errorf("the first level has %d overlapping tables after %d flushes", got, flushes)
	}
}
