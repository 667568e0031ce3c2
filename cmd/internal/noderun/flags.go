package noderun

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
)

// This file is the table of a node's settings. Each entry binds a flag to its field, in the field's own unit. The environment
// variable, the key in configuration files, the help, 'config example' and docs/reference follow from the entry.
// cluster.Config.WithDefaults checks the ranges of values, so that programs that call cluster.Start get the same errors.

// AddNodeFlags declares the flags of the command node.
func (s *Settings) AddNodeFlags(c *cobra.Command) {
	s.commonFlags(cli.FlagGroup{Command: c, Title: "Common flags"})
	s.networkFlags(cli.FlagGroup{Command: c, Title: "Network"})
	s.securityFlags(cli.FlagGroup{Command: c, Title: "Security"})
	s.newClusterFlags(cli.FlagGroup{Command: c, Title: "New cluster"})
	s.placementFlags(cli.FlagGroup{Command: c, Title: "Placement of replicas"})
	s.restartFlags(cli.FlagGroup{Command: c, Title: "Restarts and upgrades"})
	s.storageFlags(cli.FlagGroup{Command: c, Title: "Storage"})
	s.clientLimitFlags(cli.FlagGroup{Command: c, Title: "Limits of clients"})
	s.actorLimitFlags(cli.FlagGroup{Command: c, Title: "Limits of actors"})
	s.logAndTraceFlags(cli.FlagGroup{Command: c, Title: "Logs and traces"}, "info", cluster.DefaultTraceSample)
	s.debugFlags(cli.FlagGroup{Command: c, Title: "Testing and debugging"})
}

// AddDevFlags declares the flags of the command dev, which apply to all its nodes.
func (s *Settings) AddDevFlags(c *cobra.Command, nodes *int) {
	g := cli.FlagGroup{Command: c, Title: "Common flags"}
	g.Add("nodes", cli.Default(nodes, 3), "number of nodes; 1 with --watch or --debug")
	g.Add("data-dir", &s.Dir, "directory for the data; default: in memory")
	g.Add("listen", cli.ListenFlag(cli.Default(&s.Listen, cluster.DefaultListen)),
		"address of the first node; the ports of the others follow in steps of 10")
	g.Add("allow-chaos", &s.AllowChaos, "let clients inject faults: stop, pause, isolate and slow down nodes")

	g.Title = "New cluster"
	g.Add("partitions", cli.Default(&s.Partitions, cluster.DefaultPartitions),
		"number of partitions; fixed once the cluster exists", cli.NonZero)
	g.Add("replicas", cli.Default(&s.Replicas, cluster.DefaultReplicas),
		"replicas per partition; fixed once the cluster exists", cli.NonZero)

	g.Title = "Security"
	// The variable of this flag is meant for real nodes.
	g.Add("access-file", &s.AccessFile, "file with tokens and roles; default: every client may do everything", cli.OnlyGiven)
	s.endUserFlags(g)

	s.logAndTraceFlags(cli.FlagGroup{Command: c, Title: "Logs and traces"}, "error", 1)
}

func (s *Settings) commonFlags(g cli.FlagGroup) {
	g.Add("name", &s.Name, "node name, unique in the cluster; kept in the data directory", cli.TakesName)
	g.Add("data-dir", &s.Dir, "directory for identity and data; one process at a time")
	g.Add("in-memory", &s.InMemory, "keep data in memory only, instead of --data-dir")
	// Kubernetes sets RINGMASTER_PORT for a service with that name.
	g.Add("port", &s.Port,
		"port for clients, followed by those for nodes and gossip; also gives --name and --data-dir defaults", cli.OnlyGiven)
	g.Add("listen", cli.ListenFlag(cli.Default(&s.Listen, cluster.DefaultListen)),
		"address for clients; with a cluster secret, the default is all interfaces")
	g.Add("join", cli.AddressesFlag(&s.Join, nil), "addresses of nodes, with their port for gossip or for clients")
	g.Add(certdir.SecretFlag, &s.SecretFile,
		"file with the secret from 'ringmaster certs secret'; the variable "+certdir.SecretVariable+" can have the secret itself")
	g.Add("join-token", &s.JoinToken, "token from 'ringmaster join-token', which provides certificates, keys and nodes to join")
	g.Add("expect", &s.Expect, "nodes required to form a new cluster; default: 1 without --join")
	g.Add("certs-dir", &s.CertsDir, "directory with ca.crt, node.crt, node.key and gossip.key")
	g.Add("memory", cli.SizeFlag(&s.Memory, 1),
		"memory budget, such as 512MiB or 4GiB; 0: 4/5 of the cgroup's limit, or else half of the machine's memory")
	g.Add("release", &s.Release, "name of the application's release; default: the program's tag, commit or checksum", cli.TakesName)
}

func (s *Settings) networkFlags(g cli.FlagGroup) {
	g.Add("peer-listen", cli.ListenFlag(&s.PeerListen), "address for other nodes; default: port 7421 on the host of --listen")
	g.Add("gossip-listen", cli.ListenFlag(&s.GossipListen), "address for gossip, TCP and UDP; default: port 7422 on the host of --listen")
	g.Add("advertise", &s.Advertise, "host or IP to advertise to nodes and clients", cli.TakesName)
	g.Add("gossip-advertise", &s.GossipAdvertise, "host or IP to advertise for gossip; default: --advertise", cli.TakesName)
}

