package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/chaos/internal/driver"
	"github.com/ringmaster/ringmaster/cluster/chaos/internal/verify"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// run is the state of one part of a run.
type run struct {
	cfg      Config
	ctx      context.Context //nolint:containedctx // the life of the run
	target   Target
	control  Control
	bench    *bench
	verifier *verifier
	rec      *recorder
	clients  []*client.Client
	loads    []workload
	// checker checks the nodes' record until stopChecks, and summary is its result. checker is nil without a record.
	checker    *verify.Checker
	stopChecks func()
	summary    verify.Summary
	driver     *driver.Driver
	// prefix is in the keys of the scenario's actors.
	prefix   string
	clock    driver.Clock
	failures []Failure
	// story is that of the first failure.
	story causes.Page
	// noVerdict is why the scenario proves nothing.
	noVerdict string

	// least is the initial number of nodes.
	least int
	// stopped has the nodes that the faults of the current episode have stopped.
	stopped []string

	mu     sync.Mutex
	events []Event
	counts map[string]int
}

// runPart runs one scenario, or the workloads.
func runPart(ctx context.Context, cfg Config) (*Result, error) {
	r := &run{
		cfg: cfg, ctx: context.WithoutCancel(ctx), target: cfg.Target, control: cfg.Target.Control(), least: len(cfg.Target.Nodes()),
		rec: &recorder{zero: time.Now(), timeline: newTimeline(), coverage: expectedCoverage(cfg)}, counts: map[string]int{},
	}
	r.verifier = newVerifier(cfg.Behaviors, r.tell)
	r.bench = &bench{
		cfg: cfg, verifier: r.verifier, run: fmt.Sprintf("c%x-%x", cfg.Seed, time.Now().UnixNano()&0xffffff),
		pause: func(d time.Duration) { r.pause(r.ctx, d) },
	}
	if err := r.dial(); err != nil {
		return nil, err
	}
	defer func() {
		for _, c := range r.clients {
			c.Close()
		}
		for _, cleanup := range r.bench.cleanups {
			cleanup()
		}
	}()
	if err := r.startChecks(); err != nil {
		return nil, err
	}
	if err := r.prepare(); err != nil {
		return nil, err
	}
	stopRecording := r.startRecordingMemory()
	failure := r.play(ctx)
	if failure == nil {
		failure = r.finalChecks()
	}
	r.verifier.end()
	// The result shares the timeline's memory.
	stopRecording()
	if failure != nil {
		return nil, fmt.Errorf("the run failed: %w", failure)
	}
	return r.result(), nil
}

// play runs the setup, the faults under load, and the final checks.
func (r *run) play(ctx context.Context) error {
	defer r.reportScenario()
	r.accompany(ctx, "the setup", r.driver.SetUp())
	if r.driver.Failed() || r.noVerdict != "" {
		return nil
	}
	ctx, cancel := r.untilFailure(ctx)
	defer cancel()
	stop := r.load()
	steps := r.driver.Start()
	err := r.injectFaults(ctx)
	stop()
	if err == nil {
		err = r.heal()
	}
	if err != nil {
		return err
	}
	r.stopWorkloads()
	r.finish()
	r.conclude(steps)
	return nil
}

// clientsMax is the number of connections that callers share. One per caller would measure
// connections.
const clientsMax = 4

func (r *run) dial() error {
	ctx, cancel := context.WithTimeout(r.ctx, r.cfg.Patience)
	defer cancel()
	addresses := r.target.Addresses()
	for i := range clientsMax {
		// Each starts with a different node.
		at := i % len(addresses)
		c, err := client.Dial(ctx, append(slices.Clone(addresses[at:]), addresses[:at]...), client.WithTimeout(r.cfg.CallTimeout))
		if err != nil {
			return err
		}
		r.clients = append(r.clients, c)
	}
	return nil
}

func (r *run) caller(index int) *caller {
	return &caller{
		rec: r.rec, client: r.checked(index), index: index, timeout: r.cfg.CallTimeout, receipt: r.cfg.Receipt, checked: r.checker != nil,
	}
}

// preparer is a workload with a setup before the run.
type preparer interface {
	begin(c *caller, deadline time.Time) error
}

