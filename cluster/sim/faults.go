package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

// Faults selects the faults of a run's first phase and their frequency. The zero value
// injects none.
type Faults struct {
	// Swarm draws fault classes and their intervals from the seed, so that every seed has
	// another mix.
	Swarm bool
	// Every is the mean time between two faults of a class, by the names of Classes. It
	// overrides what Swarm draws; 0 disables a class.
	Every map[string]time.Duration
	// Only, if not nil, injects only the faults with these names; see FaultRecord. They are
	// the same as without Only.
	Only []string
}

// Swarm returns random faults, drawn from the seed.
func Swarm() Faults { return Faults{Swarm: true} }

// Classes returns the names of all fault classes.
func Classes() []string {
	var names []string
	for _, c := range classes() {
		names = append(names, c.name)
	}
	return names
}

// class is a class of faults.
type class struct {
	name string
	// often and seldom limit the mean interval that Swarm draws.
	often, seldom time.Duration
	// inject starts the fault. It returns a description and, for a fault that lasts, the
	// function that ends it. An empty description means that the fault was not possible.
	inject func(f *injection) (report string, end func())
	// lasts and lastsMax limit the duration of such a fault.
	lasts, lastsMax time.Duration
}

// FaultRecord is one injected fault.
type FaultRecord struct {
	At time.Duration `json:"at"`
	// Name is the class and a number, such as crash.3. It names the same fault in every run
	// of a seed. It is empty if another fault caused this one.
	Name  string `json:"name,omitempty"`
	Class string `json:"class"`
	What  string `json:"what"`
}

// injection is one fault. Each has its own random numbers, so that omitting one does not
// change the others.
type injection struct {
	*injector
	rng  *rand.Rand
	name string
}

// injector has what all faults of a run share.
type injector struct {
	w       *World
	every   []interval
	only    []string
	counts  map[string]int
	records []FaultRecord
	// over: the first phase has ended, and no fault starts.
	over bool
}

type interval struct {
	class class
	mean  time.Duration
}

func newInjector(w *World, faults Faults) *injection {
	f := &injection{injector: &injector{w: w, counts: map[string]int{}, only: faults.Only}, rng: w.rng.faults}
	for _, c := range classes() {
		var mean time.Duration
		// The number of draws is constant, so that disabling one class does not change the
		// others.
		on, drawn := f.rng.IntN(2) == 0, between(f.rng, c.often, c.seldom)
		if faults.Swarm && on {
			mean = drawn
		}
		if set, given := faults.Every[c.name]; given {
			mean = set
		}
		if mean > 0 {
			f.every = append(f.every, interval{class: c, mean: mean})
		}
	}
	return f
}

// begin schedules the first fault of each class.
func (in *injection) begin() {
	for _, i := range in.every {
		in.next(i, 1)
	}
}

// next schedules the nth fault of a class.
func (in *injection) next(i interval, n int) {
	one := in.one(i.class.name, n)
	in.w.after(time.Duration(one.rng.ExpFloat64()*float64(i.mean)), func() {
		if in.over {
			return
		}
		if one.wanted() {
			one.inject(i.class)
		}
		in.next(i, n+1)
	})
}

// one returns the nth fault of a class, with its name and random numbers.
func (in *injection) one(class string, n int) *injection {
	name := fmt.Sprintf("%s.%d", class, n)
	return &injection{injector: in.injector, rng: stream(in.w.cfg.Seed, "fault "+name), name: name}
}

// wanted reports whether Faults.Only allows the fault.
func (in *injection) wanted() bool { return in.only == nil || slices.Contains(in.only, in.name) }

// inject injects one fault of a class.
func (in *injection) inject(c class) {
	report, end := c.inject(in)
	if report == "" {
		return
	}
	in.record(c.name, report)
	if end == nil {
		return
	}
	in.w.after(between(in.rng, c.lasts, c.lastsMax), func() {
		if !in.over {
			in.w.log("end of %s", in.name)
			end()
		}
	})
}

func (in *injection) record(class, what string) {
	if in.name == "" {
		in.w.log("fault %s: %s", class, what)
	} else {
		in.w.log("fault %s: %s", in.name, what)
	}
	in.counts[class]++
	in.records = append(in.records, FaultRecord{At: time.Duration(in.w.now), Name: in.name, Class: class, What: what})
}

// count records a crash at a fault point.
func (in *injection) count(what string, h *host) {
	in.record("crash-point", fmt.Sprintf("node %d: %s", h.index, what))
}

