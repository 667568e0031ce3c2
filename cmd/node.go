package cmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
	"github.com/ringmaster/ringmaster/cmd/internal/operatecmd"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func (a *app) nodeCommand() *cobra.Command {
	var n noderun.Settings
	a.node = &n
	c := &cobra.Command{
		Use:   "node",
		Short: "Run one node of a cluster",
		Long: `Runs one node. A new cluster forms when --expect nodes have found each other;
restart a node with the same flags. --join takes the gossip addresses of any
nodes, including this one and nodes that are not running yet.

SIGTERM and Ctrl-C transfer the node's masterships to other nodes, wait for
its running tasks, then exit with code 0. A second signal exits immediately.
SIGHUP reloads configuration that can change at run time, and logs what
changed. The commands below manage the nodes of a running cluster.`,
		Example: `  ringmaster node --name n1 --data-dir d1 --expect 3 --listen 127.0.0.1:7420 \
    --join 127.0.0.1:7422,127.0.0.1:7432,127.0.0.1:7442
  ringmaster node --data-dir /var/lib/ringmaster --join 10.0.0.5:7422
  ringmaster node drain n2 --wait`,
		Args: cli.KnownCommand,
		RunE: func(c *cobra.Command, _ []string) error {
			a.warnOfVariables(c)
			n.Given = c.Flags().Changed
			if a.configFile != "" {
				started := cli.SettingValues(c.Flags())
				n.OnReload("configuration file", func(context.Context, *cluster.Node) (string, error) { return a.reloadSettings(&n, started) })
			}
			a.completeNode(&n)
			return noderun.Run(c.Context(), &a.Terminal, &n)
		},
	}
	f := c.Flags()
	f.StringVar(&n.Name, "name", "", "node name, unique in the cluster; kept in the data directory")
	f.StringVar(&n.Dir, "data-dir", "", "directory for identity and data; one process at a time")
	f.BoolVar(&n.InMemory, "in-memory", false, "keep data in memory only, instead of --data-dir")
	f.Var(cli.AddressesFlag(&n.Join, nil), "join", "gossip addresses of nodes")
	f.StringVar(&n.JoinToken, "join-token", "", "token from 'ringmaster join-token', which provides certificates, keys and nodes to join")
	f.IntVar(&n.Expect, "expect", 0, "nodes required to form a new cluster; default: 1 without --join")
	n.Listen = cluster.DefaultListen
	f.Var(cli.ListenFlag(&n.Listen), "listen", "address for clients")
	f.Var(cli.ListenFlag(&n.PeerListen), "peer-listen", "address for other nodes; default: port 7421 on the host of --listen")
	f.Var(cli.ListenFlag(&n.GossipListen), "gossip-listen", "address for gossip, TCP and UDP; default: port 7422 on the host of --listen")
	f.StringVar(&n.Advertise, "advertise", "", "host or IP to advertise to nodes and clients")
	f.StringVar(&n.GossipAdvertise, "gossip-advertise", "", "host or IP to advertise for gossip; default: --advertise")
	allowOriginFlag(f, &n.AllowOrigins)
	f.StringVar(&n.Zone, "zone", "", "failure domain (rack, data center); replicas spread across zones")
	f.Uint32Var(&n.Weight, "weight", 1, "capacity relative to other nodes")
	f.IntVar(&n.Partitions, "partitions", cluster.DefaultPartitions, "number of partitions in a new cluster")
	f.BoolVar(&n.SeparateLogs, "separate-logs", false, "give each partition of a new cluster its own log (slower)")
	f.IntVar(&n.Replicas, "replicas", cluster.DefaultReplicas, "replicas per partition in a new cluster")
	f.StringVar(&n.CertsDir, "certs-dir", "", "directory with ca.crt, node.crt, node.key and gossip.key")
	f.StringVar(&n.AccessFile, "access-file", "", "file with tokens and roles; default: access.yaml in --certs-dir, if it exists")
	f.StringVar(&n.OIDCCAFile, "oidc-ca-file", "", "PEM file with private CAs of the OIDC issuers in the access file")
	f.StringVar(&n.AuditLog, "audit-log", "", "file that records administrative actions, with roles; default: audit.log in --data-dir")
	userLimitFlags(f, &n.APILimits)
	f.StringVar(&n.KeyFile, "gossip-key-file", "", "file with gossip keys, one per line; the first one encrypts")
	f.StringVar(&n.Key, "gossip-key", "", "gossip key: 16, 24 or 32 bytes in base64 or hex")
	f.BoolVar(&n.Insecure, "insecure", false, "allow non-loopback listeners without TLS and gossip encryption")
	f.DurationVar(&n.DrainTimeout, "drain-timeout", cluster.DefaultDrainTimeout, "time limit for transferring masterships on shutdown")
	f.DurationVar(&n.TaskHandover, "task-handover", cluster.DefaultTaskHandover, "how long running tasks may finish on this node during a shutdown, or after their actor moved; 0: interrupt them")
	f.DurationVar(&n.StopWait, "stop-wait", 0, "how long a shutdown waits for missing nodes, if partitions would lose their majority")
	f.Var(cli.SizeFlag(&n.KeepLog, 1<<20), "keep-log", "old log to keep per group, such as 1GB, so that 'ringmaster audit' can verify older receipts; default unit: MiB")
	f.DurationVar(&n.DiskCheckInterval, "disk-check-interval", cluster.DefaultDiskCheckInterval, "longest time in which the node reads all its data to find damage")
	f.IntVar(&n.LiveQueries, "live-queries", 0, "maximum open live queries and waits of clients; 0: 50000, or less to fit --memory and 3/4 of the limit of open files")
	limitFlags(f, &n)
	ringFlags(c, &n)
	f.BoolVar(&n.AllowChaos, "allow-chaos", false, "let clients inject network, disk and clock faults; for test clusters only")
	f.StringVar(&n.DebugRecord, "chaos-record", "", "with --allow-chaos, append every turn to this file")
	_ = f.MarkHidden("chaos-record") // the flag exists
	f.StringVar(&n.ChaosTasks, "chaos-tasks", "", "file that names the chaos run that runs this node's tasks")
	_ = f.MarkHidden("chaos-tasks")
	f.DurationVar(&n.DebugClockOffset, "debug-clock-offset", 0, "clock offset, for tests")
	cli.MayBeNegative(f, "debug-clock-offset")
	f.Int64Var(&n.DebugClockDrift, "debug-clock-drift", 0, "clock drift in parts per million, for tests")
	f.Var(cli.ListenFlag(&n.DebugListen), "debug-listen", "loopback address for Go profiles at /debug/pprof")
	traceFlags(f, &n.Config, cluster.DefaultTraceSample)
	logFlags(c, &n.Log, "info")
	c.AddCommand(operatecmd.Members(a.Env)...)
	return c
}

