package cmd

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/cmd/internal/bench"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// benchWorkflow runs the workflow workload.
func benchWorkflow(ctx context.Context, env *cli.Env, b *benchConfig) error {
	clients := make([]bench.Execute, b.load.Clients)
	if b.http {
		for i := range clients {
			// Each client has its own connection, and they spread over the nodes.
			remote, first := b.remote, i%max(len(b.remote.Addrs), 1)
			remote.Addrs = slices.Concat(remote.Addrs[first:], remote.Addrs[:first])
			c, err := remote.NewClient()
			if err != nil {
				return err
			}
			defer c.Close()
			clients[i] = executeOverHTTP(c)
		}
	} else {
		c, err := b.remote.Dial(ctx)
		if err != nil {
			return err
		}
		defer c.Close()
		clients = slices.Repeat([]bench.Execute{bench.ExecuteWith(c)}, len(clients))
	}
	env.Say("workflow: %s, %s, %v after %v of warm-up",
		term.Quantity(b.load.Clients, "client"), term.Quantity(b.steps, "step"), b.load.Duration, b.load.Warmup)
	report, err := bench.MeasureWorkflow(ctx, b.load, b.steps, clients)
	if err != nil {
		return err
	}
	report.HTTP = b.http
	if err := env.Print(&b.out, report, func(p *term.Page) {
		benchWorkflowText(p, report)
	}, func() []string { return []string{report.Workload} }); err != nil {
		return err
	}
	switch {
	case report.Lost > 0 || report.Duplicated > 0:
		return exit.Errorf(exit.Check, "%s lost, %d counted twice", term.Quantity(int(report.Lost), "step"), report.Duplicated)
	case report.Acknowledged == 0:
		return exit.Errorf(exit.Unavailable, "no run completed: %s", report.ErrorSample)
	case report.OpsPerS == 0:
		env.Say("no run ended during the measurement; raise --duration")
	}
	return nil
}

// executeOverHTTP starts a run and waits for it in one request.
func executeOverHTTP(c *nodeapi.Client) bench.Execute {
	wait := "?wait=" + strconv.FormatInt(c.Remote.Timeout.Milliseconds(), 10) + "ms"
	return func(ctx context.Context, id string, steps uint32) (uint32, error) {
		run, err := nodeapi.PostText[struct {
			Ended  bool
			Result struct{ Value json.Number }
		}](ctx, c, "/v1/workflows/"+bench.WorkflowKind+"/"+id+wait, strconv.Itoa(int(steps)))
		if err != nil {
			return 0, err
		}
		n, err := strconv.ParseUint(run.Result.Value.String(), 10, 32)
		if err != nil {
			return 0, fmt.Errorf("run %s has no result: %w", id, err)
		}
		return uint32(n), nil
	}
}

func benchWorkflowText(p *term.Page, r *bench.Report) {
	protocol := "Go client"
	if r.HTTP {
		protocol = "HTTP"
	}
	p.Linef("%s   %s   %s   %s   %.1f s",
		r.Workload, term.Quantity(r.Steps, "step"), term.Quantity(r.Clients, "client"), protocol, r.DurationS)
	p.Linef("  throughput  %s runs/s   %s steps/s", term.Thousands(int64(r.OpsPerS)), term.Thousands(int64(r.OpsPerS*float64(r.Steps))))
	p.Linef("  latency     p50 %.2f ms   p99 %.2f ms   p99.9 %.2f ms   max %.1f ms", r.P50Ms, r.P99Ms, r.P999Ms, r.MaxMs)
	p.Linef("  results     %s completed   %s", term.Thousands(r.Acknowledged), term.Quantity(int(r.Errors), "error"))
	if r.Lost > 0 || r.Duplicated > 0 {
		p.Linef("  verified    %s", p.Paint(term.Red, fmt.Sprintf("steps LOST %d   DUPLICATED %d", r.Lost, r.Duplicated)))
	} else if r.Verified > 0 {
		p.Linef("  verified    %s", p.Paint(term.Green, "each step counted once"))
	}
	p.Linef("  client      %.1f µs of CPU time per run", r.ClientCPUUsPerOp)
	if r.ErrorSample != "" {
		p.Linef("  error       %s", r.ErrorSample)
	}
}
