package cmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/chaos"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cmd/internal/bench"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// chaosConfig holds the flags of chaos.
type chaosConfig struct {
	chaos.Config
	processes chaos.ProcessConfig
	scenarios []string
	addrs     []string
	report    string
	receipts  string
	// networks is set if each node gets its own network namespace.
	networks bool
	out      cli.Output
	list     bool
	strict   bool
	// hasScenarios is set if the program has any, selected or not.
	hasScenarios bool
}

func chaosCommand(env *cli.Env) *cobra.Command {
	var cfg chaosConfig
	c := &cobra.Command{
		Use:   "chaos",
		Short: "Inject faults into a loaded cluster and verify its data",
		Long: `Starts a cluster of processes on this machine and keeps it under load while it
kills, pauses, isolates, slows down, wipes, adds and removes nodes and injects
disk and clock faults. Then it verifies that every acknowledged command was
applied exactly once and that all replies are consistent with the handlers.

Each scenario of the program runs on a new cluster, and a run with generated
requests comes last. --duration is divided among these runs. A task is
replaced by the scenario's fake, or gets a made-up result if it has no fake.
So tasks reach no real service, unless you pass --tasks.

With --addr, it injects network, disk and clock faults into a running cluster
whose nodes were started with --allow-chaos.

The seed determines the faults. Exits with 8 if the data is wrong. With
-o wide, a failed scenario's timeline is longer and has the engine's turns.`,
		Example: `  ringmaster chaos --nodes 5 --duration 10m
  ringmaster chaos --workload bank,lock --fault kill,split --seed 7
  ringmaster chaos --scenario sales --duration 5m
  ringmaster chaos --list`,
		Args: cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error { return runChaos(c.Context(), env, &cfg) },
	}
	f := c.Flags()
	f.IntVar(&cfg.processes.Nodes, "nodes", 5, "number of nodes to start")
	f.IntVar(&cfg.processes.Partitions, "partitions", 16, "number of partitions")
	f.IntVar(&cfg.processes.Replicas, "replicas", 3, "replicas per partition")
	cli.NonZero(f, "partitions")
	cli.NonZero(f, "replicas")
	f.StringVar(&cfg.processes.Dir, "data-dir", "", "directory for data and logs; default: a temporary one, kept after a failure")
	f.Var(cli.AddressesFlag(&cfg.addrs, nil), "addr", "client addresses of a running cluster to test")
	cli.OnlyGiven(f, "addr")
	f.DurationVar(&cfg.Duration, "duration", time.Minute, "duration of the faults")
	f.Uint64Var(&cfg.Seed, "seed", 0, "seed for the faults; default: random")
	f.StringSliceVar(&cfg.Workloads, "workload", nil, "workloads to run (see --list); default: all")
	f.StringArrayVar(&cfg.Hints, "hint", nil, "value to try, as kind.Method.field=value, or kind=key for an actor; repeatable")
	f.StringSliceVar(&cfg.scenarios, "scenario", nil,
		"scenarios to run (see --list); 'generated': the workloads; default: all, or none with --workload")
	f.BoolVar(&cfg.Tasks, "tasks", false, "run the tasks that have no fake instead of making up their results")
	f.StringSliceVar(&cfg.Faults, "fault", nil, "faults to inject (see --list); default: all")
	f.IntVar(&cfg.Clients, "clients", 24, "number of concurrent clients; scenarios with workloads have their own")
	f.DurationVar(&cfg.Thinking, "thinking", 5*time.Millisecond, "mean pause of a client between two calls, or two steps of a scenario")
	f.IntVar(&cfg.Actors, "actors", 4, "actors of each workload in use at the same time")
	f.StringVar(&cfg.report, "report", "", "file for the HTML report; default: chaos-SEED.html; '-': none")
	f.StringVar(&cfg.receipts, "receipts", "", "write receipts of acknowledged commands to this file, for 'ringmaster audit'")
	f.BoolVar(&cfg.networks, "networks", false,
		"run each node in its own network namespace, so that the kernel drops packets; needs root, ip and nft")
	f.BoolVar(&cfg.list, "list", false, "list scenarios, workloads and faults")
	strictFlag(c, &cfg.strict)
	cfg.out.AddFlags(c)
	return c
}

