package driver

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"
)

// Crew is a group of clients that run the same phase of a scenario, each on its own goroutine.
type Crew struct {
	d       *Driver
	ctx     context.Context //nolint:containedctx // the context of its clients' calls
	dismiss context.CancelFunc

	mu sync.Mutex
	// running counts the clients that have not returned, and idle those of them that wait for a
	// long sleep, an event or the change of a live query.
	running, idle int
	changed       time.Time
}

func (d *Driver) newCrew() *Crew {
	c := &Crew{d: d}
	c.ctx, c.dismiss = context.WithCancel(d.life)
	return c
}

// start runs f with a new client, which has the turn.
func (c *Crew) start(f func(*client)) {
	index := int(c.d.clients.Add(1)) - 1
	own := &client{
		d: c.d, directory: c.d.cfg.Directory(index), index: index, rand: rand.New(rand.NewPCG(c.d.cfg.Seed, uint64(index))), crew: c,
	}
	c.change(1, 0)
	go func() {
		defer c.change(-1, 0)
		c.d.turn.take()
		defer c.d.turn.release()
		f(own)
	}()
}

func (c *Crew) change(running, idle int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running, c.idle = c.running+running, c.idle+idle
	c.changed = time.Now()
}

// Done reports whether all clients have returned.
func (c *Crew) Done() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.running == 0
}

// Idle reports whether all clients that have not returned wait for the cluster or its clock, and
// have done so for longer than shortSleep.
func (c *Crew) Idle() bool {
	_, waking := c.d.cfg.Clock.split()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.running == 0 || (c.running == c.idle && !waking && time.Since(c.changed) > shortSleep)
}

// Dismiss ends the goroutine of each client in its current or next wait.
func (c *Crew) Dismiss() { c.dismiss() }
