package storage

import (
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// checkInterval is how often the limit is checked while a compaction waits.
const checkInterval = 100 * time.Millisecond

// spacePause is how long no compaction starts after one did not fit on the disk.
const spacePause = 10 * time.Second

// compactions runs as many compactions at a time as Pebble allows. It is Pebble's own
// scheduler without a check ten times a second whether more are allowed, which caused a
// fifth of an idle node's wake-ups. Here the check runs only while a compaction waits.
type compactions struct {
	*pebble.ConcurrencyLimitScheduler
	db    waitingDB
	look  *time.Timer
	ended atomic.Bool
	// floor is the free space that compactions must leave; see sparingFS.
	floor atomic.Uint64
}

// waitingDB records whether a compaction was waiting at the last check.
type waitingDB struct {
	pebble.DBForCompaction
	waits atomic.Bool
	// pausedUntil is when compactions may start again; nil: they were never paused.
	pausedUntil atomic.Pointer[time.Time]
}

func newCompactions() *compactions {
	// Despite its name, this is the scheduler without the periodic check.
	c := &compactions{ConcurrencyLimitScheduler: pebble.NewConcurrencyLimitSchedulerWithNoPeriodicGrantingForTest()}
	c.look = time.AfterFunc(time.Hour, c.grant)
	c.look.Stop()
	return c
}

// Register implements pebble.CompactionScheduler.
func (c *compactions) Register(goroutines int, db pebble.DBForCompaction) {
	c.db.DBForCompaction = db
	c.ConcurrencyLimitScheduler.Register(goroutines, &c.db)
}

// Unregister implements pebble.CompactionScheduler.
func (c *compactions) Unregister() {
	c.ended.Store(true)
	c.look.Stop()
	c.ConcurrencyLimitScheduler.Unregister()
}

// TrySchedule implements pebble.CompactionScheduler. A refused compaction waits.
func (c *compactions) TrySchedule() (bool, pebble.CompactionGrantHandle) {
	granted, handle := c.ConcurrencyLimitScheduler.TrySchedule()
	if !granted {
		c.db.waits.Store(true)
		c.look.Reset(checkInterval)
	}
	return granted, handle
}

// UpdateGetAllowedWithoutPermission implements pebble.CompactionScheduler: the limit may
// have changed.
func (c *compactions) UpdateGetAllowedWithoutPermission() {
	if c.db.waits.Load() {
		c.look.Reset(0)
	}
}

// grant starts waiting compactions if the limit allows it. A finished compaction passes
// its place to a waiting one, so it is enough to take a place and release it.
func (c *compactions) grant() {
	if c.ended.Load() {
		return
	}
	free, place := c.ConcurrencyLimitScheduler.TrySchedule()
	if free {
		place.Done()
	}
	if !free || c.db.waits.Load() {
		c.look.Reset(checkInterval)
	}
}

// pause delays further compactions.
func (c *compactions) pause() {
	until := time.Now().Add(spacePause)
	c.db.pausedUntil.Store(&until)
	c.look.Reset(spacePause)
}

// GetAllowedWithoutPermission implements pebble.DBForCompaction.
func (db *waitingDB) GetAllowedWithoutPermission() int {
	if until := db.pausedUntil.Load(); until != nil && time.Now().Before(*until) {
		return 0
	}
	return db.DBForCompaction.GetAllowedWithoutPermission()
}

// GetWaitingCompaction implements pebble.DBForCompaction.
func (db *waitingDB) GetWaitingCompaction() (bool, pebble.WaitingCompaction) {
	waits, which := db.DBForCompaction.GetWaitingCompaction()
	db.waits.Store(waits)
	return waits, which
}
