package cmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

const (
	// devReadyTimeout limits the start of dev's nodes.
	devReadyTimeout = 60 * time.Second
	// devStopTimeout limits the shutdown of dev's nodes.
	devStopTimeout = 20 * time.Second
)

// devConfig holds the flags of dev.
type devConfig struct {
	noderun.Settings
	nodes int
}

func (a *app) devCommand() *cobra.Command {
	var d devConfig
	c := &cobra.Command{
		Use:   "dev",
		Short: "Run a local development cluster in one process",
		Long: `Runs a cluster of several nodes in one process. Each node has its own ports
and its own store, in memory unless --data-dir is set. If the directory
already holds a cluster, all its nodes start. If the ports are taken, the next
free block is used. Ctrl-C stops the cluster.`,
		Example: "  ringmaster dev\n  ringmaster dev --nodes 5 --data-dir ./data\n  ringmaster dev --listen 127.0.0.1:9000",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			d.Given = c.Flags().Changed
			return a.dev(c.Context(), &d)
		},
	}
	d.AddDevFlags(c, &d.nodes)
	return c
}

func (a *app) dev(ctx context.Context, d *devConfig) error {
	logger, err := d.Log.Logger(a.Err)
	if err != nil {
		return err
	}
	if !d.Given("log-level") {
		d.Log.DefaultLevel = slog.LevelInfo // the nodes are quiet, but the developer's own lines are not
	}
	d.Log.CaptureDefault(a.Err)
	if err := d.checkNodes(); err != nil {
		return err
	}
	started := time.Now()
	d.Logger = logger
	a.completeNode(&d.Settings)
	local, err := noderun.StartLocal(ctx, &a.Terminal, d.nodes, d.Config)
	if err != nil {
		return err
	}
	fmt.Fprint(a.Out, a.Pasteable(a.banner(d, local)))
	stop := func() error {
		// ctx has ended, but the shutdown needs time.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), devStopTimeout)
		defer cancel()
		return local.Stop(ctx)
	}
	ready, cancel := context.WithTimeout(ctx, devReadyTimeout)
	defer cancel()
	if err := local.Ready(ready); err != nil {
		if ctx.Err() != nil {
			return stop()
		}
		return errors.Join(err, stop())
	}
	noderun.WarnFixedFlags(&a.Terminal, local.Nodes()[0], d.Given, d.Partitions, d.Replicas)
	fmt.Fprintf(a.Out, "Ready in %.1f s. Ctrl-C stops it.\n", time.Since(started).Seconds())
	if err := noderun.AwaitFailure(ctx, local); err != nil {
		return errors.Join(err, stop())
	}
	a.Say("stopping")
	return stop()
}

// checkNodes raises the number of nodes to that of the data directory: with fewer nodes,
// partitions could lack a majority.
func (d *devConfig) checkNodes() error {
	if d.Dir == "" {
		return nil
	}
	held, err := cluster.LocalNodes(d.Dir)
	switch {
	case err != nil:
		return exit.Errorf(exit.Usage, "--data-dir: %w", err)
	case held <= d.nodes:
	case d.Given("nodes"):
		return exit.Errorf(exit.Usage, "--nodes %d is too small: %s holds the data of %d nodes; use --nodes %d or another --data-dir",
			d.nodes, d.Dir, held, held)
	default:
		d.nodes = held
	}
	return nil
}

// banner describes the cluster and suggests first commands.
func (a *app) banner(d *devConfig, local *cluster.Local) string {
	nodes := local.Nodes()
	base := nodeapi.FriendlyAddr(nodes[0].Addr())
	partitions, replicas := d.Partitions, d.Replicas
	if count, stored := nodes[0].Partitions(); count > 0 {
		partitions, replicas = count, stored
	}
	replicas = min(replicas, d.nodes)
	kept := "In memory: Ctrl-C discards all data."
	if d.Dir != "" {
		kept = "Data directory: " + d.Dir + "."
	}
	var b strings.Builder
	fmt.Fprintf(&b, "ringmaster %s dev cluster: %s, %s, %s each. %s\n\n", version,
		term.Quantity(d.nodes, "node"), term.Quantity(partitions, "partition"), term.Quantity(replicas, "replica"), kept)
	fmt.Fprintf(&b, "  API        http://%-21s (curl, gRPC, Connect)\n", base)
	fmt.Fprintf(&b, "  Dashboard  http://%s/\n", base)
	fmt.Fprintf(&b, "  Metrics    http://%s/metrics\n", base)
	var addrs []string
	for _, n := range nodes {
		addrs = append(addrs, n.Name()+" "+n.Addr())
	}
	fmt.Fprintf(&b, "  Nodes      %s\n", strings.Join(addrs, "   "))
	var kinds []string
	for _, behavior := range a.Behaviors {
		if !cli.IsFixture(behavior.Kind(), actors.DescribeMessage(behavior.State().Descriptor())) {
			kinds = append(kinds, behavior.Kind())
		}
	}
	if len(kinds) == 0 {
		kinds = []string{"none: this program has no behaviors"}
	}
	if d.AccessFile != "" {
		fmt.Fprintf(&b, "  Access     %s: clients need a token or ticket\n", d.AccessFile)
	}
	fmt.Fprintf(&b, "  Kinds      %s\n\n", strings.Join(kinds, ", "))
	if d.AccessFile == "" {
		a.writeTries(&b, base)
	}
	return b.String()
}

// writeTries suggests first commands.
func (a *app) writeTries(b *strings.Builder, base string) {
	if len(a.Behaviors) == 0 {
		return
	}
	kind, key, method, body := a.Behaviors[0].Kind(), "alice", a.Behaviors[0].Methods()[0].Name, "{}"
	if k := a.Behavior("counter"); k != nil && slices.ContainsFunc(k.Methods(), func(m *actors.Method) bool { return m.Name == "Add" }) {
		kind, method, body = "counter", "Add", `{"delta":1}`
	}
	addr := ""
	// RINGMASTER_ADDR may name another cluster.
	if other, _ := a.Getenv(cli.Variable("addr")); base != nodeapi.FriendlyAddr(cluster.DefaultListen) || other != "" {
		addr = " --addr " + base
	}
	fmt.Fprintf(b, "  Try, in another terminal:\n")
	fmt.Fprintf(b, "    curl %s/v1/actors/%s/%s/%s -d '%s'\n", base, kind, key, method, body)
	fmt.Fprintf(b, "    ringmaster call %s/%s %s '%s'%s\n", kind, key, method, body, addr)
	fmt.Fprintf(b, "    ringmaster status%s\n", addr)
}