// restartLater restarts a crashed node after a random delay.
func (in *injection) restartLater(h *host) {
	wait := between(in.rng, 20*time.Millisecond, 2*time.Second)
	if in.rng.IntN(5) == 0 {
		wait = between(in.rng, 2*time.Second, 15*time.Second)
	}
	lives := h.lives
	in.w.after(wait, func() {
		if h.lives == lives {
			h.start()
		}
	})
}

// stop ends the first phase: it ends all faults and starts all nodes.
func (in *injection) stop() {
	in.over = true
	w := in.w
	w.log("first phase ends: faults are removed, nodes are started")
	w.net.heal()
	clear(w.turnTimes)
	for _, h := range w.hosts {
		h.slowness, h.disk.slowness, h.disk.damage, h.drift, h.pointFault, h.failing = 1, 1, nil, 0, nil, nil
		h.resume()
		if h.disk.full = false; h.disk.failed || h.disk.broken {
			h.crash("killed with a broken disk")
		}
		if h.draining {
			h.crash("killed while draining")
		}
		h.start()
	}
}

// anyone returns a random running node; nil if there is none.
func (in *injection) anyone() *host {
	var running []*host
	for _, h := range in.w.hosts {
		if h.running() && !h.paused {
			running = append(running, h)
		}
	}
	if len(running) == 0 {
		return nil
	}
	return running[in.rng.IntN(len(running))]
}

// shuffled returns all node numbers in random order.
func (in *injection) shuffled() []int {
	order := make([]int, len(in.w.hosts))
	for i := range order {
		order[i] = i
	}
	in.rng.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	return order
}

// Names of fault classes and of faults that follow from others.
const (
	FaultCrash      = "crash"
	FaultPowerLoss  = "power-loss"
	FaultCrashPoint = "crash-point"
	// FaultStallPoint stalls a node in the middle of an operation, FaultErrorPoint makes
	// steps of it fail.
	FaultStallPoint = "stall-point"
	FaultErrorPoint = "error-point"
	FaultSplit      = "split"
	FaultPause      = "pause"
	FaultWeather    = "weather"
	// FaultMoveCrash is the crash of a node at a step of a move; see CrashPoint.
	FaultMoveCrash = "move-crash"
)

// classes lists all fault classes. Their order is part of the meaning of a seed.
func classes() []class {
	return []class{
		{name: FaultCrash, often: 5 * time.Second, seldom: 30 * time.Second, inject: injectCrash},
		{name: "machine-loss", often: 8 * time.Second, seldom: 60 * time.Second, inject: injectMachine},
		{name: FaultPowerLoss, often: 20 * time.Second, seldom: 80 * time.Second, inject: injectPowerLoss},
		{name: FaultCrashPoint, often: 3 * time.Second, seldom: 20 * time.Second, inject: injectPoint, lasts: 5 * time.Second, lastsMax: 10 * time.Second},
		{name: FaultSplit, often: 6 * time.Second, seldom: 40 * time.Second, inject: injectSplit, lasts: 300 * time.Millisecond, lastsMax: 12 * time.Second},
		{name: "one-way", often: 6 * time.Second, seldom: 40 * time.Second, inject: injectOneWay, lasts: 300 * time.Millisecond, lastsMax: 10 * time.Second},
		{name: "pair-cut", often: 6 * time.Second, seldom: 40 * time.Second, inject: injectPair, lasts: 300 * time.Millisecond, lastsMax: 10 * time.Second},
		{name: "clog", often: 3 * time.Second, seldom: 20 * time.Second, inject: injectClog},
		{name: FaultPause, often: 5 * time.Second, seldom: 40 * time.Second, inject: injectPause, lasts: 100 * time.Millisecond, lastsMax: 8 * time.Second},
		{name: FaultWeather, often: 5 * time.Second, seldom: 30 * time.Second, inject: injectBadNetwork, lasts: time.Second, lastsMax: 15 * time.Second},
		{name: "slow-disk", often: 6 * time.Second, seldom: 40 * time.Second, inject: injectSlowDisk, lasts: time.Second, lastsMax: 10 * time.Second},
		{name: "slow-processor", often: 6 * time.Second, seldom: 40 * time.Second, inject: injectSlowProcessor, lasts: time.Second, lastsMax: 10 * time.Second},
		{name: "clock", often: 8 * time.Second, seldom: 40 * time.Second, inject: injectClock},
		{name: "gossip-lies", often: 8 * time.Second, seldom: 40 * time.Second, inject: injectGossip},
		{name: "broken-disk", often: 20 * time.Second, seldom: 80 * time.Second, inject: injectBrokenDisk},
		{name: "rolling-restart", often: 30 * time.Second, seldom: 90 * time.Second, inject: injectRolling},
		{name: "drain", often: 10 * time.Second, seldom: 60 * time.Second, inject: injectDrain},
		{name: "flapping", often: 8 * time.Second, seldom: 50 * time.Second, inject: injectFlapping, lasts: 2 * time.Second, lastsMax: 12 * time.Second},
		{name: "reset", often: 4 * time.Second, seldom: 30 * time.Second, inject: injectReset},
		{name: "strobe", often: 10 * time.Second, seldom: 60 * time.Second, inject: injectStrobe, lasts: time.Second, lastsMax: 8 * time.Second},
		{name: "disk-full", often: 15 * time.Second, seldom: 80 * time.Second, inject: injectDiskFull, lasts: 500 * time.Millisecond, lastsMax: 10 * time.Second},
		{name: FaultStallPoint, often: 4 * time.Second, seldom: 30 * time.Second, inject: injectStall, lasts: 5 * time.Second, lastsMax: 10 * time.Second},
		{name: FaultErrorPoint, often: 3 * time.Second, seldom: 20 * time.Second, inject: injectStepError, lasts: 200 * time.Millisecond, lastsMax: 5 * time.Second},
		{name: "damaged-block", often: 10 * time.Second, seldom: 60 * time.Second, inject: injectDamage, lasts: time.Second, lastsMax: 10 * time.Second},
		{name: "slow-handlers", often: 10 * time.Second, seldom: 60 * time.Second, inject: injectSlowHandlers, lasts: time.Second, lastsMax: 10 * time.Second},
	}
}

