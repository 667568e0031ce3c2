// Package runner gives each loop of a node a goroutine, and the node a clock. The engine has neither of its own. [Workers] run
// slow handlers outside the loops.
//
// At most one goroutine owns a loop at a time. Handlers run on that goroutine, so a handler that blocks
// would stop every actor of the loop. If the same handler still runs at the next tick, a new goroutine takes
// the loop over, and the old goroutine ends when the handler returns. Blocking handlers rarely come alone, so the
// runner then checks more often for a while.
//
// Each tick first checks for blocking handlers, then ticks the engine, and then makes the loops
// put the engine's work before further handlers. Missed ticks are not made up for, so the
// engine of an overloaded or paused node counts less time than has passed.
package runner

import (
	"context"
	"runtime/pprof"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors/loop"
)

// Config describes the loops to run. Only TicksTogether, Awake and Paused are optional.
type Config struct {
	Loops []*loop.Loop
	// Tick is called once per Interval, always on the same goroutine.
	Tick     func()
	Interval time.Duration
	// TicksTogether returns how many ticks an idle node may get at once, which saves wake-ups. A
	// value on Awake returns to single ticks.
	TicksTogether func() int
	Awake         <-chan struct{}
	// Blocked receives the name of a handler that has lost the loop at a tick.
	Blocked func(handler string)
	// Paused returns a channel while the loops and the ticks are to stand still, and otherwise nil.
	// The pause ends when the channel is closed.
	Paused func() <-chan struct{}
}

// A Runner runs the loops of one node.
type Runner struct {
	cfg   Config
	loops []*running

	stop    chan struct{}
	ticking sync.WaitGroup
}

// running is a loop with its goroutine.
type running struct {
	*loop.Loop
	// name is the loop's number, for profiles.
	name string
	// seen is the visit of user code at the last tick. watching is set while watch runs.
	seen     uint64
	watching atomic.Bool
	// busy is the total duration of its passes.
	busy atomic.Int64
	// ended is closed by the goroutine that runs the loop to its end.
	ended chan struct{}
}

// Start starts the loops and the ticks.
func Start(cfg Config) *Runner {
	if cfg.Paused == nil {
		cfg.Paused = func() <-chan struct{} { return nil }
	}
	r := &Runner{cfg: cfg, stop: make(chan struct{})}
	for i, l := range cfg.Loops {
		own := &running{Loop: l, name: strconv.Itoa(i), ended: make(chan struct{})}
		p := &pacer{began: time.Now()}
		var began time.Time
		l.AtPassStart(func() { began = time.Now() })
		l.AtPassEnd(func() { own.busy.Add(int64(time.Since(began))) })
		l.Pace(func(wakeups int) {
			if paused := cfg.Paused(); paused != nil {
				<-paused
			}
			p.between(wakeups)
		})
		r.loops = append(r.loops, own)
	}
	for _, l := range r.loops {
		l.run()
	}
	r.ticking.Go(r.ticks)
	return r
}

// Busy returns how long each loop has run passes. Any goroutine may call it.
func (r *Runner) Busy() []time.Duration {
	busy := make([]time.Duration, len(r.loops))
	for i, l := range r.loops {
		busy[i] = time.Duration(l.busy.Load())
	}
	return busy
}

// run runs the loop on a new goroutine.
func (l *running) run() {
	go pprof.Do(context.Background(), pprof.Labels("loop", l.name), func(context.Context) {
		if l.Run() {
			close(l.ended)
		} // else another goroutine has taken the loop over
	})
}

// takeOver continues the loop on a new goroutine if it is still in the visit of user code that was seen before. It then
// returns the name of the handler.
func (l *running) takeOver(seen *uint64) (handler string, blocked bool) {
	visit := l.Visit()
	before := *seen
	*seen = visit
	if visit == 0 || visit != before || !l.HandOff(visit) {
		return "", false
	}
	handler = l.Blocked()
	l.run()
	return handler, true
}

func (r *Runner) ticks() {
	timer := time.NewTimer(r.cfg.Interval)
	defer timer.Stop()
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
		for _, l := range r.loops {
			if handler, blocked := l.takeOver(&l.seen); blocked {
				r.cfg.Blocked(handler)
				if l.watching.CompareAndSwap(false, true) {
					r.ticking.Go(func() { r.watch(l) })
				}
			}
		}
		for range together {
			r.cfg.Tick()
		}
		for _, l := range r.loops {
			l.Urge()
		}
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
func (r *Runner) watch(l *running) {
	defer l.watching.Store(false)
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	var seen uint64
	for checks := 0; checks < watchFor; checks++ {
		select {
		case <-r.stop:
			return
		case <-ticker.C:
		}
		if _, blocked := l.takeOver(&seen); blocked {
			checks = 0
		}
	}
}

// Close stops the ticks and, after their current passes, the loops. It waits at most timeout for
// handlers that block loops. Call it once.
func (r *Runner) Close(timeout time.Duration) {
	close(r.stop)
	r.ticking.Wait()
	for _, l := range r.loops {
		l.Close()
	}
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	for _, l := range r.loops {
		select {
		case <-l.ended:
		case <-timer.C:
			return
		}
	}
}
