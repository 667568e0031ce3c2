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
)

// chaosConfig holds the flags of chaos.
type chaosConfig struct {
	chaos.Config
	processes chaos.ProcessConfig
	addrs     []string
	report    string
	receipts  string
	// networks is set if each node gets its own network namespace.
	networks bool
	out      output
	list     bool
	strict   bool
}

func (a *app) chaosCommand() *cobra.Command {
	var h chaosConfig
	c := &cobra.Command{
		Use:   "chaos",
		Short: "Inject faults into a loaded cluster and verify its data",
		Long: `Starts a cluster of processes on this machine and keeps it under load while it
kills, pauses, isolates, slows down, wipes, adds and removes nodes and injects
disk and clock faults. Then it verifies that every acknowledged command was
applied exactly once and that all replies are consistent with the handlers.

With --addr, it injects network, disk and clock faults into a running cluster
whose nodes were started with --allow-chaos.

The seed determines the faults. Exits with 8 if the data is wrong.`,
		Example: `  ringmaster chaos --nodes 5 --duration 10m
  ringmaster chaos --workload bank,lock --fault kill,split --seed 7
  ringmaster chaos --list`,
		Args: between(0, 0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error { return a.chaos(c.Context(), &h) },
	}
	f := c.Flags()
	f.IntVar(&h.processes.Nodes, "nodes", 5, "number of nodes to start")
	f.IntVar(&h.processes.Partitions, "partitions", 16, "number of partitions")
	f.IntVar(&h.processes.Replicas, "replicas", 3, "replicas per partition")
	f.StringVar(&h.processes.Dir, "data-dir", "", "directory for data and logs; default: a temporary one, kept after a failure")
	f.Var(&addressList{to: &h.addrs}, "addr", "client addresses of a running cluster to test")
	onlyGiven(f, "addr")
	f.DurationVar(&h.Duration, "duration", time.Minute, "duration of the faults")
	f.Uint64Var(&h.Seed, "seed", 0, "seed for the faults; default: random")
	f.StringSliceVar(&h.Workloads, "workload", nil, "workloads to run (see --list); default: all")
	f.StringSliceVar(&h.Faults, "fault", nil, "faults to inject (see --list); default: all")
	f.IntVar(&h.Clients, "clients", 24, "number of concurrent clients")
	f.DurationVar(&h.Thinking, "thinking", 5*time.Millisecond, "mean pause of a client between two calls")
	f.IntVar(&h.Actors, "actors", 4, "actors of each workload in use at the same time")
	f.StringVar(&h.report, "report", "", "file for the HTML report; default: chaos-SEED.html; '-': none")
	f.StringVar(&h.receipts, "receipts", "", "write receipts of acknowledged commands to this file, for 'ringmaster audit'")
	f.BoolVar(&h.networks, "networks", false, "run each node in its own network namespace, so that the kernel drops packets; needs root, ip and nft")
	f.BoolVar(&h.list, "list", false, "list workloads and faults")
	strictFlag(c, &h.strict)
	h.out.flags(c)
	return c
}

func (a *app) chaos(ctx context.Context, h *chaosConfig) (err error) {
	if err := h.out.check(); err != nil {
		return err
	}
	h.Behaviors = a.behaviors
	if h.list {
		return a.chaosList(h)
	}
	if h.Duration <= 0 || h.processes.Nodes < 1 || h.Clients < 1 || h.Thinking <= 0 || h.Actors < 1 {
		return exitf(ExitUsage, "--duration, --nodes, --clients, --thinking and --actors must be positive")
	}
	if h.networks && len(h.addrs) > 0 {
		return exitf(ExitUsage, "--networks and --addr are mutually exclusive")
	}
	if h.networks {
		if err := a.enterNetworks(h); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, h.processes.Namespaces.Remove()) }()
	}
	if h.Seed == 0 {
		h.Seed = 1 + rand.Uint64N(1_000_000) // short enough to type
	}
	receipts, err := newReceiptFile(h.receipts)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, receipts.close()) }()
	if receipts != nil {
		h.Receipt = receipts.add
	}
	end, err := a.chaosTarget(ctx, h)
	if err != nil {
		return err
	}
	sound := false
	defer func() { err = errors.Join(err, end(sound)) }()
	a.say("chaos: seed %d, %s, %s, %v", h.Seed, quantity(len(h.Target.Nodes()), "node"), quantity(h.Clients, "client"), h.Duration)
	h.Report = func(e chaos.Event) {
		e.Text, _, _ = strings.Cut(e.Text, "\n") // only the first line
		a.say("%s", e)
	}
	result, err := chaos.Run(ctx, h.Config)
	if err != nil {
		return err
	}
	if err := a.chaosReport(h, result); err != nil {
		return err
	}
	if err := a.print(&h.out, result, func(p *page) { chaosText(p, result, h) }, func() []string { return []string{result.Verdict()} }); err != nil {
		return err
	}
	sound = result.Sound
	switch {
	case len(result.Violations) > 0:
		return exitf(ExitCheck, "%s", result.Verdict())
	case !result.Sound:
		return exitf(ExitFailed, "%s", result.Verdict())
	}
	return requireComplete(h.strict, result.Missing)
}

