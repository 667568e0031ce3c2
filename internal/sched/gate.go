package sched

import (
	"sync"
	"time"
)

// Lease is how long a request keeps its place. Its partition may be unavailable, and must not
// block the requests to all others.
const Lease = 250 * time.Millisecond

// Gate limits how many requests are in flight, and starts them in the order of their arrival. A waiting request
// needs no goroutine. Gate is safe for concurrent use.
type Gate struct {
	mu      sync.Mutex
	free    int
	waiting []func(done func())
}

// NewGate returns a gate with room for n requests.
func NewGate(n int) *Gate { return &Gate{free: n} }

// Enter calls start once there is room, now or on another goroutine. The request keeps its place
// until it calls done, or for a Lease. done never blocks.
func (g *Gate) Enter(start func(done func())) {
	g.mu.Lock()
	if g.free == 0 {
		g.waiting = append(g.waiting, start)
		g.mu.Unlock()
		return
	}
	g.free--
	g.mu.Unlock()
	g.run(start)
}

func (g *Gate) run(start func(done func())) {
	leave := sync.OnceFunc(g.leave)
	lease := time.AfterFunc(Lease, leave)
	start(func() {
		lease.Stop()
		leave()
	})
}

// leave passes a place on to the next request.
func (g *Gate) leave() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.waiting) == 0 {
		g.free++
		g.waiting = nil
		return
	}
	go g.run(g.waiting[0])
	g.waiting[0] = nil
	g.waiting = g.waiting[1:]
}
