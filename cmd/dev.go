package cmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/gossip"
)

const (
	// devReadyTimeout limits the start of dev's nodes.
	devReadyTimeout = 60 * time.Second
	// devStopTimeout limits the shutdown of dev's nodes.
	devStopTimeout = 20 * time.Second
	// devPortStep is the distance between the ports of two nodes, devBlockStep the distance
	// between the port blocks that dev tries.
	devPortStep  = 10
	devBlockStep = 100
	devBlocks    = 20
)

// devConfig holds the flags of dev.
type devConfig struct {
	listen                      string
	nodes, partitions, replicas int
	dataDir                     string
	allowOrigins                []string
	allowChaos                  bool
	// traces has only the settings for traces.
	traces cluster.Config
	log    logging
	// given reports whether a flag was set.
	given func(flag string) bool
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
		Args:    between(0, 0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			d.given = c.Flags().Changed
			return a.dev(c.Context(), &d)
		},
	}
	f := c.Flags()
	d.listen = cluster.DefaultListen
	f.Var(listenAddress{&d.listen}, "listen", "address of the first node; the ports of the others follow in steps of 10")
	f.IntVar(&d.nodes, "nodes", 3, "number of nodes")
	f.IntVar(&d.partitions, "partitions", cluster.DefaultPartitions, "number of partitions; fixed once the cluster exists")
	f.IntVar(&d.replicas, "replicas", cluster.DefaultReplicas, "replicas per partition; fixed once the cluster exists")
	f.StringVar(&d.dataDir, "data-dir", "", "directory for the data; default: in memory")
	allowOriginFlag(f, &d.allowOrigins)
	f.BoolVar(&d.allowChaos, "allow-chaos", false, "let clients inject faults: stop, pause, isolate and slow down nodes")
	traceFlags(f, &d.traces, 1)
	d.log.flags(c, "error")
	return c
}

func (a *app) dev(ctx context.Context, d *devConfig) error {
	logger, err := d.log.logger(a.streams.Err)
	if err != nil {
		return err
	}
	if err := d.checkNodes(); err != nil {
		return err
	}
	started := time.Now()
	a.completeTracing(&d.traces)
	local, err := a.startOnFreePorts(ctx, d, cluster.Config{
		Dir: d.dataDir, Behaviors: a.behaviors, Partitions: d.partitions, Replicas: d.replicas,
		AllowOrigins: d.allowOrigins, AllowChaos: d.allowChaos, Version: version, Logger: logger,
		TraceEndpoint: d.traces.TraceEndpoint, TraceSample: d.traces.TraceSample, TraceKeys: d.traces.TraceKeys,
		TraceFromEnvironment: d.traces.TraceFromEnvironment,
	})
	if err != nil {
		return err
	}
	fmt.Fprint(a.streams.Out, a.pasteable(a.banner(d, local)))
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
	a.warnFixedFlags(local.Nodes()[0], d.given, d.partitions, d.replicas)
	fmt.Fprintf(a.streams.Out, "Ready in %.1f s. Ctrl-C stops it.\n", time.Since(started).Seconds())
	if err := a.awaitEnd(ctx, local); err != nil {
		return errors.Join(err, stop())
	}
	a.say("stopping")
	return stop()
}

func (a *app) awaitEnd(ctx context.Context, local *cluster.Local) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	failed := make(chan error, len(local.Nodes()))
	for _, n := range local.Nodes() {
		go func() {
			select {
			case err := <-n.Fatal():
				failed <- fmt.Errorf("node %s: %w", n.Name(), err)
			case <-ctx.Done():
			}
		}()
	}
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return nil
	}
}

// checkNodes raises the number of nodes to that of the data directory: with fewer nodes,
// partitions could lack a majority.
func (d *devConfig) checkNodes() error {
	if d.dataDir == "" {
		return nil
	}
	held, err := cluster.LocalNodes(d.dataDir)
	switch {
	case err != nil:
		return exitf(ExitUsage, "--data-dir: %w", err)
	case held <= d.nodes:
	case d.given("nodes"):
		return exitf(ExitUsage, "--nodes %d is too small: %s holds the data of %d nodes; use --nodes %d or another --data-dir",
			d.nodes, d.dataDir, held, held)
	default:
		d.nodes = held
	}
	return nil
}

// warnFixedFlags reports flags that have no effect, because the cluster exists already.
func (a *app) warnFixedFlags(n *cluster.Node, given func(flag string) bool, partitions, replicas int) {
	count, copies := n.Partitions()
	if count == 0 {
		return
	}
	if given("partitions") && partitions != count {
		a.say("--partitions %d has no effect: the cluster was created with %s", partitions, quantity(count, "partition"))
	}
	if given("replicas") && replicas != copies {
		a.say("--replicas %d has no effect: the cluster was created with %s", replicas, quantity(copies, "replica"))
	}
}