func (r *run) prepare() error {
	if r.cfg.announce {
		r.tell("start", fmt.Sprintf("starting %s, with faults for %v", r.cfg.title(), r.cfg.Duration.Round(100*time.Millisecond)))
	}
	if err := r.startDriver(); err != nil {
		return err
	}
	if err := r.awaitAll(); err != nil {
		return err
	}
	for _, name := range r.cfg.Workloads {
		w, err := r.bench.workload(name)
		if err != nil {
			return fmt.Errorf("workload %s: %w", name, err)
		}
		if b, ok := w.(preparer); ok {
			if err := b.begin(r.caller(0), time.Now().Add(r.cfg.Patience)); err != nil {
				return fmt.Errorf("workload %s: %w", name, err)
			}
		}
		r.loads = append(r.loads, w)
	}
	return nil
}

// load starts all callers. The returned function stops them and waits.
func (r *run) load() (stop func()) {
	done := make(chan struct{})
	var callers sync.WaitGroup
	for i := 0; i < r.cfg.Clients && len(r.loads) > 0; i++ {
		w := r.loads[i%len(r.loads)]
		c := r.caller(i)
		rng := rand.New(rand.NewPCG(r.cfg.Seed, uint64(i)+1000))
		callers.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
					w.step(c, rng)
					r.pause(r.ctx, time.Duration(rng.ExpFloat64()*float64(r.cfg.Thinking)))
				}
			}
		})
	}
	return func() {
		close(done)
		callers.Wait()
	}
}

// injectFaults injects faults until the run's duration has passed.
func (r *run) injectFaults(ctx context.Context) error {
	rng := rand.New(rand.NewPCG(r.cfg.Seed, 0xfa+r.cfg.part<<8))
	jumps := rand.New(rand.NewPCG(r.cfg.Seed, 0xc1))
	end := time.Now().Add(r.cfg.Duration)
	r.pause(ctx, min(2*time.Second, r.cfg.Duration/10))
	for time.Now().Before(end) && ctx.Err() == nil {
		if err := r.episode(ctx, rng, time.Until(end)); err != nil {
			return err
		}
		r.pause(ctx, min(time.Until(end), time.Duration(500+rng.IntN(3000))*time.Millisecond))
		if ctx.Err() == nil && time.Now().Before(end) {
			r.jumpUnderLoad(jumps)
		}
	}
	return nil
}

// episode injects one fault and ends it; sometimes a second one begins in the middle.
func (r *run) episode(ctx context.Context, rng *rand.Rand, left time.Duration) error {
	length := min(left, time.Duration(500+rng.ExpFloat64()*2500)*time.Millisecond)
	defer func() { r.stopped = nil }()
	f := r.draw(rng)
	first, err := r.begin(f, rng, length)
	if err != nil {
		return err
	}
	var second func() error
	if g := r.draw(rng); !f.waits && !g.waits && rng.IntN(3) == 0 {
		r.pause(ctx, length/2)
		length -= length / 2
		second, err = r.begin(g, rng, length)
		if err != nil {
			return err
		}
	}
	r.pause(ctx, length)
	for _, end := range []func() error{first, second} {
		if end == nil {
			continue
		}
		if err := end(); err != nil {
			return err
		}
	}
	return nil
}

// draw chooses a fault.
func (r *run) draw(rng *rand.Rand) fault {
	name := r.cfg.Faults[rng.IntN(len(r.cfg.Faults))]
	all := faults()
	return all[slices.IndexFunc(all, func(f fault) bool { return f.name == name })]
}

// begin injects a fault.
func (r *run) begin(f fault, rng *rand.Rand, length time.Duration) (end func() error, err error) {
	if len(r.stopped) > 0 && len(r.running()) == 0 {
		return nil, nil
	}
	at := r.rec.now()
	name := f.name
	injected, err := f.begin(r, rng, length)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if injected == nil {
		return nil, nil
	}
	r.mu.Lock()
	r.counts[name]++
	r.mu.Unlock()
	r.cfg.Report(Event{At: at, Kind: "note", Text: injected.text})
	return func() error {
		if err := injected.end(); err != nil {
			return fmt.Errorf("end of %s (%s): %w", name, injected.text, err)
		}
		injected.end = nil // a result must not keep the run in memory
		r.note(Event{At: at, For: r.rec.now() - at, Kind: name, Text: injected.text, fault: injected})
		return nil
	}, nil
}

func (r *run) tell(kind, text string) {
	r.note(Event{At: r.rec.now(), Kind: kind, Text: text})
}

// eventsKept limits the events of a run; after some 20 hours the oldest are dropped.
const eventsKept = 20_000

func (r *run) note(e Event) {
	r.mu.Lock()
	if len(r.events) == eventsKept {
		r.events = slices.Delete(r.events, 0, eventsKept/10)
	}
	r.events = append(r.events, e)
	r.mu.Unlock()
	r.cfg.Report(e)
}

