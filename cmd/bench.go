package cmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cmd/internal/bench"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/load"
)

// benchConfig holds the flags of bench.
type benchConfig struct {
	remote     nodeapi.Remote
	out        cli.Output
	workload   string
	load       bench.Config
	valueBytes int
	// kind, method and data describe a custom call, used instead of a workload.
	kind, method, data string
	// receipts is the file for receipts; empty: none.
	receipts string
	// steps and http are for the workflow workload.
	steps int
	http  bool
	// accounts is for the transfer workload.
	accounts load.Accounts
}

// Upper limits of bench flags.
const (
	benchClientsMax    = 100_000
	benchKeysMax       = 10_000_000
	benchValueBytesMax = 512 << 10
)

func benchCommand(env *cli.Env) *cobra.Command {
	b := benchConfig{valueBytes: 64}
	c := &cobra.Command{
		Use:   "bench",
		Short: "Run a load test and verify the written data",
		Long: `Sends commands from many concurrent clients, then reads back every key to
verify that no acknowledged command was lost or applied twice. Exits with 8 if
one was.

With --workload transfer, each command is a transaction that moves money
between two of --keys accounts of examples/bank. The total must not change.

With --workload workflow, each client starts a run of --steps empty tasks,
waits for its result, and verifies that each step counted once. The nodes
must serve the workflow of examples/steps, as this program does.

With --actor and --method, it measures a kind of your own: run 'bench' of the
program that defines the kind. It sends the same request to many actors and
does not verify the data.`,
		Example: `  ringmaster bench --duration 10s
  ringmaster bench --addr 10.0.0.5:7420,10.0.0.6:7420 --workload register \
    --clients 1024 --duration 30s -o json
  ringmaster bench --workload transfer --clients 256 --receivers 1
  ringmaster bench --workload transfer --keys 100 --tags 1 --skew 0.99
  ringmaster bench --workload workflow --steps 3 --clients 256
  ringmaster bench --actor counter --method Add --data '{"delta":2}'`,
		Args: cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error { return runBench(c.Context(), env, &b) },
	}
	cli.RemoteFlags(c, &b.remote, 30*time.Second, "time limit of one command, including retries")
	b.out.AddFlags(c)
	f := c.Flags()
	f.StringVar(&b.workload, "workload", "register", "counter (add 1), register (write a value), transfer or workflow")
	f.IntVar(&b.accounts.Receivers, "receivers", 0, "number of accounts that get all transfers; 0: any account")
	f.IntVar(&b.accounts.Tags, "tags", 0, "number of tags that the accounts share; each transfer stays within one")
	f.Float64Var(&b.accounts.Skew, "skew", 0, "Zipf exponent for the choice of accounts, such as 0.99; 0: uniform")
	f.IntVar(&b.steps, "steps", 3, "number of steps of each run, with --workload workflow")
	f.BoolVar(&b.http, "http", false, "use HTTP instead of the Go client, with --workload workflow")
	cli.DisableVariables(f, "steps", "http", "receivers", "tags", "skew")
	f.StringVar(&b.kind, "actor", "", "actor kind to measure, instead of --workload")
	f.StringVar(&b.method, "method", "", "command or query to call with --actor")
	f.StringVar(&b.data, "data", "{}", "request for --method: JSON, @FILE, or '-' for standard input")
	f.IntVar(&b.load.Clients, "clients", 64, "number of concurrent clients; each waits for its reply")
	f.DurationVar(&b.load.Duration, "duration", 10*time.Second, "duration of the measurement")
	f.DurationVar(&b.load.Warmup, "warmup", time.Second, "warm-up time before the measurement")
	f.IntVar(&b.load.Keys, "keys", 10_000, "number of actors to call")
	f.StringVar(&b.receipts, "receipts", "", "write receipts of acknowledged commands to this file, for 'ringmaster audit'")
	f.Var(cli.SizeFlag(&b.valueBytes, 1), "value-bytes", "size of a register's value")
	cli.OfferValues(f, "workload", []string{"counter", "register", bench.Transfer, bench.Workflow})
	return c
}