// startOnFreePorts starts the cluster on the requested ports or the next free block. Free
// ports may be taken before the nodes use them, so it retries.
func (a *app) startOnFreePorts(ctx context.Context, d *devConfig, cfg cluster.Config) (*cluster.Local, error) {
	host, portText, err := net.SplitHostPort(d.listen)
	if err != nil {
		return nil, exitf(ExitUsage, "--listen %q is not host:port: %w", d.listen, err)
	}
	first, err := strconv.Atoi(portText)
	if err != nil || first < 0 || first > 65535 {
		return nil, exitf(ExitUsage, "--listen %q: the port must be between 0 and 65535", d.listen)
	}
	cfg.Listen = d.listen
	if first == 0 || d.nodes < 1 {
		local, err := cluster.StartLocal(ctx, d.nodes, cfg)
		return local, startError(ctx, err)
	}
	var taken error
	for port := first; port < first+devBlocks*devBlockStep && port+d.nodes*devPortStep <= 65535; port += devBlockStep {
		err := blockIsFree(ctx, host, port, d.nodes)
		if err != nil && !errors.Is(err, syscall.EADDRINUSE) {
			return nil, exitf(ExitUsage, "--listen %s: %w", d.listen, err)
		}
		if err == nil {
			cfg.Listen = net.JoinHostPort(host, strconv.Itoa(port))
			var local *cluster.Local
			if local, err = cluster.StartLocal(ctx, d.nodes, cfg); err == nil && port != first {
				a.say("%v; using the ports from %d", taken, port)
			}
			if !errors.Is(err, syscall.EADDRINUSE) {
				return local, startError(ctx, err)
			}
		}
		if taken == nil {
			taken = err
		}
	}
	return nil, exitf(ExitUsage, "--listen %s: no block of %d free ports nearby: %w", d.listen, d.nodes*devPortStep, taken)
}

// portTakenError is the error of a port that another process uses.
type portTakenError struct{ port int }

func (e portTakenError) Error() string {
	return fmt.Sprintf("port %d is in use by another process", e.port)
}

func (e portTakenError) Unwrap() error { return syscall.EADDRINUSE }

func blockIsFree(ctx context.Context, host string, port, nodes int) error {
	var lc net.ListenConfig
	for i := range nodes {
		for j := range 3 {
			at := port + i*devPortStep + j
			l, err := lc.Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(at)))
			if errors.Is(err, syscall.EADDRINUSE) {
				return portTakenError{at}
			}
			if err != nil {
				return plain(err)
			}
			l.Close()
		}
	}
	return nil
}

// banner describes the cluster and suggests first commands.
func (a *app) banner(d *devConfig, local *cluster.Local) string {
	nodes := local.Nodes()
	base := friendly(nodes[0].Addr())
	partitions, copies := d.partitions, d.replicas
	if count, replicas := nodes[0].Partitions(); count > 0 {
		partitions, copies = count, replicas
	}
	copies = min(copies, d.nodes)
	kept := "In memory: Ctrl-C discards all data."
	if d.dataDir != "" {
		kept = "Data directory: " + d.dataDir + "."
	}
	var b strings.Builder
	fmt.Fprintf(&b, "ringmaster %s dev cluster: %s, %s, %s each. %s\n\n", version,
		quantity(d.nodes, "node"), quantity(partitions, "partition"), quantity(copies, "replica"), kept)
	fmt.Fprintf(&b, "  API        http://%-21s (curl, gRPC, Connect)\n", base)
	fmt.Fprintf(&b, "  Dashboard  http://%s/\n", base)
	fmt.Fprintf(&b, "  Metrics    http://%s/metrics\n", base)
	var addrs []string
	for _, n := range nodes {
		addrs = append(addrs, n.Name()+" "+n.Addr())
	}
	fmt.Fprintf(&b, "  Nodes      %s\n", strings.Join(addrs, "   "))
	var kinds []string
	for _, k := range a.behaviors {
		kinds = append(kinds, k.Kind())
	}
	if len(kinds) == 0 {
		kinds = []string{"none: this program has no behaviors"}
	}
	fmt.Fprintf(&b, "  Kinds      %s\n\n", strings.Join(kinds, ", "))
	a.writeTries(&b, base)
	return b.String()
}

// writeTries suggests first commands.
func (a *app) writeTries(b *strings.Builder, base string) {
	if len(a.behaviors) == 0 {
		return
	}
	kind, key, method, body := a.behaviors[0].Kind(), "alice", a.behaviors[0].Methods()[0].Name, "{}"
	if k := a.behavior("counter"); k != nil && slices.ContainsFunc(k.Methods(), func(m *actors.Method) bool { return m.Name == "Add" }) {
		kind, method, body = "counter", "Add", `{"delta":1}`
	}
	addr := ""
	// RINGMASTER_ADDR may name another cluster.
	if other, _ := a.getenv(environmentName("addr")); base != friendly(cluster.DefaultListen) || other != "" {
		addr = " --addr " + base
	}
	fmt.Fprintf(b, "  Try, in another terminal:\n")
	fmt.Fprintf(b, "    curl %s/v1/actors/%s/%s/%s -d '%s'\n", base, kind, key, method, body)
	fmt.Fprintf(b, "    ringmaster call %s/%s %s '%s'%s\n", kind, key, method, body, addr)
	fmt.Fprintf(b, "    ringmaster status%s\n", addr)
}

// friendly writes localhost for the loopback address.
func friendly(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || host != "127.0.0.1" {
		return addr
	}
	return "localhost:" + port
}

// startError adds the exit code to an error of a start.
func startError(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return exitf(ExitFailed, "stopped during startup: %w", context.Cause(ctx))
	case errors.Is(err, syscall.EADDRINUSE), errors.Is(err, syscall.EADDRNOTAVAIL), errors.Is(err, gossip.ErrListen),
		errors.Is(err, cluster.ErrConfig), errors.Is(err, gossip.ErrConfig):
		return &exitError{ExitUsage, err}
	}
	return &exitError{ExitFailed, err}
}