func runChaos(ctx context.Context, env *cli.Env, cfg *chaosConfig) (err error) {
	if err := cfg.out.Check(); err != nil {
		return err
	}
	cfg.Behaviors, cfg.hasScenarios = env.Behaviors, len(env.Scenarios) > 0
	cfg.Wide = cfg.out.Format == "wide"
	if cfg.list {
		return chaosList(env, cfg)
	}
	if cfg.Duration <= 0 || cfg.processes.Nodes < 1 || cfg.Clients < 1 || cfg.Thinking <= 0 || cfg.Actors < 1 {
		return exit.Errorf(exit.Usage, "--duration, --nodes, --clients, --thinking and --actors must be positive")
	}
	if cfg.networks && len(cfg.addrs) > 0 {
		return exit.Errorf(exit.Usage, "--networks and --addr are mutually exclusive")
	}
	if err := cfg.selectScenarios(env); err != nil {
		return exit.With(exit.Usage, err)
	}
	if cfg.Seed == 0 {
		cfg.Seed = 1 + rand.Uint64N(1_000_000) // short enough to type
	}
	cfg.report = cmp.Or(cfg.report, fmt.Sprintf("chaos-%d.html", cfg.Seed))
	if cfg.report != "-" {
		if err := cli.CheckOutputFile("report", cfg.report); err != nil {
			return err
		}
	}
	if cfg.networks {
		if err := enterNetworks(env, cfg); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, cfg.processes.Namespaces.Remove()) }()
	}
	defer env.ReserveOut()()
	file, err := bench.CreateReceipts(cfg.receipts)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	if file != nil {
		cfg.Receipt = file.Add
	}
	end, err := chaosTarget(ctx, env, cfg)
	if err != nil {
		return err
	}
	sound := false
	defer func() { err = errors.Join(err, end(sound)) }()
	load := term.Quantity(cfg.Clients, "client")
	if cfg.OnlyScenarios {
		load = term.Quantity(len(cfg.Scenarios), "scenario")
	}
	env.Say("chaos: seed %d, %s, %s, %v", cfg.Seed, term.Quantity(len(cfg.Target.Nodes()), "node"), load, cfg.Duration)
	cfg.Report = func(e chaos.Event) {
		e.Text, _, _ = strings.Cut(e.Text, "\n") // only the first line
		env.Say("%s", e)
	}
	result, err := chaos.Run(ctx, cfg.Config)
	if err != nil {
		return err
	}
	reportErr := chaosReport(env, cfg, result)
	if reportErr != nil { // the verdict matters more
		cfg.report = "-"
		defer func() { err = errors.Join(err, reportErr) }()
	}
	if err := env.Print(&cfg.out, result, func(p *term.Page) {
		chaosText(p, result, cfg)
	}, func() []string { return []string{result.Verdict()} }); err != nil {
		return err
	}
	sound = result.Sound
	switch {
	case len(result.Violations) > 0:
		return exit.Errorf(exit.Check, "%s", result.Verdict())
	case !result.Sound:
		return exit.Errorf(exit.Failed, "%s", result.Verdict())
	}
	return requireComplete(cfg.strict, result.Missing)
}

// selectScenarios applies --scenario.
func (cfg *chaosConfig) selectScenarios(env *cli.Env) (err error) {
	for _, s := range env.Scenarios {
		isWorkload := chaos.Workloads()[s.Name] != "" || env.Behavior(s.Name) != nil
		if !isWorkload && slices.Contains(cfg.Workloads, s.Name) {
			return fmt.Errorf("%q is a scenario; use --scenario instead of --workload", s.Name)
		}
	}
	if len(cfg.scenarios) == 0 && len(cfg.Workloads) > 0 {
		return nil
	}
	cfg.Scenarios, err = scenarios.Select(env.Scenarios, cfg.scenarios, nil, env.Behaviors)
	if err != nil {
		return err
	}
	cfg.OnlyScenarios = len(cfg.scenarios) > 0 && len(cfg.Workloads) == 0 && !slices.Contains(cfg.scenarios, scenarios.Generated)
	return scenarios.Validate(cfg.Scenarios, env.Behaviors)
}

// routerVariable passes the name of the router's namespace to the process that runs in it.
const routerVariable = "RINGMASTER_CHAOS_ROUTER"

// addedNodesMax is how many nodes a run can add.
const addedNodesMax = 3

// enterNetworks creates the network namespaces and restarts this process in the one of the
// router. It returns only in the restarted process or after an error.
func enterNetworks(env *cli.Env, cfg *chaosConfig) error {
	hosts := cfg.processes.Nodes + addedNodesMax
	if router, inside := env.Getenv(routerVariable); inside {
		cfg.processes.Namespaces = chaos.EnterNamespaces(router, hosts)
		return nil
	}
	spaces, err := chaos.MakeNamespaces(hosts)
	if err == nil {
		var executable string
		executable, err = os.Executable()
		if err == nil {
			err = spaces.Become(executable, os.Args[1:], append(os.Environ(), routerVariable+"="+spaces.Router()))
		}
	}
	return errors.Join(err, spaces.Remove())
}