func (b *benchConfig) check() error {
	if err := b.out.Check(); err != nil {
		return err
	}
	for _, r := range []struct {
		flag               string
		value, least, most int
	}{
		{"--clients", b.load.Clients, 1, benchClientsMax},
		{"--keys", b.load.Keys, 1, benchKeysMax},
		{"--value-bytes", b.valueBytes, bench.ValueBytesMin, benchValueBytesMax},
		{"--steps", b.steps, 1, bench.StepsMax},
	} {
		if r.value < r.least || r.value > r.most {
			return exit.Errorf(exit.Usage, "%s %d must be between %d and %d", r.flag, r.value, r.least, r.most)
		}
	}
	if b.load.Duration <= 0 || b.load.Warmup < 0 || b.remote.Timeout < time.Millisecond {
		return exit.Errorf(exit.Usage, "--duration and --timeout must be positive; --warmup must not be negative")
	}
	switch {
	case b.http && !b.runs(bench.Workflow):
		return exit.Errorf(exit.Usage, "--http needs --workload workflow")
	case (b.accounts.Tags != 0 || b.accounts.Skew != 0) && !b.runs(bench.Transfer):
		return exit.Errorf(exit.Usage, "--tags and --skew need --workload transfer")
	case b.accounts.Receivers != 0 && !b.runs(bench.Transfer):
		return exit.Errorf(exit.Usage, "--receivers needs --workload transfer")
	case b.receipts != "" && b.runs(bench.Workflow):
		return exit.Errorf(exit.Usage, "--receipts needs a workload of commands; use --workload counter or register")
	}
	return nil
}

func (b *benchConfig) runs(workload string) bool {
	return b.workload == workload && b.kind == "" && b.method == ""
}

func runBench(ctx context.Context, env *cli.Env, b *benchConfig) (err error) {
	if err := b.check(); err != nil {
		return err
	}
	b.load.Timeout = b.remote.Timeout
	if b.runs(bench.Workflow) {
		return benchWorkflow(ctx, env, b)
	}
	run, err := newBenchRun(env, b)
	if err != nil {
		return err
	}
	c, err := b.remote.Dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	env.Say("%s: %s, %s, %v after %v of warm-up",
		run.Name(), term.Quantity(b.load.Clients, "client"), term.Quantity(b.load.Keys, "key"), b.load.Duration, b.load.Warmup)
	receipts, err := bench.CreateReceipts(b.receipts)
	if err != nil {
		return err
	}
	report, err := run.Measure(ctx, c, receipts)
	if err := errors.Join(err, receipts.Close()); err != nil {
		return err
	}
	if run.Verifiable() {
		env.Say("verifying %s", term.Quantity(report.Keys, "key"))
		run.Verify(context.WithoutCancel(ctx), report)
	}
	if err := env.Print(&b.out, report, func(p *term.Page) { benchText(p, report) }, func() []string {
		return []string{report.Workload}
	}); err != nil {
		return err
	}
	switch {
	case report.Total != report.ExpectedTotal:
		return exit.Errorf(exit.Check, "the balances add up to %d, not %d", report.Total, report.ExpectedTotal)
	case report.Lost > 0 || report.Duplicated > 0:
		return exit.Errorf(exit.Check, "%d acknowledged commands lost, %d applied twice", report.Lost, report.Duplicated)
	case report.Unread > 0:
		return exit.Errorf(exit.Unavailable, "could not verify %s", term.Quantity(report.Unread, "key"))
	case report.Acknowledged == 0:
		return exit.Errorf(exit.Unavailable, "no command succeeded: %s", report.ErrorSample)
	}
	return nil
}