func allowOriginFlag(f *pflag.FlagSet, origins *[]string) {
	f.StringSliceVar(origins, "allow-origin", nil, "web origin that may call this node from a browser, such as https://app.example; comma-separated or repeated")
}

func userLimitFlags(f *pflag.FlagSet, limits *api.Limits) {
	f.IntVar(&limits.UserRate, "user-rate", 50, "requests per second that one end user may send to a node")
	f.IntVar(&limits.UserStreams, "user-streams", 32, "streams and waits that one end user may have open on a node")
}

// ringFlags adds the flags that matter to the ring owner and to a returning node.
func ringFlags(c *cobra.Command, n *noderun.Settings) {
	f := c.Flags()
	f.StringVar(&n.Rebalance, "rebalance", apitypes.RebalanceAuto, "auto: move replicas automatically; manual: wait for 'rebalance apply'; same value on all nodes")
	f.DurationVar(&n.ReplaceAfter, "replace-after", cluster.DefaultReplaceAfter, "downtime before a node's replicas are rebuilt elsewhere; same value on all nodes")
	f.DurationVar(&n.JoinStable, "join-stable", cluster.DefaultJoinStable, "uninterrupted uptime before a node receives replicas; same value on all nodes")
	f.Var(cli.RateFlag(&n.MoveRate), "move-rate", "data that this node sends to new replicas per second; 0: 32MiB; default unit: MiB")
	f.IntVar(&n.MovesMax, "moves-max", cluster.DefaultMovesMax, "maximum concurrent moves of groups, cluster-wide; same value on all nodes")
	n.SplitSize = cluster.DefaultSplitBytes >> 20
	f.Var(cli.SizeFlag(&n.SplitSize, 1<<20), "split-size", "size above which groups of partitions split, such as 4GiB; default unit: MiB; same value on all nodes")
	f.DurationVar(&n.FinalizeAfter, "finalize-after", cluster.DefaultFinalizeAfter, "time on a newer version before the upgrade finalizes automatically; negative: only by 'upgrade finalize'; same value on all nodes")
	cli.MayBeNegative(f, "finalize-after")
	f.BoolVar(&n.AwaitRestore, "await-restore", false, "start no declared schedule until a backup was restored; same value on all nodes")
	f.DurationVar(&n.RejoinWait, "rejoin-wait", cluster.DefaultRejoinWait, "how long a starting node waits for peers to confirm its data is current")
	_ = c.RegisterFlagCompletionFunc("rebalance", cobra.FixedCompletions([]string{apitypes.RebalanceAuto, apitypes.RebalanceManual}, cobra.ShellCompDirectiveNoFileComp))
}