func (s *Settings) securityFlags(g cli.FlagGroup) {
	g.Add("access-file", &s.AccessFile, "file with tokens and roles; default: access.yaml in --certs-dir, if it exists")
	g.Add("cert-hosts", &s.CertHosts, "with a cluster secret, further names for the node's certificate, such as a load balancer's")
	g.Add("public-cert", &s.PublicCertFile, "PEM file with a certificate for browsers and its chain; clients get it by server name",
		cli.TakesPath)
	g.Add("public-key", &s.PublicKeyFile, "PEM file with the key of --public-cert; default: that file", cli.TakesPath)
	g.Add("oidc-ca-file", &s.OIDCCAFile, "PEM file with private CAs of the OIDC issuers in the access file")
	g.Add("audit-log", &s.AuditLog, "file that records administrative actions; default: audit.log in --data-dir", cli.TakesPath)
	g.Add("gossip-key-file", &s.KeyFile, "file with gossip keys, one per line; the first one encrypts")
	g.Add("gossip-key", &s.Key, "gossip key: 16, 24 or 32 bytes in base64 or hex")
	g.Add("insecure", &s.Insecure, "allow non-loopback listeners without TLS and gossip encryption")
	s.endUserFlags(g)
}

func (s *Settings) endUserFlags(g cli.FlagGroup) {
	g.Add("allow-origin", &s.AllowOrigins,
		"web origin that may call this node from a browser, such as https://app.example; comma-separated or repeated")
	g.Add("user-rate", cli.Default(&s.APILimits.UserRate, 50),
		"requests per second that one end user may send to a node", cli.ZeroIsDefault)
	g.Add("user-streams", cli.Default(&s.APILimits.UserStreams, 32),
		"streams and waits that one end user may have open on a node", cli.ZeroIsDefault)
}

func (s *Settings) newClusterFlags(g cli.FlagGroup) {
	g.Add("partitions", cli.Default(&s.Partitions, cluster.DefaultPartitions), "number of partitions in a new cluster", cli.NonZero)
	g.Add("replicas", cli.Default(&s.Replicas, cluster.DefaultReplicas), "replicas per partition in a new cluster", cli.NonZero)
	g.Add("separate-logs", &s.SeparateLogs, "give each partition of a new cluster its own log (slower)")
	g.Add("await-restore", &s.AwaitRestore, "run no declared schedule and no join until a backup was restored; same value on all nodes")
}

func (s *Settings) placementFlags(g cli.FlagGroup) {
	g.Add("zone", &s.Zone, "failure domain (rack, data center); replicas spread across zones", cli.TakesName)
	g.Add("master-zones", &s.MasterZones, "zones where masters belong, the best first; same value on all nodes")
	g.Add("weight", cli.Default(&s.Weight, 1), "capacity relative to other nodes", cli.NonZero)
	g.Add("rebalance", cli.Default(&s.Rebalance, cluster.RebalanceAuto),
		"auto: move replicas automatically; manual: wait for 'rebalance apply'; same value on all nodes",
		cli.Choices(cluster.RebalanceAuto, cluster.RebalanceManual))
	g.Add("replace-after", cli.Default(&s.ReplaceAfter, cluster.DefaultReplaceAfter),
		"downtime before a node's replicas are rebuilt elsewhere; same value on all nodes", cli.NonZero)
	g.Add("join-stable", cli.Default(&s.JoinStable, cluster.DefaultJoinStable),
		"uninterrupted uptime before a node receives replicas; same value on all nodes", cli.NonZero)
	g.Add("move-rate", cli.RateFlag(&s.ReplicaLimits.SnapshotRate),
		"data that this node sends to new replicas per second; 0: 32MiB; default unit: MiB")
	g.Add("moves-max", &s.MovesMax,
		"maximum concurrent moves of groups, cluster-wide; 0: a quarter of the nodes, at least 4; same value on all nodes")
	g.Add("split-size", cli.SizeFlag(cli.Default(&s.SplitBytes, cluster.DefaultSplitBytes), 1<<20),
		"size above which groups of partitions split, such as 4GiB; default unit: MiB; same value on all nodes", cli.NonZero)
}

func (s *Settings) restartFlags(g cli.FlagGroup) {
	g.Add("drain-timeout", cli.Default(&s.DrainTimeout, cluster.DefaultDrainTimeout),
		"time limit for transferring masterships on shutdown", cli.NonZero)
	g.Add("task-handover", cli.Default(&s.TaskHandover, cluster.DefaultTaskHandover),
		"how long running tasks may finish on this node during a shutdown, or after their actor moved; 0: interrupt them")
	g.Add("stop-wait", &s.StopWait, "how long a shutdown waits for missing or stopping nodes, if partitions would lose their majority")
	g.Add("rejoin-wait", cli.Default(&s.RejoinWait, cluster.DefaultRejoinWait),
		"how long a starting node waits for peers to confirm its data is current", cli.NonZero)
	g.Add("finalize-after", cli.Default(&s.FinalizeAfter, cluster.DefaultFinalizeAfter),
		"time on a newer version before the upgrade finalizes automatically; negative: only by 'upgrade finalize'; same value on all nodes",
		cli.MayBeNegative)
}

