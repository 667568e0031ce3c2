package cmd

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/simdriver"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// simConfig holds the flags of sim.
type simConfig struct {
	simdriver.Job
	seeds      int
	jobs       int
	timeLimit  time.Duration
	shrink     int
	only       string
	report     string
	from       cli.BackupSource
	out        cli.Output
	listPlants bool
	listFaults bool
	// scenarios are the names of --scenario, and selected those that run.
	scenarios, selected []string
	listScenarios       bool
	worker              bool
	strict              bool
	cover               bool
}

func simCommand(env *cli.Env) *cobra.Command {
	var cfg simConfig
	c := &cobra.Command{
		Use:   "sim",
		Short: "Test this program's behaviors on simulated failing clusters",
		Long: `Simulates whole clusters in virtual time. Clients explore the handlers while
nodes crash, links break, disks lose data and clocks drift. Each seed gives a
different cluster and different faults; the same seed always gives the same
run. The simulation checks that

  - replies match what the handlers return, in some valid order
  - every committed turn is deterministic: running it again changes nothing
  - no command, message, timer or task result is lost or applied twice
  - no handler overflows a number, has a runtime error or starts a goroutine

Each seed runs once with generated requests, and once for each scenario of
the program, with its workloads, fakes and invariants.

The verdict is SOUND only if every method and workload succeeded and every
send, timer and task happened. Otherwise it is INCOMPLETE, with a list of what
is missing. It names the invariants that were checked. A run that takes more
real time than --patience is INCOMPLETE too, and exits with 9.

The first failing seed is reduced to the faults and requests that matter, and
reported with a timeline, a picture and a command that repeats it. Exits with
8 then. Tasks (actors.Do) do not run: a scenario's fakes replace them, or the
simulation makes up their results.`,
		Example: `  ringmaster sim
  ringmaster sim --seeds 1000 --kind counter
  ringmaster sim --scenario sales
  ringmaster sim --seed 17 --faults crash,split
  ringmaster sim --strict --hint order.Place.item=tea
  ringmaster sim --cover
  ringmaster sim --plant no-dedup
  ringmaster sim --backup monday.tar`,
		Args: cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error { return runSim(c.Context(), env, &cfg) },
	}
	f := c.Flags()
	f.IntVar(&cfg.seeds, "seeds", 0, "number of seeds to run; default: 20, or 1 with --seed")
	f.Uint64Var(&cfg.Seed, "seed", 0, "first seed; default: 1")
	f.DurationVar(&cfg.Duration, "duration", simdriver.DefaultDuration, "virtual time with faults in each run")
	f.IntVar(&cfg.Nodes, "nodes", 0, "nodes per cluster; default: 3 to 5, depending on the seed")
	f.IntVar(&cfg.Clients, "clients", simdriver.DefaultClients, "number of clients that send generated requests")
	f.IntVar(&cfg.Actors, "actors", simdriver.DefaultActors, "actors of each kind in use at the same time")
	f.StringSliceVar(&cfg.Kinds, "kind", nil, "kinds to simulate; default: all kinds of this program")
	f.StringSliceVar(&cfg.scenarios, "scenario", nil, "scenarios to run, or 'generated' for generated requests; default: all")
	f.BoolVar(&cfg.listScenarios, "list-scenarios", false, "list the scenarios of this program")
	f.StringSliceVar(&cfg.Faults, "faults", nil, "faults to inject (see --list-faults), or none; default: depending on the seed")
	f.StringVar(&cfg.only, "only", "", "inject only these faults, named as in a report, or none")
	f.StringVar(&cfg.Requests, "requests", "", "make only the requests in this file of a report")
	f.StringArrayVar(&cfg.Hints, "hint", nil, "value to try, as kind.Method.field=value, or kind=key for an actor; repeatable")
	f.BoolVar(&cfg.SimpleRequests, "simple-requests", false, "generate no odd values, shaped keys or callers, as in version 0.5")
	f.BoolVar(&cfg.AllowOverflow, "allow-overflow", false, "accept integers that wrap around, as in checksums")
	strictFlag(c, &cfg.strict)
	f.BoolVar(&cfg.cover, "cover", false, "list the lines of handlers that no run reached; needs Go and the source")
	f.Uint64Var(&cfg.Shuffle, "shuffle", 0, "seed for another order of events with the same faults")
	f.StringSliceVar(&cfg.Plant, "plant", nil, "defects to enable in the engine, to test the simulation (see --list-plants)")
	f.BoolVar(&cfg.listPlants, "list-plants", false, "list the defects for --plant")
	f.BoolVar(&cfg.listFaults, "list-faults", false, "list the faults for --faults")
	f.BoolVar(&cfg.Tasks, "tasks", false, "run the tasks that have no fake instead of making up their results")
	f.BoolVar(&cfg.Tasks, "works", false, "the same as --tasks")
	_ = f.MarkHidden("works")
	f.StringVar(&cfg.Backup, "backup", "", "start each run from this backup and call its actors first")
	f.IntVar(&cfg.SampleSize, "sample", 0, "use at most this many actors of the backup; default: all")
	cfg.from.AddFlags(c)
	cfg.from.AddAtFlag(c)
	f.IntVar(&cfg.jobs, "jobs", runtime.GOMAXPROCS(0), "number of concurrent runs, each in its own process")
	f.DurationVar(&cfg.timeLimit, "patience", simdriver.DefaultTimeLimit, "real time limit of one run")
	f.IntVar(&cfg.shrink, "shrink", 200, "number of runs to reduce a failure")
	f.StringVar(&cfg.report, "report", simdriver.DefaultReportDir, "directory for the failure report")
	f.BoolVar(&cfg.worker, "worker", false, "run jobs from standard input")
	_ = f.MarkHidden("worker")
	cli.OfferValues(f, "kind", env.Kinds())
	cli.OfferValues(f, "scenario", append(scenarios.Names(scenarios.WithExamples(env.Scenarios, env.Behaviors)), scenarios.Generated))
	cli.OfferValues(f, "plant", plantNames())
	cli.OfferValues(f, "faults", sim.Classes())
	cfg.out.AddFlags(c)
	return c
}