// logFlags adds the flags for a server's log. level is the default.
func logFlags(c *cobra.Command, l *noderun.Logging, level string) {
	c.Flags().StringVar(&l.Format, "log-format", "text", "text or json")
	c.Flags().StringVar(&l.Level, "log-level", level, "debug, info, warn or error")
	_ = c.RegisterFlagCompletionFunc("log-format", cobra.FixedCompletions([]string{"text", "json"}, cobra.ShellCompDirectiveNoFileComp))
	_ = c.RegisterFlagCompletionFunc("log-level", cobra.FixedCompletions([]string{"debug", "info", "warn", "error"}, cobra.ShellCompDirectiveNoFileComp))
}

// traceFlags adds the flags for traces of requests. sample is the default share.
func traceFlags(f *pflag.FlagSet, c *cluster.Config, sample float64) {
	f.StringVar(&c.TraceEndpoint, "trace-endpoint", "", "OpenTelemetry collector for traces, OTLP over HTTP, such as http://127.0.0.1:4318; default: $OTEL_EXPORTER_OTLP_ENDPOINT")
	f.Float64Var(&c.TraceSample, "trace-sample", sample, "share of requests to trace, from 0 to 1; a caller's own decision takes precedence")
	f.BoolVar(&c.TraceKeys, "trace-keys", false, "include the keys of actors in traces")
}

// completeTracing lets the standard variables of OpenTelemetry apply where no flag is set.
func (a *app) completeTracing(c *cluster.Config) {
	c.TraceFromEnvironment = true
	// In a Config, a share of 0 means that none is set.
	if sampler, _ := a.Getenv("OTEL_TRACES_SAMPLER"); sampler != "" && a.sources["trace-sample"] == "" {
		c.TraceSample = 0
	} else if c.TraceSample == 0 {
		c.TraceSample = -1
	}
}

// completeNode adds the settings that come from the program instead of flags.
func (a *app) completeNode(n *noderun.Settings) {
	n.Behaviors, n.Version = a.Behaviors, version
	a.completeTracing(&n.Config)
}

// reloadSettings reads the configuration file again and compares it with the values that the
// node started with. The log level changes immediately; other settings need a restart.
func (a *app) reloadSettings(n *noderun.Settings, started map[string]string) (changed string, err error) {
	i, err := a.inspect(a.args)
	if err != nil {
		return "", err
	}
	var restart []string
	for name, value := range cli.SettingValues(i.command.Flags()) {
		if value != started[name] && name != "log-level" {
			restart = append(restart, name)
		}
	}
	if len(restart) > 0 {
		slices.Sort(restart)
		n.Logger.Warn("changed settings need a restart of the node", "settings", strings.Join(restart, ","))
	}
	level := i.node.Log.Level
	if level == n.Log.Level {
		return "", nil
	}
	if err := n.Log.SetLevel(level); err != nil {
		return "", err
	}
	return "the log level is " + level, nil
}
