package cmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/files"
)

// nodeConfig holds the flags of node.
type nodeConfig struct {
	cluster.Config
	// stopWait limits how long a stop waits for missing nodes.
	stopWait time.Duration

	memory        bool
	certsDir      string
	gossipKey     string
	gossipKeyFile string
	joinToken     string
	keepLog       int
	moveRate      int
	debugListen   string
	log           logging
	// given reports whether a flag was set.
	given func(flag string) bool
	// values are those of all flags at the start.
	values map[string]string
	// reloadables are the parts that SIGHUP reloads; see onReload.
	reloadables []reloadable
}

// stopGrace limits the shutdown after the masterships have been transferred.
const stopGrace = 15 * time.Second

func (a *app) nodeCommand() *cobra.Command {
	var n nodeConfig
	a.nodeConfig = &n
	c := &cobra.Command{
		Use:   "node",
		Short: "Run one node of a cluster",
		Long: `Runs one node. A new cluster forms when --expect nodes have found each other;
restart a node with the same flags. --join takes the gossip addresses of any
nodes, including this one and nodes that are not running yet.

SIGTERM and Ctrl-C transfer the node's masterships to other nodes, then exit
with code 0. A second signal exits immediately. SIGHUP reloads configuration
that can change at run time, and logs what changed. The commands below manage
the nodes of a running cluster.`,
		Example: `  ringmaster node --name n1 --data-dir d1 --expect 3 --listen 127.0.0.1:7420 \
    --join 127.0.0.1:7422,127.0.0.1:7432,127.0.0.1:7442
  ringmaster node --data-dir /var/lib/ringmaster --join 10.0.0.5:7422
  ringmaster node drain n2 --wait`,
		Args: knownCommand,
		RunE: func(c *cobra.Command, _ []string) error {
			a.warnOfVariables(c.Flags())
			n.given, n.values = c.Flags().Changed, valuesOf(c.Flags())
			if a.configFile != "" {
				n.onReload("configuration file", func(context.Context, *cluster.Node) (string, error) { return a.reloadSettings(&n) })
			}
			return a.node(c.Context(), &n)
		},
	}
	f := c.Flags()
	f.StringVar(&n.Name, "name", "", "node name, unique in the cluster; kept in the data directory")
	f.StringVar(&n.Dir, "data-dir", "", "directory for identity and data; one process at a time")
	f.BoolVar(&n.memory, "in-memory", false, "keep data in memory only, instead of --data-dir")
	f.Var(&addressList{to: &n.Join}, "join", "gossip addresses of nodes")
	f.StringVar(&n.joinToken, "join-token", "", "token of 'ringmaster join-token', which provides certificates, keys and nodes to join")
	f.IntVar(&n.Expect, "expect", 0, "nodes required to form a new cluster; default: 1 without --join")
	n.Listen = cluster.DefaultListen
	f.Var(listenAddress{&n.Listen}, "listen", "address for clients")
	f.Var(listenAddress{&n.PeerListen}, "peer-listen", "address for other nodes; default: port 7421 on the host of --listen")
	f.Var(listenAddress{&n.GossipListen}, "gossip-listen", "address for gossip, TCP and UDP; default: port 7422 on the host of --listen")
	f.StringVar(&n.Advertise, "advertise", "", "host or IP to advertise to nodes and clients")
	f.StringVar(&n.GossipAdvertise, "gossip-advertise", "", "host or IP to advertise for gossip; default: --advertise")
	allowOriginFlag(f, &n.AllowOrigins)
	f.StringVar(&n.Zone, "zone", "", "failure domain (rack, data center); replicas spread across zones")
	f.Uint32Var(&n.Weight, "weight", 1, "capacity relative to other nodes")
	f.IntVar(&n.Partitions, "partitions", cluster.DefaultPartitions, "number of partitions in a new cluster")
	f.BoolVar(&n.SeparateLogs, "separate-logs", false, "give each partition of a new cluster its own log (slower)")
	f.IntVar(&n.Replicas, "replicas", cluster.DefaultReplicas, "replicas per partition in a new cluster")
	f.StringVar(&n.certsDir, "certs-dir", "", "directory with ca.crt, node.crt, node.key and gossip.key")
	f.StringVar(&n.AccessFile, "access-file", "", "file with tokens and roles; default: access.yaml in --certs-dir, if it exists")
	f.StringVar(&n.OIDCCAFile, "oidc-ca-file", "", "PEM file with private CAs of the OIDC issuers in the access file")
	f.StringVar(&n.AuditLog, "audit-log", "", "file that records administrative actions, with roles; default: audit.log in --data-dir")
	f.StringVar(&n.gossipKeyFile, "gossip-key-file", "", "file with gossip keys, one per line; the first one encrypts")
	f.StringVar(&n.gossipKey, "gossip-key", "", "gossip key: 16, 24 or 32 bytes in base64 or hex")
	f.BoolVar(&n.Insecure, "insecure", false, "allow non-loopback listeners without TLS and gossip encryption")
	f.DurationVar(&n.DrainTimeout, "drain-timeout", cluster.DefaultDrainTimeout, "time limit for transferring masterships on shutdown")
	f.DurationVar(&n.stopWait, "stop-wait", 0, "how long a shutdown waits for missing nodes, if partitions would lose their majority")
	f.Var(byteSize{&n.keepLog, 1 << 20}, "keep-log", "old log to keep per partition, such as 1GB, so that 'ringmaster audit' can verify older receipts; default unit: MiB")
	n.ringFlags(c)
	f.BoolVar(&n.AllowChaos, "allow-chaos", false, "let clients inject network, disk and clock faults; for test clusters only")
	f.DurationVar(&n.DebugClockOffset, "debug-clock-offset", 0, "clock offset, for tests")
	mayBeNegative(f, "debug-clock-offset")
	f.Int64Var(&n.DebugClockDrift, "debug-clock-drift", 0, "clock drift in parts per million, for tests")
	f.Var(listenAddress{&n.debugListen}, "debug-listen", "loopback address for Go profiles at /debug/pprof")
	traceFlags(f, &n.Config, cluster.DefaultTraceSample)
	n.log.flags(c, "info")
	c.AddCommand(a.memberCommands()...)
	return c
}

