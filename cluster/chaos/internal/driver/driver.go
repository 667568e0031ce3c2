// Package driver runs the code of one scenario against a cluster of real processes: its setup,
// workloads, invariants and fakes. They take turns, as package scenario promises.
package driver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/internal/scenarios"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// Config configures a [Driver].
type Config struct {
	// Scenario is nil for a driver that only makes up the results of tasks.
	Scenario  *scenario.Scenario
	Behaviors []*actors.Behavior
	Seed      uint64
	// Prefix and Restored are those of scenario.Env.
	Prefix   string
	Restored bool
	Clock    *Clock
	// Directory returns the connection of a client.
	Directory func(index int) actors.Directory
	// Addresses returns the nodes to which members connect. JoinTimeout limits a join.
	Addresses   func() []string
	JoinTimeout time.Duration
	// Actors returns the actors that an error may mention, although the scenario has not called them.
	Actors func() []actors.ActorID
	// Callers is set if the nodes accept the callers of Client.As.
	Callers bool
	// OwnTasks leaves the tasks without a fake to the nodes.
	OwnTasks bool
	// Thinking is the mean pause between two steps.
	Thinking time.Duration
	// Patience is how long transient errors may last in a cluster that has recovered.
	Patience time.Duration
}

// Driver runs one scenario. Its methods may be called from any goroutine.
type Driver struct {
	cfg   Config
	run   scenario.Run
	fakes map[string]scenarios.TaskFunc
	turn  turn
	life  context.Context //nolint:containedctx // the life of the driver
	end   context.CancelFunc
	// clients counts the clients so far.
	clients atomic.Int64
	// recovered is set when the faults are over, and stopped when no more steps begin.
	recovered, stopped atomic.Bool

	mu       sync.Mutex
	counts   *coverage.Report
	workers  []*worker
	failures []Failure
	// members are the clients that take themselves for members, by ID.
	members map[string]*member
	// noVerdict explains why the run proves nothing about the scenario.
	noVerdict string
}

// New creates the state of a scenario. Call Close afterwards.
func New(cfg Config) (d *Driver, err error) {
	d = &Driver{cfg: cfg, run: scenario.Run{Horizon: scenario.DefaultHorizon}, turn: make(turn, 1), counts: coverage.New()}
	d.members = map[string]*member{}
	if cfg.Scenario != nil {
		env := scenario.Env{Prefix: cfg.Prefix, Restored: cfg.Restored, Rand: rand.New(rand.NewPCG(cfg.Seed, 0xfa4e)), Sleep: d.sleepInFake}
		d.run, err = scenarios.Start(*cfg.Scenario, env, cfg.Behaviors)
		if err != nil {
			return nil, err
		}
	}
	for _, load := range d.run.Workloads {
		d.counts.Steps[cfg.Scenario.Name+"/"+load.Name] = 0
	}
	for _, inv := range d.run.Invariants {
		d.counts.Invariants[inv.Name] = 0
	}
	d.fakes = scenarios.Tasks(d.run.Fakes, func(ctx context.Context, task string, p *scenarios.PanicError) {
		d.fail("the fake for "+task, scenario.Involving(p, actors.RunningTask(ctx).Actor), nil)
	})
	d.life, d.end = context.WithCancel(context.Background())
	return d, nil
}

// Close dismisses all clients.
func (d *Driver) Close() { d.end() }

// HasInvariants reports whether [Driver.Check] has anything to do.
func (d *Driver) HasInvariants() bool { return len(d.run.Invariants) > 0 }

// Clients returns the number of clients of the workloads.
func (d *Driver) Clients() (n int) {
	for _, load := range d.run.Workloads {
		n += load.Clients
	}
	return n
}

// call runs a function of the scenario, and returns its panic as an error.
func (c *client) call(f func(scenario.Client) error) error {
	c.called = c.called[:0]
	return scenarios.Protect(func() error { return f(c) })
}

// Run returns the parts of the scenario.
func (d *Driver) Run() scenario.Run { return d.run }

// Call runs one function of the scenario on the caller's goroutine, with a client that uses a directory.
// It must return before [Driver.Close].
func (d *Driver) Call(directory actors.Directory, index int, rng *rand.Rand, f func(scenario.Client) error) error {
	c := &client{d: d, directory: directory, index: index, rand: rng, crew: d.newCrew()}
	defer c.crew.Dismiss()
	d.turn.take()
	defer d.turn.release()
	return c.call(f)
}