func injectCrash(f *injection) (string, func()) {
	h := f.anyone()
	if h == nil {
		return "", nil
	}
	h.crash("killed")
	f.restartLater(h)
	return fmt.Sprintf("node %d", h.index), nil
}

// injectMachine stops a node without closing its connections.
func injectMachine(f *injection) (string, func()) {
	h := f.anyone()
	if h == nil {
		return "", nil
	}
	h.silent = true
	h.crash("machine lost power")
	f.restartLater(h)
	return fmt.Sprintf("node %d", h.index), nil
}

func injectPowerLoss(f *injection) (string, func()) {
	for _, h := range f.w.hosts {
		h.crash("power loss of all")
		f.restartLater(h)
	}
	return "all nodes", nil
}

// injectPoint crashes a node at one of the fault points that were passed so far.
func injectPoint(f *injection) (string, func()) { return f.setPointFault(0) }

// injectStall stalls a node at such a point.
func injectStall(f *injection) (string, func()) {
	return f.setPointFault(between(f.rng, 50*time.Millisecond, 6*time.Second))
}

// setPointFault prepares a crash or a stall at a fault point. At points that are passed
// often, it takes effect after a random number of passes.
func (in *injection) setPointFault(stall time.Duration) (string, func()) {
	h, known := in.anyone(), in.w.knownPoints()
	if h == nil || len(known) == 0 {
		return "", nil
	}
	t := &pointFault{point: known[in.rng.IntN(len(known))], countdown: 1, stall: stall}
	if n := in.rng.IntN(30); in.w.points[t.point] > 1000 {
		t.countdown += n
	}
	h.pointFault = t
	what := "crash"
	if stall > 0 {
		what = fmt.Sprintf("stall for %v", stall)
	}
	return fmt.Sprintf("node %d will %s at %s", h.index, what, t.point), func() {
		if h.pointFault == t {
			h.pointFault = nil
		}
	}
}

// injectStepError makes some or all steps at one fault point of a node fail for a while.
func injectStepError(f *injection) (string, func()) {
	h, known := f.anyone(), slices.Sorted(maps.Keys(f.w.fallible))
	if h == nil || len(known) == 0 {
		return "", nil
	}
	e := &failing{point: known[f.rng.IntN(len(known))], rate: 1}
	if f.rng.IntN(3) > 0 {
		e.rate = f.rng.Float64()
	}
	h.failing = e
	return fmt.Sprintf("node %d fails at %s, %.0f %% of the time", h.index, e.point, 100*e.rate), func() {
		if h.failing == e {
			h.failing = nil
		}
	}
}