func allowOriginFlag(f *pflag.FlagSet, origins *[]string) {
	f.StringSliceVar(origins, "allow-origin", nil, "web origin that may call this node from a browser, such as https://app.example; comma-separated or repeated")
}

// ringFlags adds the flags that matter to the ring owner and to a returning node.
func (n *nodeConfig) ringFlags(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&n.Rebalance, "rebalance", api.RebalanceAuto, "auto: move replicas automatically; manual: wait for 'rebalance apply'; same value on all nodes")
	f.DurationVar(&n.ReplaceAfter, "replace-after", cluster.DefaultReplaceAfter, "downtime before a node's replicas are rebuilt elsewhere; same value on all nodes")
	f.DurationVar(&n.JoinStable, "join-stable", cluster.DefaultJoinStable, "uninterrupted uptime before a node receives replicas; same value on all nodes")
	f.Var(byteRate{&n.moveRate}, "move-rate", "data that this node sends to new replicas per second; 0: 32MiB; default unit: MiB")
	f.IntVar(&n.MovesMax, "moves-max", cluster.DefaultMovesMax, "maximum concurrent moves of groups, cluster-wide; same value on all nodes")
	f.DurationVar(&n.FinalizeAfter, "finalize-after", cluster.DefaultFinalizeAfter, "time on a newer version before the upgrade finalizes automatically; negative: only by 'upgrade finalize'; same value on all nodes")
	mayBeNegative(f, "finalize-after")
	f.DurationVar(&n.RejoinWait, "rejoin-wait", cluster.DefaultRejoinWait, "how long a starting node waits for peers to confirm its data is current")
	_ = c.RegisterFlagCompletionFunc("rebalance", cobra.FixedCompletions([]string{api.RebalanceAuto, api.RebalanceManual}, cobra.ShellCompDirectiveNoFileComp))
}

// checkFlags checks the flags that package cluster does not know.
func (n *nodeConfig) checkFlags() error {
	switch {
	case n.Dir != "" && n.memory:
		return exitf(ExitUsage, "--data-dir and --in-memory are mutually exclusive")
	case n.FinalizeAfter == 0:
		return exitf(ExitUsage, "--finalize-after is 0, but a finalized upgrade cannot be undone; use a time such as 24h, or -1s to finalize only by 'ringmaster upgrade finalize'")
	}
	return nil
}

// validate checks all flags of which a configuration file may have a part. It reads no
// files.
func (n *nodeConfig) validate() error {
	if err := n.checkFlags(); err != nil {
		return err
	}
	if _, err := n.log.logger(io.Discard); err != nil {
		return err
	}
	if _, err := gossip.DecodeKey(n.gossipKey); n.gossipKey != "" && err != nil {
		return exitf(ExitUsage, "--gossip-key: %w", err)
	}
	// Certificates and keys may come from flags.
	cfg := n.Config
	cfg.Insecure = true
	_, err := cfg.WithDefaults()
	return err
}