// SetUp starts the setup.
func (d *Driver) SetUp() *Crew {
	crew := d.newCrew()
	if d.run.Setup != nil {
		crew.start(func(c *client) {
			if err := c.call(d.run.Setup); scenario.Transient(err) && actors.CodeOf(err) != actors.CodeFailed {
				d.giveUp("the cluster did not answer during the setup: %v", err)
			} else if err != nil {
				d.fail("the setup", err, c.called)
			}
		})
	}
	return crew
}

// alwaysEvery is the pause between two checks of an invariant during the faults.
const alwaysEvery = time.Second

// Start starts the workloads, and the invariants that always hold. They run until [Driver.Stop].
func (d *Driver) Start() *Crew {
	crew := d.newCrew()
	for _, load := range d.run.Workloads {
		for range load.Clients {
			w := &worker{d: d, load: load}
			d.mu.Lock()
			d.workers = append(d.workers, w)
			d.mu.Unlock()
			crew.start(w.work)
		}
	}
	for _, inv := range d.run.Invariants {
		if inv.Always {
			crew.start(func(c *client) {
				for c.pause(alwaysEvery); c.Running(); c.pause(alwaysEvery) {
					if err := d.check(c, inv); err != nil && !scenario.Transient(err) {
						d.fail(invariantName(inv), err, c.called)
					}
				}
			})
		}
	}
	return crew
}

// pause waits by the machine's clock.
func (c *client) pause(d time.Duration) {
	c.wait(false, func() { _ = sched.Sleep(c.crew.ctx, d) }) // wait handles the end of the context
}

func invariantName(inv scenario.Invariant) string { return fmt.Sprintf("invariant %q", inv.Name) }

// check checks an invariant once, and counts a success.
func (d *Driver) check(c *client, inv scenario.Invariant) error {
	err := c.call(inv.Check)
	if err == nil {
		d.count(d.counts.Invariants, inv.Name)
	}
	return err
}

func (d *Driver) count(counts map[string]int, name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	counts[name]++
}

// retryPause is the pause before a final check runs again.
const retryPause = 200 * time.Millisecond

// Check starts the final check of the invariants. pending describes work that the run could not
// wait for, if any. Unless settled is set, the run cannot see such work: then a check that fails is
// retried, and proves nothing.
func (d *Driver) Check(settled bool, pending string) *Crew {
	crew := d.newCrew()
	crew.start(func(c *client) {
		for _, inv := range d.run.Invariants {
			err := d.check(c, inv)
			deadline := time.Now().Add(d.cfg.Patience)
			for err != nil && (scenario.Transient(err) || !settled) && time.Now().Before(deadline) {
				c.pause(retryPause)
				err = d.check(c, inv)
			}
			_, panicked := errors.AsType[*scenarios.PanicError](err)
			switch {
			case err == nil:
			case scenario.Transient(err):
				d.fail(invariantName(inv), stillFails(err), c.called)
			case !settled && !panicked:
				d.giveUp("%s fails (%v), but sends, tasks or timers may be pending; the run sees them only on new nodes that it starts",
					invariantName(inv), err)
			case pending != "":
				d.fail(invariantName(inv), fmt.Errorf("%w (%s)", err, pending), c.called)
			default:
				d.fail(invariantName(inv), err, c.called)
			}
		}
	})
	return crew
}

func stillFails(err error) error {
	return fmt.Errorf("a call still fails after the faults have ended: %w", err)
}

// giveUp records why the scenario cannot be judged, and stops it.
func (d *Driver) giveUp(format string, args ...any) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stopped.Store(true)
	if d.noVerdict == "" {
		d.noVerdict = fmt.Sprintf(format, args...)
	}
}

// Failed reports whether the scenario has failed, or cannot be judged.
func (d *Driver) Failed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.failures) > 0 || d.noVerdict != ""
}

// Outcome adds what ran and held so far to a report. It returns the failures, and why there is no verdict.
func (d *Driver) Outcome(r *coverage.Report) (failures []Failure, noVerdict string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	r.Add(d.counts)
	maps.DeleteFunc(r.Invariants, func(name string, _ int) bool { return d.hasFailed(invariantName(scenario.Invariant{Name: name})) })
	return append(failures, d.failures...), d.noVerdict
}
