// Package runner gives a node's loop a goroutine and a clock. The engine has neither of its own. [Workers] run
// slow handlers outside the loop.
//
// At most one goroutine owns the loop at a time. Handlers run on that goroutine, so a handler that blocks
// would stop every actor of the node. If the same handler still runs at the next tick, a new goroutine takes
// the loop over, and the old goroutine ends when the handler returns. Blocking handlers rarely come alone, so the
// runner then checks more often for a while.
//
// Each tick first checks for a blocking handler, then ticks the engine, and then makes the loop
// put the engine's work before further handlers. Missed ticks are not made up for, so the
// engine of an overloaded or paused node counts less time than has passed.
package runner

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors/loop"
)

// Config describes the loop to run. Only TicksTogether, Awake and Paused are optional.
type Config struct {
	Loop *loop.Loop
	// Tick is called once per Interval, always on the same goroutine.
	Tick     func()
	Interval time.Duration
	// TicksTogether returns how many ticks an idle node may get at once, which saves wake-ups. A
	// value on Awake returns to single ticks.
	TicksTogether func() int
	Awake         <-chan struct{}
	// Blocked receives the name of a handler that has lost the loop at a tick.
	Blocked func(handler string)
	// Paused returns a channel while the loop and the ticks are to stand still, and otherwise nil.
	// The pause ends when the channel is closed.
	Paused func() <-chan struct{}
}

// A Runner runs one loop.
type Runner struct {
	cfg Config
	// watching is set while watch runs.
	watching atomic.Bool

	stop    chan struct{}
	ticking sync.WaitGroup
	// ended is closed by the goroutine that runs the loop to its end.
	ended chan struct{}
}

// Start starts the loop and the ticks.
func Start(cfg Config) *Runner {
	if cfg.Paused == nil {
		cfg.Paused = func() <-chan struct{} { return nil }
	}
	r := &Runner{cfg: cfg, stop: make(chan struct{}), ended: make(chan struct{})}
	p := &pacer{began: time.Now()}
	cfg.Loop.Pace(func(wakeups int) {
		if paused := cfg.Paused(); paused != nil {
			<-paused
		}
		p.between(wakeups)
	})
	r.run()
	r.ticking.Go(r.ticks)
	return r
}

// run runs the loop on a new goroutine.
func (r *Runner) run() {
	go func() {
		if r.cfg.Loop.Run() {
			close(r.ended)
		} // else another goroutine has taken the loop over
	}()
}

func (r *Runner) ticks() {
	timer := time.NewTimer(r.cfg.Interval)
	defer timer.Stop()
	var seen uint64 // the visit of user code at the last tick
	for together := 1; ; {
		select {
		case <-r.stop:
			return
		case <-r.cfg.Awake:
			if together > 1 {
				together = 1
				timer.Reset(r.cfg.Interval)
			}
			continue
		case <-timer.C:
		}
		if r.cfg.Paused() != nil {
			timer.Reset(r.cfg.Interval)
			continue
		}
		visit := r.cfg.Loop.Visit()
		if visit != 0 && visit == seen && r.cfg.Loop.HandOff(visit) {
			r.cfg.Blocked(r.cfg.Loop.Blocked())
			r.run()
			if r.watching.CompareAndSwap(false, true) {
				r.ticking.Go(r.watch)
			}
		}
		seen = visit
		for range together {
			r.cfg.Tick()
		}
		r.cfg.Loop.Urge()
		if r.cfg.TicksTogether != nil {
			together = r.cfg.TicksTogether()
		}
		timer.Reset(r.cfg.Interval * time.Duration(together))
	}
}

const (
	// watchEvery is how often watch checks the loop. Dozens of blocking handlers then delay
	// it for less than an election takes.
	watchEvery = 5 * time.Millisecond
	// watchFor is the number of checks without a blocking handler after which watch ends: one
	// second.
	watchFor = 200
)

// watch takes the loop over from handlers that block it for longer than watchEvery.
func (r *Runner) watch() {
	defer r.watching.Store(false)
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	var seen uint64
	for checks := 0; checks < watchFor; checks++ {
		select {
		case <-r.stop:
			return
		case <-ticker.C:
		}
		visit := r.cfg.Loop.Visit()
		if visit != 0 && visit == seen && r.cfg.Loop.HandOff(visit) {
			r.cfg.Loop.Blocked()
			r.run()
			checks = 0
		}
		seen = visit
	}
}

// Close stops the ticks and, after its current pass, the loop. It waits at most timeout for a
// handler that blocks the loop. Call it once.
func (r *Runner) Close(timeout time.Duration) {
	close(r.stop)
	r.ticking.Wait()
	r.cfg.Loop.Close()
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-r.ended:
	case <-timer.C:
	}
}