// complete validates the flags and reads their files.
func (n *nodeConfig) complete(a *app) (err error) {
	if n.Dir == "" && !n.memory {
		return exitf(ExitUsage, "set --data-dir DIR, or --in-memory to store nothing")
	}
	if err := n.checkFlags(); err != nil {
		return err
	}
	if n.Logger, err = n.log.logger(a.streams.Err); err != nil {
		return err
	}
	a.completeTracing(&n.Config)
	n.Behaviors, n.Version, n.ReplicaLimits.KeptLogBytes = a.behaviors, version, n.keepLog<<20
	n.ReplicaLimits.SnapshotRate = n.moveRate
	if n.certsDir != "" {
		if err := n.openCertificates(); err != nil {
			return err
		}
		file := filepath.Join(n.certsDir, "gossip.key")
		if _, err := os.Stat(file); n.gossipKeyFile == "" && !errors.Is(err, fs.ErrNotExist) {
			n.gossipKeyFile = file
		}
		file = filepath.Join(n.certsDir, accessFileName)
		if _, err := os.Stat(file); n.AccessFile == "" && !errors.Is(err, fs.ErrNotExist) {
			n.AccessFile = file
		}
	}
	n.onReload("gossip keys", func(_ context.Context, running *cluster.Node) (string, error) {
		changed, err := running.ReloadGossipKeys()
		if !changed {
			return "", err
		}
		return "new keys from " + n.GossipKeyFile, err
	})
	n.onReload("access rules", func(_ context.Context, running *cluster.Node) (string, error) {
		changed, err := running.ReloadAccess()
		if changed {
			return "new rules from " + n.AccessFile, err
		}
		return "", err
	})
	return n.readKeys()
}

// readKeys decodes --gossip-key. A node with --gossip-key too has more keys than its file, so
// it does not follow the file.
func (n *nodeConfig) readKeys() error {
	if n.gossipKey == "" {
		n.GossipKeyFile = n.gossipKeyFile
		return nil
	}
	key, err := gossip.DecodeKey(n.gossipKey)
	if err != nil {
		return exitf(ExitUsage, "--gossip-key: %w", err) // without the key
	}
	n.GossipKeys = [][]byte{key}
	if n.gossipKeyFile == "" {
		return nil
	}
	text, err := files.ReadText(n.gossipKeyFile)
	if err != nil {
		return exitf(ExitUsage, "--gossip-key-file: %w", err)
	}
	more, err := gossip.ParseKeys(string(text))
	if err != nil {
		return exitf(ExitUsage, "--gossip-key-file %s: %w", n.gossipKeyFile, err)
	}
	n.GossipKeys = append(n.GossipKeys, more...)
	return nil
}

// node runs a node until the context ends.
func (a *app) node(ctx context.Context, cfg *nodeConfig) error {
	if err := cfg.join(ctx, a); err != nil {
		return err
	}
	if err := cfg.complete(a); err != nil {
		return err
	}
	if cfg.debugListen != "" && cfg.AccessFile == "" {
		if err := serveDebug(ctx, cfg.debugListen, profiles(), nil); err != nil {
			return err
		}
	}
	hangup, ignoreHangups := hangups()
	defer ignoreHangups()
	service := newSystemd(cfg.Logger)
	started := time.Now()
	n, err := startNode(ctx, cfg.Config)
	if err != nil {
		return startError(ctx, err)
	}
	service.watch(n)
	if cfg.debugListen != "" && cfg.AccessFile != "" {
		handler, secure := n.AdminOnly(profiles())
		if err := serveDebug(ctx, cfg.debugListen, handler, secure); err != nil {
			return errors.Join(err, n.Kill())
		}
	}
	fmt.Fprintf(a.streams.Out, "%s listens for clients at %s; waiting for the cluster\n", n.Name(), n.Addr())
	ready := n.Ready()
	for {
		select {
		case <-ready:
			fmt.Fprintf(a.streams.Out, "%s is ready after %.1f s\n", n.Name(), time.Since(started).Seconds())
			a.warnFixedFlags(n, cfg.given, cfg.Partitions, cfg.Replicas)
			ready = nil
		case err := <-n.Fatal():
			if _, old := errors.AsType[*cluster.OldCopyError](err); old {
				// No peer was reachable at startup. One has reported since that the data is
				// stale, so the node restarts as a new one.
				_ = n.Kill() // waits until it has ended
				if n, err = startNode(ctx, cfg.Config); err != nil {
					return startError(ctx, err)
				}
				service.watch(n)
				continue
			}
			// The node has stopped itself. The process exits, which closes the rest.
			return fmt.Errorf("node %s failed: %w", n.Name(), err)
		case <-hangup:
			done := service.reloading()
			_ = cfg.reload(ctx, n, cfg.Logger) // it has logged the errors
			done()
		case <-ctx.Done():
			service.stopping()
			a.awaitOthers(ctx, n, cfg.stopWait)
			return a.stopNode(ctx, n, cfg.DrainTimeout)
		}
	}
}

// stopNode transfers the node's masterships and stops it.
func (a *app) stopNode(ctx context.Context, n *cluster.Node, drain time.Duration) error {
	a.say("%s is transferring its masterships and stopping; a second signal exits immediately", n.Name())
	begin := time.Now()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), drain+stopGrace)
	defer cancel()
	if err := runOrAbandon(ctx, func() error { return n.Stop(ctx) }); err != nil {
		// Its data is complete, and the other nodes elect new masters.
		a.say("%s stopped after %.1f s with errors: %v", n.Name(), time.Since(begin).Seconds(), err)
		return nil
	}
	a.say("%s stopped after %.1f s", n.Name(), time.Since(begin).Seconds())
	return nil
}