func benchText(p *term.Page, r *bench.Report) {
	p.Linef("%s   %s   %s   %.1f s", r.Workload, term.Quantity(r.Clients, "client"), term.Quantity(r.Keys, "key"), r.DurationS)
	if r.Receivers > 0 {
		p.Linef("  receivers   %d", r.Receivers)
	}
	if r.Tags > 0 {
		p.Linef("  tags        %d", r.Tags)
	}
	if r.Skew > 0 {
		p.Linef("  skew        %v", r.Skew)
	}
	p.Linef("  throughput  %s ops/s", term.Thousands(int64(r.OpsPerS)))
	p.Linef("  latency     p50 %.2f ms   p99 %.2f ms   p99.9 %.2f ms   max %.1f ms", r.P50Ms, r.P99Ms, r.P999Ms, r.MaxMs)
	if r.Workload != bench.Transfer {
		p.Linef("  outage      %.0f ms at most for one key", r.MaxGapMs)
	}
	p.Linef("  results     %s acknowledged   %d errors, %d of them with unknown outcome",
		term.Thousands(r.Acknowledged), r.Errors, r.Unknown)
	switch {
	case r.Lost > 0 || r.Duplicated > 0:
		p.Linef("  verified    %s keys: %s", term.Thousands(int64(r.Verified)),
			p.Paint(term.Red, fmt.Sprintf("LOST %d   DUPLICATED %d", r.Lost, r.Duplicated)))
	case r.Verified > 0:
		p.Linef("  verified    %s keys: %s", term.Thousands(int64(r.Verified)),
			p.Paint(term.Green, "no acknowledged command lost or applied twice"))
	default:
		p.Linef("  verified    no")
	}
	if r.Total != r.ExpectedTotal {
		p.Linef("  total       %s", p.Paint(term.Red, fmt.Sprintf("CHANGED by %+d", r.Total-r.ExpectedTotal)))
	} else if r.ExpectedTotal != 0 {
		p.Linef("  total       %s", p.Paint(term.Green, "the balances add up"))
	}
	p.Linef("  client      %.1f µs of CPU time per command", r.ClientCPUUsPerOp)
	if r.ErrorSample != "" {
		p.Linef("  error       %s", r.ErrorSample)
	}
}

// benchRun is a measurement of commands.
type benchRun interface {
	Name() string
	Measure(ctx context.Context, c *client.Client, receipts *bench.Receipts) (*bench.Report, error)
	Verifiable() bool
	Verify(ctx context.Context, report *bench.Report)
}

func newBenchRun(env *cli.Env, b *benchConfig) (benchRun, error) {
	if b.runs(bench.Transfer) {
		return bench.NewTransfers(b.load, b.accounts, env.Behavior(bench.TransferKind))
	}
	workload, err := benchWorkload(env, b)
	if err != nil {
		return nil, err
	}
	return bench.New(b.load, workload), nil
}

// benchWorkload returns the workload that the flags select.
func benchWorkload(env *cli.Env, b *benchConfig) (*bench.Workload, error) {
	if b.kind == "" && b.method == "" {
		return bench.NewWorkload(b.workload, env.Behavior(b.workload), b.valueBytes)
	}
	if b.kind == "" || b.method == "" {
		return nil, exit.Errorf(exit.Usage, "--actor KIND and --method NAME must be used together")
	}
	behavior := env.Behavior(b.kind)
	if behavior == nil {
		return nil, exit.Errorf(exit.Usage, "--actor %s: this program does not define the kind; run 'bench' of the program that does",
			b.kind)
	}
	m, ok := behavior.Method(b.method)
	if !ok || m.Internal {
		var names []string
		for _, known := range behavior.Methods() {
			if !known.Internal {
				names = append(names, known.Name)
			}
		}
		return nil, exit.Errorf(exit.Usage, "--method %s: %s has %s", b.method, b.kind, strings.Join(names, ", "))
	}
	request, err := env.RequestBody(b.data)
	if err != nil {
		return nil, err
	}
	payload, err := m.DecodeJSON([]byte(request))
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "--data: %w", err)
	}
	return bench.FixedWorkload(b.kind, m, payload), nil
}