// chaosTarget connects to the cluster or starts one. The returned function stops it.
func chaosTarget(ctx context.Context, env *cli.Env, cfg *chaosConfig) (end func(sound bool) error, err error) {
	if len(cfg.addrs) > 0 {
		cfg.Target, err = chaos.NewRemote(ctx, cfg.addrs)
		return func(bool) error { return nil }, err
	}
	cfg.processes.Program, err = env.Program.Restartable(ctx, "node")
	if err != nil {
		return nil, err
	}
	cfg.processes.Prefix, cfg.processes.Record, cfg.processes.ForwardTasks = env.Program.Prefix, true, true
	temporary := cfg.processes.Dir == ""
	if temporary {
		cfg.processes.Dir, err = os.MkdirTemp("", "ringmaster-chaos-")
		if err != nil {
			return nil, fmt.Errorf("create a directory for the nodes: %w", err)
		}
	}
	processes, err := chaos.StartProcesses(ctx, cfg.processes)
	if err != nil {
		return nil, errors.Join(err, processes.Close())
	}
	cfg.Target = processes
	return func(sound bool) error {
		err := processes.Close()
		if temporary && sound {
			return errors.Join(err, files.RemoveAll(cfg.processes.Dir))
		}
		env.Say("data and logs of the nodes: %s", cfg.processes.Dir)
		return err
	}, nil
}

// command returns the command that repeats the run.
func (cfg *chaosConfig) command() string {
	parts := []string{
		term.DefaultProgram + " chaos", fmt.Sprintf("--seed %d --duration %v --clients %d --thinking %v --actors %d",
			cfg.Seed, cfg.Duration, cfg.Clients, cfg.Thinking, cfg.Actors),
	}
	if len(cfg.addrs) > 0 {
		parts = append(parts, "--addr "+term.Quote(strings.Join(cfg.addrs, ",")))
	} else {
		parts = append(parts,
			fmt.Sprintf("--nodes %d --partitions %d --replicas %d", cfg.processes.Nodes, cfg.processes.Partitions, cfg.processes.Replicas))
	}
	if cfg.networks {
		parts = append(parts, "--networks")
	}
	if len(cfg.scenarios) > 0 {
		parts = append(parts, "--scenario "+strings.Join(cfg.scenarios, ","))
	}
	if cfg.Tasks {
		parts = append(parts, "--tasks")
	}
	if len(cfg.Workloads) > 0 {
		parts = append(parts, "--workload "+strings.Join(cfg.Workloads, ","))
	}
	for _, hint := range cfg.Hints {
		parts = append(parts, "--hint "+term.Quote(hint))
	}
	if len(cfg.Faults) > 0 {
		parts = append(parts, "--fault "+strings.Join(cfg.Faults, ","))
	}
	return strings.Join(parts, " ")
}

// chaosReport writes the HTML report and its pictures.
func chaosReport(env *cli.Env, cfg *chaosConfig, result *chaos.Result) (err error) {
	if cfg.report == "-" {
		return nil
	}
	pictures, err := result.Draw(filepath.Dir(cfg.report))
	if err != nil {
		return err
	}
	f, err := os.Create(cfg.report)
	if err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return result.WriteReport(f, env.Pasteable(cfg.command()), pictures)
}

