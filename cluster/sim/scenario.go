package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

const (
	// alwaysEvery is the time between two checks of an invariant during the faults.
	alwaysEvery = 2 * time.Second
	// stepPause is the mean pause between two steps of a client, if it pauses.
	stepPause = 300 * time.Millisecond
	// stepRequests separates the numbers that a script gives to the requests of consecutive steps. A
	// step that ends early in a shrunk run then leaves those of later steps as they are.
	stepRequests = 10_000
)

// scenarioRun runs [Config].Scenario.
type scenarioRun struct {
	scenario.Run
	w     *World
	fakes map[string]scenarios.TaskFunc
	// clients are those of each workload. They and the jumper exist before the first task runs,
	// because a script identifies clients by their index.
	clients [][]*Client
	jumper  *Client
	// healthy: the cluster has recovered from the faults.
	healthy bool
	// over: the run has ended, and its processes unwind by panics.
	over bool
}

// startScenario creates the state of the scenario, if the run has one.
func (w *World) startScenario() (err error) {
	if w.cfg.Scenario == nil {
		return nil
	}
	env := scenario.Env{Rand: virtual.Stream(w.cfg.Seed, fmt.Sprint("fakes ", w.cfg.Shuffle)), Sleep: Sleep}
	if b := w.cfg.Backup; b != nil { // a backup's keys are older than its ID
		env.Prefix = fmt.Sprintf("sim%06x-", xxhash.Sum64String(fmt.Sprint(b.Manifest().GetId()))>>40)
		env.Restored = true
	}
	s := &scenarioRun{w: w}
	s.Run, err = scenarios.Start(*w.cfg.Scenario, env, w.cfg.bothReleases())
	if err != nil {
		return err
	}
	s.fakes = scenarios.Tasks(s.Fakes, s.fakePanicked)
	for _, load := range s.Workloads {
		w.committed.Coverage.Steps[s.nameOf(load)] = 0
		clients := make([]*Client, load.Clients)
		for i := range clients {
			c := w.clients.add(nil)
			// As with the Go client, it is up to a step to ask for the outcome of a command.
			c.asks = false
			if c.style == plain {
				c.style = numbered
			}
			clients[i] = c
		}
		s.clients = append(s.clients, clients)
	}
	s.jumper = w.clients.add(nil)
	w.scenario = s
	return nil
}

func (s *scenarioRun) nameOf(load scenario.Workload) string {
	return s.w.cfg.Scenario.Name + "/" + load.Name
}

// runTask runs an attempt of a task: with its fake, with a made-up result, or with its own function.
func (w *World) runTask(ctx context.Context, task *actors.WorkMethod, payload []byte) ([]byte, error) {
	if w.scenario != nil {
		if fake := w.scenario.fakes[scenarios.TaskName(task.Kind, task.Name)]; fake != nil {
			return fake(ctx, payload)
		}
	}
	if w.scenario != nil || w.cfg.PretendTasks {
		b := w.cfg.behavior(task.Kind)
		isStep := b != nil && runlist.IsWorkflow(b)
		return pretendTask(ctx, task, payload, isStep)
	}
	return task.Run(ctx, payload)
}

func (s *scenarioRun) fakePanicked(ctx context.Context, task string, p *scenarios.PanicError) {
	if actor := actors.RunningTask(ctx).Actor; !s.over {
		s.w.journal.Blame(journal.Culprit{At: s.w.Now(), Actors: []actors.ActorID{actor}})
		s.w.journal.Violate("fakes do not panic", "%s for %s: %v", task, actor, p)
	}
}

// protect returns a function of the scenario, with its panics as errors.
func (s *scenarioRun) protect(f func(c scenario.Client) error) func(c *Client) error {
	return func(c *Client) error {
		err := scenarios.Protect(func() error { return f(c) })
		if s.over {
			c.Sleep(0) // continues to unwind
		}
		return err
	}
}

// checkBackup checks the restored data before a workload changes it, and reports whether it is sound.
func (s *scenarioRun) checkBackup() bool {
	for _, inv := range s.Invariants {
		if !inv.Restored {
			continue
		}
		c := s.w.Client()
		name := inv.Name + scenarios.OnBackup
		c.Typical()
		if seen, err := c.checkPatiently(name, s.protect(inv.Check)); err != nil {
			s.w.journal.Blame(seen)
			s.w.journal.Violate(name, "%v", err)
			return false
		}
	}
	return true
}

// setUp runs Setup and adds the invariants. It reports whether the run can continue.
func (s *scenarioRun) setUp() bool {
	if s.w.cfg.Backup != nil && !s.checkBackup() {
		return false
	}
	if s.Setup != nil {
		c := s.w.Client()
		began := s.w.scheduler.Now()
		c.Typical()
		if err := s.protect(s.Setup)(c); err != nil {
			s.fail("the setup succeeds", c, began, err)
			return false
		}
	}
	for _, inv := range s.Invariants {
		if inv.Always {
			s.w.Invariant(inv.Name, alwaysEvery, s.protect(inv.Check))
		} else {
			s.w.Finally(inv.Name, s.protect(inv.Check))
		}
	}
	return true
}

// fail records the error of a step, or of the setup.
func (s *scenarioRun) fail(guarantee string, c *Client, began int64, err error) {
	s.w.journal.Blame(journal.Culprit{At: s.w.Now(), Named: scenario.Involved(err), Step: &journal.Check{Client: c.index, Since: began}})
	s.w.journal.Violate(guarantee, "%v", err)
}

// startWorkloads starts the clients of the workloads, and the jumps of the clocks.
func (s *scenarioRun) startWorkloads() {
	for i, load := range s.Workloads {
		for _, c := range s.clients[i] {
			c.p = s.w.scheduler.Spawn(func(*virtual.Process) { s.work(c, load) })
		}
	}
	s.jumper.p = s.w.scheduler.Spawn(func(*virtual.Process) { s.jump() })
}

// work repeats the step of a workload. Each step has its own random numbers, so it makes the same
// choices when a shrunk run omits the requests of earlier ones.
func (s *scenarioRun) work(c *Client, load scenario.Workload) {
	seed := c.choices.Uint64()
	source := &rand.PCG{}
	c.choices = rand.New(source)
	step := s.protect(load.Step)
	name := s.nameOf(load)
	for n := 0; c.Running(); n++ {
		source.Seed(seed, xxhash.Sum64String(fmt.Sprint(n)))
		pause := time.Millisecond
		if c.choices.IntN(4) > 0 {
			pause += time.Duration(c.choices.ExpFloat64() * float64(stepPause))
		}
		c.requests = max(c.requests, n*stepRequests)
		began := s.w.scheduler.Now()
		healthy := s.healthy
		failures := s.handlerFailures()
		switch err := step(c); {
		case err == nil:
			s.w.committed.Coverage.Steps[name]++
		case s.w.excused(err):
		case !scenario.Transient(err):
			s.fail(fmt.Sprintf("workload %q", load.Name), c, began, err)
			return
		case healthy && actors.CodeOf(err) == actors.CodeFailed && s.handlerFailures() > failures:
			s.fail(fmt.Sprintf("workload %q", load.Name), c, began, fmt.Errorf("a call still fails after the faults have ended: %w", err))
			return
		}
		c.Sleep(pause)
	}
}

// handlerFailures counts the errors and panics of handlers so far.
func (s *scenarioRun) handlerFailures() (n int) {
	for _, m := range s.w.committed.Coverage.Methods {
		n += m.Failed + m.Panicked
	}
	return n
}
