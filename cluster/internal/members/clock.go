package members

import (
	"sync"
	"time"
)

// A node has several clocks, and compares its time with the other members' clocks.
//
// Times are nanoseconds since 1970. Clocks set dates and timers, never who is master. A wrong clock would
// still fire timers early or late, so the engine takes the time of partitions from a [CheckedClock], which
// stays near the median of all members. This assumes that most clocks are right. A single node has nothing to
// compare its clock with.

// WallClock returns the machine's time.
func WallClock() int64 { return time.Now().UnixNano() }

// SteadyClock returns a monotonic clock that starts at the machine's time.
func SteadyClock() func() int64 {
	began := time.Now()
	return func() int64 { return began.UnixNano() + int64(time.Since(began)) }
}

// SkewedClock is a clock with an offset and a drift that can change. It is safe for concurrent use.
type SkewedClock struct {
	now func() int64

	mu     sync.Mutex
	offset int64
	ppm    int64
	since  int64
}

// NewSkewedClock returns a clock with an offset and a drift.
func NewSkewedClock(now func() int64, offset time.Duration, ppm int64) *SkewedClock {
	return &SkewedClock{now: now, offset: int64(offset), ppm: ppm, since: now()}
}

// Set replaces the offset and the drift.
func (c *SkewedClock) Set(offset time.Duration, ppm int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.since = c.now()
	c.offset, c.ppm = int64(offset), ppm
}

// Now returns the time.
func (c *SkewedClock) Now() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now()
	return now + c.offset + int64(float64(now-c.since)*float64(c.ppm)/1e6)
}