func chaosText(p *term.Page, r *chaos.Result, cfg *chaosConfig) {
	tint := term.Green
	if !r.Sound {
		tint = term.Red
	} else if len(r.Missing) > 0 {
		tint = term.Yellow
	}
	p.Linef("%s", p.Paint(tint, r.Verdict()))
	p.Linef("  calls    %s succeeded   %s refused   %s unknown   p50 %.1f ms   p99 %.1f ms",
		term.Thousands(int64(r.Acked)), term.Thousands(int64(r.Refused)),
		term.Thousands(int64(r.Unknown)), r.P50Ms, r.P99Ms)
	p.Linef("  verified %s operations on %s actors; %s", term.Thousands(int64(r.JudgedOps)), term.Thousands(int64(r.Judged)), chaosLoad(r))
	if r.Replayed > 0 {
		p.Linef("  log      %s turns replayed; %s updates of live queries and %s stored states compared", term.Thousands(int64(r.Replayed)),
			term.Thousands(int64(r.LiveUpdates)), term.Thousands(int64(r.StoredStates)))
	}
	var counts []string
	for _, name := range slices.Sorted(maps.Keys(r.Faults)) {
		counts = append(counts, fmt.Sprintf("%s %d", name, r.Faults[name]))
	}
	p.Linef("  faults   %s", strings.Join(counts, "   "))
	if len(r.Outages) > 0 {
		o := r.Outages[0]
		p.Linef("  outage   at most %d ms, for %s at %.1f s", o.For.Milliseconds(), term.Printable(o.Actor), o.From.Seconds())
	}
	for _, text := range r.Skipped {
		p.Linef("  %s", text)
	}
	const shown = 3
	all := append(slices.Clone(r.Violations), r.Undecided...)
	for _, v := range all[:min(len(all), shown)] {
		p.Data("  - " + v)
	}
	if len(all) > shown {
		p.Linef("  - and %d more", len(all)-shown)
	}
	if len(r.Failures) == 0 { // a failure ends the run, so most of the program may not have run
		p.Paragraphs(r.Coverage.Table(), chaosBasis(r, cfg), r.Coverage.Findings())
	}
	if len(r.Missing) > 0 && r.Sound {
		p.Paragraphs([]string{"Here, generated requests have no callers, and join no actor. Those of sim do."})
	}
	p.Linef("")
	if cfg.report != "-" {
		p.Linef("  report   %s", cfg.report)
	}
	p.Linef("  repeat   %s", cfg.command())
}

// chaosBasis returns what the verdict rests on. The verdict itself says if that includes no invariant.
func chaosBasis(r *chaos.Result, cfg *chaosConfig) []string {
	if len(r.Violations) > 0 {
		return nil
	}
	lines := r.Coverage.Basis()
	if len(r.Coverage.Invariants) > 0 {
		return lines
	}
	advice := len(lines) - len(new(coverage.Report).Basis()) // an empty report has only the advice
	if len(r.Scenarios) == 0 && cfg.hasScenarios {
		return append(lines[:advice], "None of the program's scenarios ran; --list names them.")
	}
	return append(lines[:advice], "To check your own rules, give a scenario an invariant (docs/guides/scenarios.md).")
}

// chaosLoad names the scenarios and workloads of a run.
func chaosLoad(r *chaos.Result) string {
	var parts []string
	if len(r.Scenarios) > 0 {
		parts = append(parts, "scenarios: "+strings.Join(r.Scenarios, ", "))
	}
	if len(r.Workloads) > 0 {
		parts = append(parts, "workloads: "+strings.Join(r.Workloads, ", "))
	}
	return strings.Join(parts, "; ")
}

// chaosList lists scenarios, workloads and faults.
func chaosList(env *cli.Env, cfg *chaosConfig) error {
	type item struct {
		Name  string `json:"name"`
		About string `json:"about"`
	}
	lists := struct {
		Scenarios []item `json:"scenarios"`
		Workloads []item `json:"workloads"`
		Faults    []item `json:"faults"`
	}{Scenarios: []item{}}
	for _, s := range env.Scenarios {
		run, err := scenarios.Trial(s, env.Behaviors)
		if err != nil {
			return exit.With(exit.Usage, err)
		}
		lists.Scenarios = append(lists.Scenarios, item{s.Name, fmt.Sprintf("%s, %s, %s", term.Quantity(len(run.Workloads), "workload"),
			term.Quantity(len(run.Invariants), "invariant"), term.Quantity(len(run.Fakes), "fake"))})
	}
	for name, about := range chaos.Workloads() {
		lists.Workloads = append(lists.Workloads, item{name, about})
	}
	for name, about := range chaos.Faults() {
		lists.Faults = append(lists.Faults, item{name, about})
	}
	byName := func(x, y item) int { return cmp.Compare(x.Name, y.Name) }
	slices.SortStableFunc(lists.Workloads, byName)
	slices.SortStableFunc(lists.Faults, byName)
	names := cli.Names(slices.Concat(lists.Scenarios, lists.Workloads, lists.Faults), func(i item) string { return i.Name })
	return env.Print(&cfg.out, lists, func(p *term.Page) {
		if len(lists.Scenarios) > 0 {
			p.Linef("scenarios")
		}
		for _, i := range lists.Scenarios {
			p.Linef("  %-11s %s", i.Name, i.About)
		}
		p.Linef("workloads")
		for _, i := range lists.Workloads {
			p.Linef("  %-11s %s", i.Name, i.About)
		}
		p.Linef("faults")
		for _, i := range lists.Faults {
			p.Linef("  %-11s %s", i.Name, i.About)
		}
	}, names)
}
