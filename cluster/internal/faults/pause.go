package faults

import "sync"

// pauseGate blocks a node's loop while the node is paused.
type pauseGate struct {
	mu sync.Mutex
	// paused is closed when the pause ends. It is nil while there is none.
	paused chan struct{}
	ended  bool
}

// set starts or ends a pause.
func (g *pauseGate) set(pause bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case pause && g.paused == nil && !g.ended:
		g.paused = make(chan struct{})
	case !pause && g.paused != nil:
		close(g.paused)
		g.paused = nil
	}
}

// end ends the pause and prevents further ones.
func (g *pauseGate) end() {
	g.set(false)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.ended = true
}

// closed returns the channel that ends the pause, or nil if there is none.
func (g *pauseGate) closed() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.paused
}