// pause waits, at most until the context ends.
func (r *run) pause(ctx context.Context, d time.Duration) { _ = sched.Sleep(ctx, d) }

func (r *run) nodes() []string { return r.target.Nodes() }

// disturb injects faults into nodes; the returned function ends them. A node that does not
// answer is down and needs no fault.
func (r *run) disturb(perNode map[string]cluster.InjectedFaults, length time.Duration) (end func() error) {
	for name, u := range perNode {
		// If the run dies, the nodes recover by themselves.
		u.ForMs = (2*length + time.Minute).Milliseconds()
		perNode[name] = u
	}
	set := func(faults map[string]cluster.InjectedFaults) {
		var all sync.WaitGroup
		for _, name := range slices.Sorted(maps.Keys(perNode)) {
			all.Go(func() {
				ctx, cancel := context.WithTimeout(r.ctx, 2*time.Second)
				defer cancel()
				next := faults[name]
				next.Number = time.Now().UnixNano()
				r.noteUndisturbed(name, r.target.Disturb(ctx, name, next))
			})
		}
		all.Wait()
	}
	set(perNode)
	return func() error {
		set(nil)
		return nil
	}
}

// noteUndisturbed reports a node whose faults could not be set.
func (r *run) noteUndisturbed(name string, err error) {
	switch {
	case err == nil:
	case r.control != nil && machine.Is(err, syscall.ECONNREFUSED):
		// The run stops and starts this node, and its faults end with its process.
	case errors.Is(err, context.DeadlineExceeded):
		r.tell("note", name+" is paused or slow, and has not confirmed the change of its faults")
	default:
		r.tell("note", fmt.Sprintf("cannot inject faults into %s: %v", name, err))
	}
}

// forEach calls f for each node, up to the first error.
func forEach(names []string, f func(name string) error) error {
	for _, name := range names {
		if err := f(name); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) startAll(names []string) error {
	return forEach(names, func(name string) error {
		ctx, cancel := context.WithTimeout(r.ctx, r.cfg.Patience)
		defer cancel()
		return r.control.Start(ctx, name)
	})
}

// awaitReady waits until a node can serve.
func (r *run) awaitReady(name string) error {
	deadline := time.Now().Add(r.cfg.Patience)
	for {
		ctx, cancel := context.WithTimeout(r.ctx, time.Second)
		ready := r.target.Ready(ctx, name)
		cancel()
		switch {
		case ready:
			return nil
		case time.Now().After(deadline):
			return fmt.Errorf("%s is not ready after %v", name, r.cfg.Patience)
		}
		r.pause(r.ctx, 50*time.Millisecond)
	}
}

// awaitAll waits until all nodes can serve.
func (r *run) awaitAll() error { return forEach(r.nodes(), r.awaitReady) }

// awaitWhole waits until all nodes can serve and every partition has all its replicas.
func (r *run) awaitWhole() error {
	if err := r.awaitAll(); err != nil {
		return err
	}
	deadline := time.Now().Add(2 * r.cfg.Patience)
	for !r.target.Whole(r.ctx) {
		if time.Now().After(deadline) {
			return fmt.Errorf("partitions lack replicas %v after all nodes became ready", 2*r.cfg.Patience)
		}
		r.pause(r.ctx, 100*time.Millisecond)
	}
	return nil
}

// heal ends all faults and waits until all nodes can serve.
func (r *run) heal() error {
	began := r.rec.now()
	if r.control != nil {
		if err := forEach(r.nodes(), r.control.Resume); err != nil {
			return err
		}
		if err := r.startAll(r.nodes()); err != nil {
			return err
		}
	}
	end := r.everywhere(cluster.InjectedFaults{}, 0)
	if err := end(); err != nil {
		return err
	}
	wait := r.awaitAll
	if r.control != nil {
		wait = r.awaitWhole
	}
	text := "all faults ended and the cluster recovered"
	if err := wait(); err != nil {
		text = "all faults ended, but the cluster did not recover"
		r.verifier.violate("after recovery: %v", err)
	}
	r.note(Event{At: began, For: r.rec.now() - began, Kind: "heal", Text: text})
	return nil
}

// finish runs the final checks of each workload.
func (r *run) finish() {
	deadline := time.Now().Add(r.cfg.Patience)
	var all sync.WaitGroup
	for i, w := range r.loads {
		all.Go(func() { w.finish(r.caller(r.cfg.Clients+i), deadline) })
	}
	all.Wait()
}
