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
	// sleepers are the calls of Sleep, by their timers.
	sleepers map[*time.Timer]*sleeper
}

// sleeper ends at end by the cluster's clock. Its timer fires at wake by the machine's.
type sleeper struct{ end, wake time.Time }

// Ahead returns the sum of all jumps.
func (c *Clock) Ahead() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ahead
}

// Now returns the cluster's time.
func (c *Clock) Now() time.Time { return time.Now().Add(c.Ahead()) }

// Advance records a jump, which shortens all sleeps. None ends because of it before delay has
// passed, which is the time that the nodes need to follow.
func (c *Clock) Advance(d, delay time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ahead += d
	for timer, s := range c.sleepers {
		if left := max(time.Until(s.end)-c.ahead, delay); left < time.Until(s.wake) {
			s.wake = time.Now().Add(left)
			timer.Reset(left)
		}
	}
}

// Sleep waits until the cluster's time has advanced by d. It returns the context's error.
func (c *Clock) Sleep(ctx context.Context, d time.Duration) error {
	c.mu.Lock()
	timer := time.NewTimer(d)
	if c.sleepers == nil {
		c.sleepers = map[*time.Timer]*sleeper{}
	}
	wake := time.Now().Add(d)
	c.sleepers[timer] = &sleeper{end: wake.Add(c.ahead), wake: wake}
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
	ends, _ := c.split()
	return ends
}

// split returns the ends of the long sleeps, and whether any other is about to end.
func (c *Clock) split() (long []time.Time, waking bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.sleepers {
		if time.Until(s.end)-c.ahead > shortSleep {
			long = append(long, s.end)
		} else {
			waking = true
		}
	}
	return long, waking
}