func injectPause(f *injection) (string, func()) {
	h := f.anyone()
	if h == nil {
		return "", nil
	}
	h.pause()
	boot := h.boot
	return fmt.Sprintf("node %d", h.index), func() {
		if h.boot == boot {
			h.resume()
		}
	}
}

func injectSlowDisk(f *injection) (string, func()) {
	h := f.w.hosts[f.rng.IntN(len(f.w.hosts))]
	h.disk.slowness = 1 + f.rng.Float64()*f.rng.Float64()*1000
	return fmt.Sprintf("node %d, %.0f times", h.index, h.disk.slowness), func() { h.disk.slowness = 1 }
}

func injectSlowProcessor(f *injection) (string, func()) {
	h := f.w.hosts[f.rng.IntN(len(f.w.hosts))]
	h.slowness = 1 + f.rng.Int64N(300)
	return fmt.Sprintf("node %d, %d times", h.index, h.slowness), func() { h.slowness = 1 }
}

// injectClock makes a clock wrong: a jump of up to ten minutes, or a drift of up to 5 %.
func injectClock(f *injection) (string, func()) {
	h := f.w.hosts[f.rng.IntN(len(f.w.hosts))]
	if f.rng.IntN(2) == 0 {
		h.offset = between(f.rng, -int64(10*time.Minute), int64(10*time.Minute))
		return fmt.Sprintf("node %d is %v off", h.index, time.Duration(h.offset)), nil
	}
	h.drift = between(f.rng, -int64(50*time.Millisecond), int64(50*time.Millisecond))
	return fmt.Sprintf("node %d drifts %v a second", h.index, time.Duration(h.drift)), nil
}

// injectStrobe makes a clock jump back and forth several times a second.
func injectStrobe(f *injection) (string, func()) {
	h := f.w.hosts[f.rng.IntN(len(f.w.hosts))]
	by, every := between(f.rng, int64(50*time.Millisecond), int64(2*time.Minute)), between(f.rng, 50*time.Millisecond, 600*time.Millisecond)
	before, on := h.offset, true
	f.again(every, &on, func(n int) { h.offset = before + int64(n%2)*by })
	return fmt.Sprintf("the clock of node %d jumps by %v every %v", h.index, time.Duration(by), every), func() { on, h.offset = false, before }
}

// again repeats an action until on is false or the first phase ends.
func (in *injection) again(every time.Duration, on *bool, do func(n int)) {
	var next func(n int)
	next = func(n int) {
		in.w.after(every, func() {
			if *on && !in.over {
				do(n)
				next(n + 1)
			}
		})
	}
	next(1)
}

// injectDiskFull makes every write of a node fail until there is space again. The node
// stops and cannot start before.
func injectDiskFull(f *injection) (string, func()) {
	h := f.anyone()
	if h == nil {
		return "", nil
	}
	h.disk.full = true
	return fmt.Sprintf("node %d", h.index), func() { h.disk.full = false }
}

// injectGossip makes a node believe for a while that all others are gone.
func injectGossip(f *injection) (string, func()) {
	h := f.w.hosts[f.rng.IntN(len(f.w.hosts))]
	wait := between(f.rng, time.Second, 10*time.Second)
	f.w.gossip.lies[h.index] = f.w.now + int64(wait)
	return fmt.Sprintf("node %d believes for %v that all others are gone", h.index, wait), nil
}

// injectBrokenDisk makes every write of a node fail until it restarts.
func injectBrokenDisk(f *injection) (string, func()) {
	h := f.anyone()
	if h == nil {
		return "", nil
	}
	h.disk.broken = true
	return fmt.Sprintf("node %d", h.index), nil
}

// injectRolling shuts down and restarts every node, one after the other.
func injectRolling(f *injection) (string, func()) {
	for i, n := range f.shuffled() {
		h := f.w.hosts[n]
		f.w.after(time.Duration(i)*4*time.Second, func() {
			if !f.over {
				h.retire(func() { f.restartLater(h) })
			}
		})
	}
	return "all nodes, one by one", nil
}

// injectDrain shuts one node down gracefully and restarts it.
func injectDrain(f *injection) (string, func()) {
	h := f.anyone()
	if h == nil {
		return "", nil
	}
	h.retire(func() { f.restartLater(h) })
	return fmt.Sprintf("node %d", h.index), nil
}
