package driver

import (
	"context"
	"sync"
	"time"
)

// Clock is the time of a cluster whose clocks jump ahead together. Its zero value shows the
// machine's time. It is safe for concurrent use.
type Clock struct {
	mu    sync.Mutex
	ahead time.Duration
	// sleepers are the timers of Sleep, with the times at which they end.
	sleepers map[*time.Timer]time.Time
}

// Ahead returns the sum of all jumps.
func (c *Clock) Ahead() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ahead
}

// Now returns the cluster's time.
func (c *Clock) Now() time.Time { return time.Now().Add(c.Ahead()) }

// Advance records a jump, which shortens all sleeps.
func (c *Clock) Advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ahead += d
	for timer, end := range c.sleepers {
		timer.Reset(time.Until(end) - c.ahead)
	}
}

// Sleep waits until the cluster's time has advanced by d. It returns the context's error.
func (c *Clock) Sleep(ctx context.Context, d time.Duration) error {
	c.mu.Lock()
	timer := time.NewTimer(d)
	if c.sleepers == nil {
		c.sleepers = map[*time.Timer]time.Time{}
	}
	c.sleepers[timer] = time.Now().Add(c.ahead).Add(d)
	c.mu.Unlock()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	timer.Stop()
	delete(c.sleepers, timer)
	return ctx.Err()
}

// shortSleep is the longest sleep that is not worth a jump, which takes about as long.
const shortSleep = time.Second

// Sleepers returns the times at which the long sleeps end.
func (c *Clock) Sleepers() []time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	var ends []time.Time
	for _, end := range c.sleepers {
		if time.Until(end)-c.ahead > shortSleep {
			ends = append(ends, end)
		}
	}
	return ends
}
