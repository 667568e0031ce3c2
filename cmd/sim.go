package cmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cluster/sim"
)

// simConfig holds the flags of sim.
type simConfig struct {
	simJob
	seeds      int
	jobs       int
	timeLimit  time.Duration
	shrink     int
	only       string
	report     string
	out        output
	listPlants bool
	listFaults bool
	worker     bool
	strict     bool
}

func (a *app) simCommand() *cobra.Command {
	var h simConfig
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

The verdict is SOUND only if every method succeeded and every send, timer and
task happened. Otherwise it is INCOMPLETE, with a list of what is missing.

The first failing seed is reduced to the faults and requests that matter, and
reported with a timeline, a picture and a command that repeats it. Exits with
8 then. Tasks (actors.Do) do not run: the simulation makes up their results.`,
		Example: `  ringmaster sim
  ringmaster sim --seeds 1000 --kind counter
  ringmaster sim --seed 17 --faults crash,split
  ringmaster sim --strict --hint order.Place.item=tea
  ringmaster sim --plant no-dedup
  ringmaster sim --backup monday.tar`,
		Args: between(0, 0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error { return a.sim(c.Context(), &h) },
	}
	f := c.Flags()
	f.IntVar(&h.seeds, "seeds", 0, "number of seeds to run; default: 20, or 1 with --seed")
	f.Uint64Var(&h.Seed, "seed", 0, "first seed; default: 1")
	f.DurationVar(&h.Duration, "duration", time.Minute, "virtual time with faults in each run")
	f.IntVar(&h.Nodes, "nodes", 0, "nodes per cluster; default: 3 to 5, depending on the seed")
	f.IntVar(&h.Clients, "clients", 6, "number of clients")
	f.IntVar(&h.Actors, "actors", 10, "actors of each kind in use at the same time")
	f.StringSliceVar(&h.Kinds, "kind", nil, "kinds to simulate; default: all kinds of this program")
	f.StringSliceVar(&h.Faults, "faults", nil, "faults to inject (see --list-faults), or none; default: depending on the seed")
	f.StringVar(&h.only, "only", "", "inject only these faults, named as in a report, or none")
	f.StringVar(&h.Requests, "requests", "", "make only the requests in this file of a report")
	f.StringArrayVar(&h.Hints, "hint", nil, "value to try, as kind.Method.field=value, or kind=key for an actor; repeatable")
	f.BoolVar(&h.Overflow, "allow-overflow", false, "accept integers that wrap around, as in checksums")
	strictFlag(c, &h.strict)
	f.Uint64Var(&h.Shuffle, "shuffle", 0, "seed for another order of events with the same faults")
	f.StringSliceVar(&h.Plant, "plant", nil, "defects to enable in the engine, to test the simulation (see --list-plants)")
	f.BoolVar(&h.listPlants, "list-plants", false, "list the defects for --plant")
	f.BoolVar(&h.listFaults, "list-faults", false, "list the faults for --faults")
	f.BoolVar(&h.Works, "tasks", false, "run the tasks of the behaviors instead of making up their results")
	f.BoolVar(&h.Works, "works", false, "the same as --tasks")
	_ = f.MarkHidden("works")
	f.StringVar(&h.Backup, "backup", "", "start each run from this backup and call its actors first")
	f.IntVar(&h.jobs, "jobs", runtime.GOMAXPROCS(0), "number of concurrent runs, each in its own process")
	f.DurationVar(&h.timeLimit, "patience", 10*time.Minute, "real time limit of one run")
	f.IntVar(&h.shrink, "shrink", 200, "number of runs to reduce a failure")
	f.StringVar(&h.report, "report", "ringmaster-sim", "directory for the failure report")
	f.BoolVar(&h.worker, "worker", false, "run jobs from standard input")
	_ = f.MarkHidden("worker")
	complete := func(flag string, names []string) {
		_ = c.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp))
	}
	complete("kind", a.simKinds())
	complete("plant", plantNames())
	complete("faults", sim.Classes())
	h.out.flags(c)
	return c
}

func (a *app) sim(ctx context.Context, h *simConfig) error {
	switch {
	case h.worker:
		return a.simWork(ctx)
	case h.listPlants:
		return a.simPlants(h)
	case h.listFaults:
		return a.simFaults(h)
	}
	if err := a.simCheck(h); err != nil {
		return err
	}
	seeds := make([]uint64, h.seeds)
	for i := range seeds {
		seeds[i] = h.Seed + uint64(i)
	}
	executable, err := a.program.Restartable(ctx, "sim")
	if err != nil {
		return err
	}
	worker := slices.Concat([]string{executable}, a.program.Prefix, []string{"sim", "--worker"})
	pool := &simPool{app: a, worker: worker, job: h.simJob, jobs: h.jobs, timeLimit: h.timeLimit}
	sum, err := pool.run(ctx, seeds)
	if err != nil {
		return err
	}
	if sum.Failure != nil {
		a.simExplain(h, sum.Failure)
	}
	if err := a.print(&h.out, sum, func(p *page) { sum.text(p) }, func() []string { return []string{sum.Verdict} }); err != nil {
		return err
	}
	if sum.Failure != nil {
		return exitf(ExitCheck, "seed %d failed", sum.Failure.Seed)
	}
	return requireComplete(h.strict, sum.Missing)
}

// simCheck validates the flags and sets defaults that depend on other flags.
func (a *app) simCheck(h *simConfig) error {
	if err := h.out.check(); err != nil {
		return err
	}
	if h.seeds == 0 {
		h.seeds = 20
		if h.Seed != 0 {
			h.seeds = 1
		}
	}
	h.Seed = max(h.Seed, 1)
	h.Only = sim.ParseOnly(h.only)
	if h.seeds < 1 || h.jobs < 1 || h.Duration <= 0 || h.Nodes < 0 || h.Clients < 1 || h.Actors < 1 || h.timeLimit <= 0 {
		return exitf(ExitUsage, "--seeds, --jobs, --duration, --nodes, --clients, --actors and --patience must be positive")
	}
	if len(a.behaviors) == 0 {
		return exitf(ExitUsage, "this program has no behaviors to simulate")
	}
	if err := a.simFits(h); err != nil {
		return err
	}
	err := errors.Join(known("kind", h.Kinds, a.simKinds()), known("fault", h.Faults, append(sim.Classes(), "none")), known("defect", h.Plant, plantNames()))
	if err != nil {
		return err
	}
	if err := a.simConfigOf(h.simJob, nil).Validate(); err != nil {
		return exitf(ExitUsage, "%w", err)
	}
	return nil
}

func (a *app) simKinds() []string {
	var kinds []string
	for _, b := range a.behaviors {
		kinds = append(kinds, b.Kind())
	}
	return kinds
}

func plantNames() []string {
	var names []string
	for _, d := range sim.Defects() {
		names = append(names, d.Name)
	}
	return names
}

// simFits rejects a damaged backup, and one with kinds that this run does not include.
func (a *app) simFits(h *simConfig) error {
	if h.Backup == "" {
		return nil
	}
	r, err := backup.Open(h.Backup)
	if err != nil {
		return err
	}
	defer r.Close()
	report, err := backup.Verify(r)
	if err != nil {
		return err
	}
	if len(report.Problems) > 0 {
		return exitf(ExitCheck, "the backup is damaged or incomplete: %s", report.Problems[0])
	}
	for _, k := range r.Manifest().GetKinds() {
		runs := slices.ContainsFunc(a.behaviors, func(b *actors.Behavior) bool {
			return b.Kind() == k.GetKind() && b.Version() >= k.GetVersion() && (len(h.Kinds) == 0 || slices.Contains(h.Kinds, b.Kind()))
		})
		if !runs && !actors.ReservedKind(k.GetKind()) {
			return exitf(ExitUsage, "the backup has actors of kind %[2]q version %[1]d, which this program does not run", k.GetVersion(), k.GetKind())
		}
	}
	return nil
}

// known rejects unknown names and suggests the most similar one.
func known(what string, names, all []string) error {
	for _, name := range names {
		if slices.Contains(all, name) {
			continue
		}
		if near := actors.Nearest(name, all); near != "" {
			return exitf(ExitUsage, "unknown %s %q. Did you mean %q?", what, name, near)
		}
		return exitf(ExitUsage, "unknown %s %q; use %s", what, name, strings.Join(all, ", "))
	}
	return nil
}

func (a *app) simPlants(h *simConfig) error {
	type plant struct {
		Name   string `json:"name"`
		Breaks string `json:"breaks"`
		Needs  string `json:"needs"`
	}
	var list []plant
	for _, d := range sim.Defects() {
		list = append(list, plant{d.Name, d.Breaks, string(d.Needs)})
	}
	return a.print(&h.out, list, func(p *page) {
		rows := make([][]string, len(list))
		for i, d := range list {
			rows[i] = []string{d.Name, d.Needs, d.Breaks}
		}
		p.table([]string{"DEFECT", "NEEDS", "VIOLATES"}, rows)
	}, plantNames)
}

func (a *app) simFaults(h *simConfig) error {
	names := sim.Classes()
	return a.print(&h.out, names, func(p *page) {
		for _, name := range names {
			p.linef("%s", name)
		}
	}, func() []string { return names })
}

// simExplain reduces a failure and writes its report.
func (a *app) simExplain(h *simConfig, f *simFailure) {
	f.Again = a.pasteable(h.command(f.run.Repeat))
	if f.run.Lost {
		return // the run ended its process, and would end this one
	}
	a.say("seed %d failed: %s", f.Seed, f.Violations[0])
	job := h.simJob
	job.Seed = f.Seed
	b, done, err := openedBackup(job.Backup)
	if err != nil {
		a.say("%v", err)
		return
	}
	defer done()
	cfg := a.simConfigOf(job, b)
	var r *sim.Result
	if h.shrink > 0 {
		a.say("reducing the failure in up to %d runs", h.shrink)
		_, r = sim.Shrink(cfg, nil, h.shrink)
	} else {
		r = sim.Run(cfg, nil)
	}
	if r.OK() {
		f.Timeline = []string{"the seed does not fail when run again in another process: something other than the seed affects the run"}
		return
	}
	f.FaultsBefore, f.Faults = f.run.faults(), r.Schedule
	f.RequestsBefore, f.Requests, f.Actors = f.run.Requests, r.Requests, r.Involved()
	path, err := r.Write(h.report)
	f.Violations, f.Timeline, f.Again = r.Violations, r.Timeline(), a.pasteable(h.command(r.Repeat))
	if err != nil {
		a.say("%v", err)
		return
	}
	f.Report, f.Picture = path, ""
	if picture := r.Picture(); picture != "" {
		f.Picture = filepath.Join(path, picture)
	}
}

// command converts the test flags that repeat a run to a command line.
func (h *simConfig) command(repeat string) string {
	repeat, requests, scripted := strings.Cut(repeat, " -sim.requests=") // the last flag, already quoted
	flags := strings.Fields(strings.ReplaceAll(" "+repeat, " -sim.", " --"))
	add := func(name, value string) {
		if !slices.ContainsFunc(flags, func(f string) bool { return strings.HasPrefix(f, "--"+name+"=") }) {
			flags = append(flags, "--"+name+"="+quoted(value))
		}
	}
	if h.Duration != time.Minute {
		add("duration", h.Duration.String())
	}
	if h.Nodes != 0 {
		add("nodes", fmt.Sprint(h.Nodes))
	}
	if h.Clients != 6 {
		add("clients", fmt.Sprint(h.Clients))
	}
	if h.Actors != 10 {
		add("actors", fmt.Sprint(h.Actors))
	}
	if len(h.Kinds) > 0 {
		add("kind", strings.Join(h.Kinds, ","))
	}
	if len(h.Faults) > 0 {
		add("faults", strings.Join(h.Faults, ","))
	}
	if h.Works {
		add("tasks", "true")
	}
	if h.Backup != "" {
		add("backup", h.Backup)
	}
	if h.Overflow {
		add("allow-overflow", "true")
	}
	for _, hint := range h.Hints {
		flags = append(flags, "--hint="+quoted(hint))
	}
	if scripted {
		flags = append(flags, "--requests="+requests)
	}
	return ownName + " sim " + strings.Join(flags, " ")
}