func (s *Settings) storageFlags(g cli.FlagGroup) {
	replicas := &s.ReplicaLimits
	g.Add("event-retention", cli.Default((*time.Duration)(&replicas.EventTTL), 24*time.Hour),
		"how long events are kept; same value on all nodes", cli.ZeroIsDefault)
	g.Add("events-max", cli.Default(&replicas.EventsKept, 100_000),
		"maximum events kept per partition; same value on all nodes", cli.ZeroIsDefault)
	g.Add("keep-log", cli.SizeFlag(&replicas.KeptLogBytes, 1<<20),
		"old log to keep per partition, such as 1GB, so that 'ringmaster audit' can verify older receipts; default unit: MiB")
	g.Add("archive-log-max", cli.SizeFlag(&replicas.ArchiveLogBytes, 1<<20),
		"most log that the node keeps until the archive has it; default unit: MiB; 0: 1GiB")
	g.Add("disk-check-interval", cli.Default(&s.DiskCheckInterval, cluster.DefaultDiskCheckInterval),
		"longest time in which the node reads all its data to find damage", cli.ZeroIsDefault)
}

func (s *Settings) clientLimitFlags(g cli.FlagGroup) {
	clients := &s.APILimits
	g.Add("request-size-max", cli.SizeFlag(&clients.BodyBytes, 1), "maximum size of a request, up to 15MiB; 0: 1MiB")
	g.Add("call-timeout", cli.Default(&clients.CallTimeout, 5*time.Second), "timeout of calls that set none, up to 2m", cli.ZeroIsDefault)
	g.Add("links-max", &clients.Links, "maximum connections of Go clients; 0: 4096, or less to fit --memory")
	g.Add("watches-max", cli.Default(&clients.Watches, 1024),
		"maximum open watches over HTTP and gRPC, and per partition", cli.ZeroIsDefault)
	g.Add("live-queries", &clients.LiveQueries,
		"maximum open live queries and waits of clients; 0: 50000, or less to fit --memory and 3/4 of the limit of open files")
}

func (s *Settings) actorLimitFlags(g cli.FlagGroup) {
	replicas := &s.ReplicaLimits
	g.Add("active-actors-max", cli.Default(&replicas.Activations, 4096),
		"maximum active actors per partition, within --memory", cli.ZeroIsDefault)
	g.Add("idle-after", cli.Default(&replicas.IdleAfter, 10*time.Minute),
		"how long an idle actor stays in memory, unless its behavior decides", cli.ZeroIsDefault)
	g.Add("queued-requests-max", cli.Default(&replicas.QueuedRequests, 8192), "maximum pending requests per partition", cli.ZeroIsDefault)
	g.Add("loops", &s.Loops, "goroutines that run groups; 0: one per core from 6 to 16 cores, 1 below")
	g.Add("workers-max", cli.Default(&s.Workers, 1024), "maximum slow handlers that run at a time", cli.ZeroIsDefault)
	g.Add("tasks-max", cli.Default(&s.Works, 256), "maximum tasks that run at a time; one task name gets three quarters", cli.ZeroIsDefault)
}

// logAndTraceFlags takes the defaults that differ between node and dev.
func (s *Settings) logAndTraceFlags(g cli.FlagGroup, level string, sample float64) {
	g.Add("log-level", cli.Default(&s.Log.Level, level), "debug, info, warn or error", cli.Choices("debug", "info", "warn", "error"))
	g.Add("log-format", cli.Default(&s.Log.Format, "text"), "text or json", cli.Choices("text", "json"))
	g.Add("trace-endpoint", &s.TraceEndpoint,
		"OpenTelemetry collector for traces, OTLP over HTTP, such as http://127.0.0.1:4318; default: $OTEL_EXPORTER_OTLP_ENDPOINT",
		cli.TakesName)
	g.Add("trace-sample", cli.Default(&s.TraceSample, sample),
		"share of requests to trace, from 0 to 1; a caller's own decision takes precedence")
	g.Add("trace-keys", &s.TraceKeys, "include the keys of actors in traces")
}

func (s *Settings) debugFlags(g cli.FlagGroup) {
	g.Add("debug-listen", cli.ListenFlag(&s.DebugListen), "loopback address for Go profiles at /debug/pprof")
	g.Add("allow-chaos", &s.AllowChaos, "let clients inject network, disk and clock faults; for test clusters only")
	g.Add("chaos-record", &s.DebugRecord, "with --allow-chaos, append every turn to this file", cli.Hidden)
	g.Add("chaos-tasks", &s.ChaosTasks, "file that names the chaos run that runs this node's tasks", cli.Hidden)
	g.Add("debug-clock-offset", &s.DebugClockOffset, "clock offset, for tests", cli.MayBeNegative)
	g.Add("debug-clock-drift", &s.DebugClockDrift, "clock drift in parts per million, for tests")
}
