package playground

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/labcluster"
	"github.com/ringmaster/ringmaster/internal/simview"
)

// ticksAfterLoss is how long a run continues after its first lost write or ruined partition, so that all others can elect masters.
// The checks compare everything with one history, and can't judge much once the cluster has left it.
const ticksAfterLoss = 20

// balanceTime lets the ring owner spread the masters of a new cluster, so that nothing moves until the user acts.
const balanceTime = 4 * time.Second

// run is a simulation that advances tick by tick. It has its own goroutine, which works only while the caller waits in a method.
type run struct {
	script    Script
	frames    []frame
	sentences []sentence
	// failure is why the simulation ended by itself, or empty.
	failure string
	// result is set when the simulation has ended without a panic.
	result *sim.Result

	orders chan order
	// idle receives a value after each tick, and is closed at the end of the simulation.
	idle chan struct{}
}

// order is what the simulation does next.
type order int

const (
	nextTick order = iota
	abandon
	// conclude heals the cluster, and runs the simulator's final checks.
	conclude
)

// start returns a run with its first frame, unless it has failed. A process has one simulation at a time, so stop it before the next.
func start(script Script) *run {
	r := &run{script: script, orders: make(chan order), idle: make(chan struct{})}
	go r.simulate()
	<-r.idle
	return r
}

// head is the newest tick that has a frame.
func (r *run) head() int { return len(r.frames) - 1 }

// over reports whether the run has no further frames.
func (r *run) over() bool { return r.failure != "" || r.frames[r.head()].Last }

// step adds a frame to a run that is not over.
func (r *run) step() {
	r.orders <- nextTick
	<-r.idle
}

// stop ends the simulation, if it still runs.
func (r *run) stop(how order) {
	select {
	case r.orders <- how:
		<-r.idle
	case <-r.idle:
	}
}

func (r *run) simulate() {
	defer close(r.idle)
	defer func() {
		if p := recover(); p != nil { // a planted defect can break what the engine relies on
			r.failure = fmt.Sprint(p)
		}
	}()
	cfg := r.script.cluster()
	cfg.Seed = r.script.Seed
	cfg.Behaviors = behaviors()
	if r.script.Defect != "" {
		cfg.Plant = []string{r.script.Defect}
	}
	ordered := false
	r.result = sim.Run(cfg, func(w *sim.World) {
		r.direct(w, cfg)
		ordered = true
	})
	if !ordered {
		r.failure = r.result.String()
	}
}

// direct is the body of the simulation.
func (r *run) direct(w *sim.World, cfg sim.Config) {
	labcluster.Form(w)
	w.Sleep(balanceTime)
	inspector := simview.From(w.Client().Context())
	writes := inspector.Writes(kind)
	m := newMachines(w, inspector, cfg.Replicas)
	n := newNarrator(m, r.script.Defect)
	load := startLoad(w, cfg.Partitions)
	user := newUser(m, n, cfg.Partitions, r.script.Defect)
	inspector.Observe(func(s simview.Step) {
		m.observe(s)
		n.observe(s)
		user.observe(s)
	})
	judge := &judge{defect: r.script.Defect, replicas: cfg.Replicas}
	ruins := &ruins{m: m, masterless: map[uint64]int{}}
	last := ticksMax
	n.begin(cfg)
	for tick := 0; ; tick++ {
		f := frame{
			Tick: tick, Nodes: m.nodes(), Partitions: m.partitions(), Writes: writes(), Waiting: load.waiting(),
			Violated: inspector.Violated(), Trace: fmt.Sprintf("%016x", inspector.Trace()),
		}
		f.Call = user.callAt(&f)
		if r.script.Defect == ackBeforeFsync { // in another run, a partition without a master would be a bug for the final checks
			f.ruined = ruins.in(&f)
		}
		f.Outage = outage(&f, cfg.Replicas)
		if f.Writes.Lost > 0 || len(f.ruined) > 0 {
			last = min(last, tick+ticksAfterLoss)
		}
		f.Last = tick == last
		f.Verdict = judge.verdict(&f)
		f.FreshStart = freshStart(&f)
		if tick > 0 {
			f.share(&r.frames[tick-1])
			n.compare(&r.frames[tick-1], &f)
		}
		r.sentences = append(r.sentences, n.take(tick)...)
		f.sentences = len(r.sentences)
		r.frames = append(r.frames, f)

		r.idle <- struct{}{}
		if o := <-r.orders; o != nextTick {
			if o == abandon {
				inspector.Abandon()
			}
			return
		}
		for _, c := range r.script.before(tick + 1)[len(r.script.before(tick)):] {
			if c.verb == call {
				user.send(tick)
			} else if before := m.nodes(); m.apply(c) {
				n.command(c, before)
			}
		}
		w.Sleep(tickTime)
	}
}