func runSim(ctx context.Context, env *cli.Env, cfg *simConfig) error {
	switch {
	case cfg.worker:
		return simdriver.Work(ctx, env)
	case cfg.listScenarios:
		return simScenarios(env, cfg)
	case cfg.listPlants:
		return simPlants(env, cfg)
	case cfg.listFaults:
		return simFaults(env, cfg)
	}
	defer env.ReserveOut()()
	defer cfg.from.Close()
	if err := simCheck(ctx, env, cfg); err != nil {
		return err
	}
	driver := &simdriver.Driver{
		Env: env, Selected: cfg.selected, Job: cfg.Job, Workers: cfg.jobs, TimeLimit: cfg.timeLimit, Cover: cfg.cover,
	}
	sum, err := driver.Test(ctx, cfg.seeds, cfg.shrink, cfg.report)
	if err != nil {
		return err
	}
	if err := env.Print(&cfg.out, sum, sum.Print, func() []string { return []string{sum.Verdict} }); err != nil {
		return err
	}
	if sum.Failure != nil {
		return exit.Errorf(exit.Check, "%s failed", sum.Failure.Run())
	}
	if err := sum.RequireFinished(); err != nil {
		return err
	}
	return requireComplete(cfg.strict, sum.Missing)
}

// simCheck validates the flags and sets defaults that depend on other flags.
func simCheck(ctx context.Context, env *cli.Env, cfg *simConfig) error {
	if err := cfg.out.Check(); err != nil {
		return err
	}
	if cfg.seeds == 0 {
		cfg.seeds = 20
		if cfg.Seed != 0 {
			cfg.seeds = 1
		}
	}
	cfg.Seed = max(cfg.Seed, 1)
	cfg.Only = sim.ParseOnly(cfg.only)
	if cfg.seeds < 1 || cfg.jobs < 1 || cfg.Duration <= 0 || cfg.Nodes < 0 || cfg.Clients < 1 || cfg.Actors < 1 || cfg.timeLimit <= 0 {
		return exit.Errorf(exit.Usage, "--seeds, --jobs, --duration, --nodes, --clients, --actors and --patience must be positive")
	}
	if len(env.Behaviors) == 0 {
		return exit.Errorf(exit.Usage, "this program has no behaviors to simulate")
	}
	if err := simdriver.CheckReportDir(cfg.report); err != nil {
		return err
	}
	if cfg.SampleSize < 0 || (cfg.SampleSize > 0 && cfg.Backup == "") {
		return exit.Errorf(exit.Usage, "--sample must be positive, and needs --backup")
	}
	if cfg.from.At.IsSet() && cfg.Backup == "" {
		return exit.Errorf(exit.Usage, "--at needs --backup with the location of the backups and their archive")
	}
	if cfg.Backup != "" {
		found, err := cfg.from.Find(ctx, env, cfg.Backup)
		if err != nil {
			return err
		}
		cfg.Backup, cfg.Identities, cfg.From = found.Location, found.Identities, &cfg.from
	}
	if err := cfg.CheckBackup(ctx, env.Behaviors); err != nil {
		return cli.ExplainBackupError(err)
	}
	if s := cfg.Sample; s != nil {
		env.Say("the sample has %s of %s actors", term.Thousands(int64(s.Actors)), term.Thousands(int64(s.Of)))
	}
	err := errors.Join(known("kind", cfg.Kinds, env.Kinds()),
		known("fault", cfg.Faults, append(sim.Classes(), "none")), known("defect", cfg.Plant, plantNames()))
	if err != nil {
		return err
	}
	if err := cfg.Config(env, nil).Validate(); err != nil {
		return exit.Errorf(exit.Usage, "%w", err)
	}
	cfg.selected, err = cfg.Select(env, cfg.scenarios)
	if err != nil {
		return err
	}
	skipped := slices.DeleteFunc(scenarios.Names(env.Scenarios), func(name string) bool { return slices.Contains(cfg.selected, name) })
	if len(skipped) > 0 && len(cfg.scenarios) == 0 && cfg.Requests == "" {
		env.Say("skipping the scenarios that need more kinds than --kind names: %s", strings.Join(skipped, ", "))
	}
	return nil
}

func plantNames() []string {
	var names []string
	for _, d := range sim.Defects() {
		names = append(names, d.Name)
	}
	return names
}

// known rejects unknown names and suggests the most similar one.
func known(what string, names, all []string) error {
	for _, name := range names {
		if slices.Contains(all, name) {
			continue
		}
		if near := actors.Nearest(name, all); near != "" {
			return exit.Errorf(exit.Usage, "unknown %s %q. Did you mean %q?", what, name, near)
		}
		return exit.Errorf(exit.Usage, "unknown %s %q; use %s", what, name, strings.Join(all, ", "))
	}
	return nil
}
