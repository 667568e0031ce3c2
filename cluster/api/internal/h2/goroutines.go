package h2

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// idleMax limits the goroutines that wait for another request. Each keeps its stack of about 16 KiB.
const idleMax = 256

// startingMax limits the requests that wait for a processor. No other limit knows of them before their handlers run.
const startingMax = 256

// goroutines runs requests on the goroutines of earlier ones. A new goroutine needs a new stack, which is not in the
// processor's cache, and costs a twentieth of a small call.
type goroutines struct {
	// starting counts the functions that have not begun.
	starting atomic.Int32

	mu sync.Mutex
	// idle has the channel of each waiting goroutine, the most recent last. None waits unless keep is set.
	idle []chan func()
	keep bool
}

// run calls f on another goroutine. While too many wait for a processor, the caller yields its own, and so reads no requests.
func (g *goroutines) run(f func()) {
	for g.starting.Load() >= startingMax {
		runtime.Gosched()
	}
	g.starting.Add(1)
	g.mu.Lock()
	defer g.mu.Unlock()
	if last := len(g.idle) - 1; last >= 0 {
		g.idle[last] <- f
		g.idle = g.idle[:last]
		return
	}
	sched.Go(func() {
		for next := make(chan func(), 1); f != nil; f = g.await(next) {
			g.starting.Add(-1)
			f()
		}
	})
}

// await returns the next function for the calling goroutine; nil: it ends.
func (g *goroutines) await(next chan func()) func() {
	g.mu.Lock()
	if !g.keep || len(g.idle) == idleMax {
		g.mu.Unlock()
		return nil
	}
	g.idle = append(g.idle, next)
	g.mu.Unlock()
	return <-next
}

// setKeep sets whether goroutines wait for further requests. Turning it off ends those that do.
func (g *goroutines) setKeep(keep bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.keep = keep
	if !keep {
		for _, next := range g.idle {
			close(next)
		}
		g.idle = nil
	}
}