// routerVariable passes the name of the router's namespace to the process that runs in it.
const routerVariable = "RINGMASTER_CHAOS_ROUTER"

// networksMore is how many nodes a run can add.
const networksMore = 3

// enterNetworks creates the network namespaces and restarts this process in the one of the
// router. It returns only in the restarted process or after an error.
func (a *app) enterNetworks(h *chaosConfig) error {
	hosts := h.processes.Nodes + networksMore
	if router, inside := a.getenv(routerVariable); inside {
		h.processes.Namespaces = chaos.EnterNamespaces(router, hosts)
		return nil
	}
	spaces, err := chaos.MakeNamespaces(hosts)
	if err == nil {
		var program string
		if program, err = os.Executable(); err == nil {
			err = spaces.Become(program, os.Args[1:], append(os.Environ(), routerVariable+"="+spaces.Router()))
		}
	}
	return errors.Join(err, spaces.Remove())
}

// chaosTarget connects to the cluster or starts one. The returned function stops it.
func (a *app) chaosTarget(ctx context.Context, h *chaosConfig) (end func(sound bool) error, err error) {
	if len(h.addrs) > 0 {
		h.Target, err = chaos.NewRemote(ctx, h.addrs)
		return func(bool) error { return nil }, err
	}
	if h.processes.Program, err = a.program.Restartable(ctx, "node"); err != nil {
		return nil, err
	}
	h.processes.Prefix = a.program.Prefix
	temporary := h.processes.Dir == ""
	if temporary {
		if h.processes.Dir, err = os.MkdirTemp("", "ringmaster-chaos-"); err != nil {
			return nil, fmt.Errorf("create a directory for the nodes: %w", err)
		}
	}
	processes, err := chaos.StartProcesses(ctx, h.processes)
	if err != nil {
		return nil, errors.Join(err, processes.Close())
	}
	h.Target = processes
	return func(sound bool) error {
		err := processes.Close()
		if temporary && sound {
			return errors.Join(err, os.RemoveAll(h.processes.Dir))
		}
		a.say("data and logs of the nodes: %s", h.processes.Dir)
		return err
	}, nil
}

// command returns the command that repeats the run.
func (h *chaosConfig) command() string {
	parts := []string{ownName + " chaos", fmt.Sprintf("--seed %d --duration %v --clients %d --thinking %v --actors %d", h.Seed, h.Duration, h.Clients, h.Thinking, h.Actors)}
	if len(h.addrs) > 0 {
		parts = append(parts, "--addr "+quoted(strings.Join(h.addrs, ",")))
	} else {
		parts = append(parts, fmt.Sprintf("--nodes %d --partitions %d --replicas %d", h.processes.Nodes, h.processes.Partitions, h.processes.Replicas))
	}
	if h.networks {
		parts = append(parts, "--networks")
	}
	if len(h.Workloads) > 0 {
		parts = append(parts, "--workload "+strings.Join(h.Workloads, ","))
	}
	if len(h.Faults) > 0 {
		parts = append(parts, "--fault "+strings.Join(h.Faults, ","))
	}
	return strings.Join(parts, " ")
}

