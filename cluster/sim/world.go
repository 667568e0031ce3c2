package sim

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/deploy"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/faults"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/launch"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/internal/simview"
)

// World is a simulated cluster with its network, disks, clocks and clients. One goroutine
// runs all of it, including the bodies of clients and of the test.
type World struct {
	*core
	nodes       *launch.Launcher
	clients     *clientEnv
	crashPoints *crashPoints
	settler     *settler
	final       *finalChecks
}

// core has the parts of a run that the test, its clients and its checks all use.
type core struct {
	cfg       Config
	scheduler *virtual.Scheduler
	journal   *journal.Journal
	fleet     *machine.Fleet
	faults    *faults.Injector
	history   *consistency.History
	// committed has all entries that partitions committed.
	committed *committed.Log
	// scenario is nil without [Config].Scenario.
	scenario *scenarioRun
	// rollout is nil unless the run has a deploy.
	rollout *deploy.Rollout
	// director runs the test's body, and then the second phase.
	director *virtual.Process
}

// launcher starts the program of a machine. Tests of the simulator replace the engine with it.
type launcher func(w *World, h *machine.Host, l *machine.Life) (machine.Program, error)

func launchNode(w *World, h *machine.Host, l *machine.Life) (machine.Program, error) {
	return w.nodes.Start(h, l)
}

// newWorld creates and connects the parts of a run. All machines are down.
func newWorld(cfg Config, start launcher) *World {
	streams := virtual.NewStreams(cfg.Seed, cfg.Shuffle)
	scheduler := virtual.NewScheduler(streams.Schedule, cfg.Trace)
	w := &World{
		core: &core{cfg: cfg, scheduler: scheduler, journal: journal.New(scheduler.Elapsed, cfg.Trace), history: &consistency.History{}},
	}
	epoch := machine.StartOfTime
	if cfg.Backup != nil {
		epoch = cfg.Backup.Manifest().GetTime()
	}
	audit := ringaudit.New(ringaudit.Config{
		Scheduler: scheduler, Journal: w.journal,
		Partitions: cfg.Partitions, SharedLogs: cfg.SharedLogs, ReplaceAfter: cfg.OwnerLimits.ReplaceAfter,
	})
	w.fleet = machine.NewFleet(machine.Config{
		Scheduler: scheduler, Journal: w.journal, Random: &streams, Ring: audit,
		Logger: cfg.Logger, Epoch: epoch, Tick: cfg.Tick, Plant: cfg.Plant, SizedDisks: cfg.OwnerLimits.SplitBytes > 0,
		Engine: func(node int) (machine.DiskEngine, error) { return forDisk(cfg.Engine(node)) },
		Launch: func(h *machine.Host, l *machine.Life) (machine.Program, error) { return start(w, h, l) },
	})
	for range cfg.Nodes {
		w.fleet.Add(cfg.Expect)
	}
	w.committed = committed.New(auditedFleet{w.fleet}, cfg.Partitions, cfg.Behaviors, w.history,
		committed.Options{Previous: cfg.Previous, Unchecked: cfg.Unjudged})
	w.nodes = launch.New(launch.Config{
		Seed: cfg.Seed, Partitions: cfg.Partitions, Replicas: cfg.Replicas, SharedLogs: cfg.SharedLogs, Manual: cfg.Manual,
		Behaviors: cfg.Behaviors, Swarm: cfg.Faults.Swarm, AwaitRestore: cfg.Backup != nil,
		Limits: cfg.Limits, CoordinatorLimits: cfg.CoordinatorLimits, OwnerLimits: cfg.OwnerLimits,
		Zones: cfg.zones, MasterZones: cfg.masterZones,
	}, w.fleet, w.committed)
	w.deploy(cfg.Behaviors)
	w.prepareDeploy()
	w.faults = faults.New(faults.Config{
		Seed: cfg.Seed, Swarm: cfg.Faults.Swarm, Every: cfg.Faults.Every, Only: cfg.Faults.Only,
		Behaviors: cfg.Behaviors, TurnTimes: w.nodes.TurnTimes,
	}, w.fleet)
	w.clients = newClientEnv(w.core)
	w.clients.context = simview.With(context.Background(), inspector{w})
	w.nodes.TaskClient = w.clients.forTasks
	w.crashPoints = &crashPoints{fleet: w.fleet, faults: w.faults, steps: map[string]bool{}}
	w.settler = &settler{core: w.core, clients: w.clients}
	w.final = &finalChecks{core: w.core, clients: w.clients, settler: w.settler}
	w.fleet.OnCrash, w.fleet.OnStep = w.clients.nodeCrashed, w.crashPoints.step
	return w
}

// deploy sets the behaviors of the nodes that start from now on. Unlike those of Config.Previous,
// they must have the methods and messages of Config.Behaviors.
func (w *World) deploy(behaviors []*actors.Behavior) { w.nodes.Behaviors = w.observed(behaviors) }

// observed returns copies of behaviors that report their turns and tasks to the checks.
func (w *World) observed(behaviors []*actors.Behavior) (copies []*actors.Behavior) {
	for _, b := range behaviors {
		observed := b.Observed(func(x *actors.Execution) { w.executed(b, x) })
		observed.SetFaults(libraryFaults{w.core})
		for _, task := range b.Works() {
			copied, _ := observed.Work(task.Name)
			copied.Replace(func(ctx context.Context, payload []byte) ([]byte, error) {
				end := w.committed.Attempted(actors.RunningTask(ctx), payload)
				result, err := w.runTask(ctx, task, payload)
				if !w.scheduler.Stopped() { // the end of the run unwinds the attempts of crashed nodes
					end(result, err)
				}
				return result, err
			})
		}
		copies = append(copies, observed)
	}
	return copies
}

// executed checks and records a run of a handler on a node.
func (w *World) executed(b *actors.Behavior, x *actors.Execution) {
	w.committed.Executed(b, x)
	m := x.Input.Method
	if f := record.FailureOf(x); f != nil {
		w.committed.Failed(x.Actor, x.Input, f)
		w.clients.checkFailure(x.Actor, m, x.Input.Payload, f)
	}
	if !m.Query {
		w.nodes.TurnTimes.Spend(x.Actor.Kind)
	}
}

// auditedFleet shows the machines to the log of committed entries.
type auditedFleet struct{ *machine.Fleet }

func (f auditedFleet) Now() int64 { return f.Scheduler.Now() }

func (f auditedFleet) LatestClock() int64 { return f.Clocks.Latest() }

func (f auditedFleet) MasterSince(partition uint64, at int64) bool {
	return f.Ring.Masters.Since(partition, at)
}

func (f auditedFleet) Stamped(time int64) { f.Clocks.Stamped(time) }

func (f auditedFleet) TableChanged(t *committed.Turn) { f.Ring.Changed(t) }

func (f auditedFleet) Violate(guarantee, format string, args ...any) {
	f.Journal.Violate(guarantee, format, args...)
}

func (f auditedFleet) Blame(at int64, actor actors.ActorID) {
	f.Journal.Blame(journal.Culprit{At: time.Duration(at), Actors: []actors.ActorID{actor}})
}

func (f auditedFleet) Reached(state string) { f.Journal.Probe(state) }