// chaosReport writes the HTML report and its pictures.
func (a *app) chaosReport(h *chaosConfig, result *chaos.Result) (err error) {
	if h.report == "-" {
		return nil
	}
	h.report = cmp.Or(h.report, fmt.Sprintf("chaos-%d.html", h.Seed))
	pictures, err := result.Draw(filepath.Dir(h.report))
	if err != nil {
		return err
	}
	f, err := os.Create(h.report)
	if err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return result.WriteReport(f, a.pasteable(h.command()), pictures)
}

func chaosText(p *page, r *chaos.Result, h *chaosConfig) {
	tint := green
	if !r.Sound {
		tint = red
	} else if len(r.Missing) > 0 {
		tint = yellow
	}
	p.linef("%s", p.app.paint(p.app.streams.Out, tint, r.Verdict()))
	p.linef("  calls    %s succeeded   %s refused   %s unknown   p50 %.1f ms   p99 %.1f ms", thousands(int64(r.Acked)), thousands(int64(r.Refused)),
		thousands(int64(r.Unknown)), r.P50Ms, r.P99Ms)
	p.linef("  verified %s operations on %s actors; workloads: %s", thousands(int64(r.JudgedOps)), thousands(int64(r.Judged)), strings.Join(r.Workloads, ", "))
	var counts []string
	for _, name := range slices.Sorted(maps.Keys(r.Faults)) {
		counts = append(counts, fmt.Sprintf("%s %d", name, r.Faults[name]))
	}
	p.linef("  faults   %s", strings.Join(counts, "   "))
	if len(r.Outages) > 0 {
		o := r.Outages[0]
		p.linef("  outage   at most %d ms, for %s at %.1f s", o.For.Milliseconds(), o.Actor, o.From.Seconds())
	}
	const shown = 3
	all := append(slices.Clone(r.Violations), r.Undecided...)
	for _, v := range all[:min(len(all), shown)] {
		p.linef("  - %s", v)
	}
	if len(all) > shown {
		p.linef("  - and %d more", len(all)-shown)
	}
	coverageText(p, r.Coverage)
	p.linef("")
	if h.report != "-" {
		p.linef("  report   %s", h.report)
	}
	p.linef("  repeat   %s", h.command())
}

// chaosList lists workloads and faults.
func (a *app) chaosList(h *chaosConfig) error {
	type item struct {
		Name  string `json:"name"`
		About string `json:"about"`
	}
	lists := struct {
		Workloads []item `json:"workloads"`
		Faults    []item `json:"faults"`
	}{}
	for name, about := range chaos.Workloads() {
		lists.Workloads = append(lists.Workloads, item{name, about})
	}
	for name, about := range chaos.Faults() {
		lists.Faults = append(lists.Faults, item{name, about})
	}
	byName := func(x, y item) int { return cmp.Compare(x.Name, y.Name) }
	slices.SortFunc(lists.Workloads, byName)
	slices.SortFunc(lists.Faults, byName)
	return a.print(&h.out, lists, func(p *page) {
		p.linef("workloads")
		for _, i := range lists.Workloads {
			p.linef("  %-11s %s", i.Name, i.About)
		}
		p.linef("faults")
		for _, i := range lists.Faults {
			p.linef("  %-11s %s", i.Name, i.About)
		}
	}, func() []string {
		var names []string
		for _, i := range slices.Concat(lists.Workloads, lists.Faults) {
			names = append(names, i.Name)
		}
		return names
	})
}
