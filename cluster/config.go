package cluster

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/hostport"
	"github.com/ringmaster/ringmaster/cluster/internal/faults"
	"github.com/ringmaster/ringmaster/cluster/internal/trust"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/devclock"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Defaults of Config.
const (
	DefaultListen       = "127.0.0.1:7420"
	DefaultPeerListen   = "127.0.0.1:7421"
	DefaultGossipListen = "127.0.0.1:7422"
	DefaultPartitions   = 256
	DefaultReplicas     = 3
	DefaultTickInterval = 50 * time.Millisecond
	DefaultDrainTimeout = 30 * time.Second
	DefaultTaskHandover = 5 * time.Minute
	DefaultReplaceAfter = 5 * time.Minute
	DefaultJoinStable   = 10 * time.Second
	DefaultRejoinWait   = time.Second
	DefaultMovesMax     = 4
	// DefaultDiskCheckInterval is a day.
	DefaultDiskCheckInterval = storage.DefaultCheckInterval
	// DefaultSplitBytes is 1 GiB, which a move copies in half a minute at the default rate.
	DefaultSplitBytes = 1 << 30
	// DefaultFinalizeAfter is a day: most faults of a new version show within one.
	DefaultFinalizeAfter = 24 * time.Hour
)

// Values of Config.Rebalance.
const (
	// RebalanceAuto moves replicas automatically when nodes join or leave.
	RebalanceAuto = "auto"
	// RebalanceManual moves them when an operator applies a plan.
	RebalanceManual = "manual"
)

// Config describes a node. The zero value is a working cluster of one node that listens on
// loopback and keeps its data in memory.
type Config struct {
	// Dir is the directory for the node's identity and replicas. It is created if it does
	// not exist; one process can use it at a time. Default: the data is kept in memory
	// and lost when the process ends.
	Dir string
	// Name is the node's name, unique in its cluster and stored in Dir. Default: the name
	// in Dir, else one made from the end of the node ID.
	Name string
	// Behaviors are the kinds of actors that the node serves. All nodes of a cluster should
	// have the same. Default: none.
	Behaviors []*actors.Behavior

	// Join lists gossip addresses (host:port) of nodes to join. It may include the node
	// itself and nodes that start later. A DNS name may stand for several nodes, and is looked
	// up again while one of them is missing. Default: none.
	Join []string
	// Expect is the number of nodes that form a new cluster, once, when they see each other. A new node
	// first looks for a cluster at the addresses of Join, until one answers or all have failed.
	// It has no effect on nodes that join or rejoin an existing cluster. Default: 1
	// without Join; with Join 0, which never forms a cluster.
	Expect int
	// Partitions is the number of partitions, fixed when the cluster forms. Default 256:
	// enough to balance 64 nodes. More partitions slow down the lists that miss the cache.
	Partitions int
	// SeparateLogs gives each partition of a new cluster its own log. By default, partitions
	// share a few logs, which is faster.
	SeparateLogs bool
	// Replicas is the number of replicas of each partition, fixed when the cluster forms.
	// Default 3: one node may fail. A cluster of fewer nodes has fewer replicas until
	// others join.
	Replicas int
	// Zone is the node's failure domain (rack, data center). Replicas are spread across
	// zones. Default: none.
	Zone string
	// MasterZones lists the zones where masters belong, the best first. Each group's master is in the first
	// of them that has a running replica of it. All nodes should have the same list; that of most nodes applies.
	// Default: none, so masters spread over all nodes.
	MasterZones []string
	// Weight is the node's capacity relative to other nodes. Default 1.
	Weight uint32

	// Rebalance is "auto" to move replicas automatically when nodes join or leave, or
	// "manual" to wait until an operator applies a plan. Lost replicas are rebuilt and
	// decommissioned nodes emptied in either case. All nodes should have the same value.
	// Default "auto".
	Rebalance string
	// ReplaceAfter is the downtime after which a node's replicas are rebuilt on other nodes.
	// Default 5 minutes: longer than a reboot, because copying costs more than waiting.
	ReplaceAfter time.Duration
	// JoinStable is the uninterrupted uptime after which a node receives replicas. It
	// doubles each time that the node fails again. Default 10 s.
	JoinStable time.Duration
	// MovesMax limits the groups that move at a time, in the whole cluster. Default: a quarter of
	// the members, and at least DefaultMovesMax. Snapshots share disks and links with calls.
	MovesMax int
	// SplitBytes is the size on disk above which groups split, which limits what one move copies.
	// Groups never merge, so it must be at least 64 MiB. All nodes should have the same value.
	// Default 1 GiB.
	SplitBytes int
	// RejoinWait limits how long a restarted node waits for other nodes to confirm that its
	// data is current; see docs/operating/nodes.md. Default 1 s.
	RejoinWait time.Duration

	// Listen is the host:port for clients. Default 127.0.0.1:7420. With port 0, here and
	// below, the system chooses a port; see Node.Addr.
	Listen string
	// PeerListen is the host:port for other nodes. Default: port 7421 on the host
	// of Listen.
	PeerListen string
	// GossipListen is the host:port, TCP and UDP, for gossip. Default: port 7422
	// on the host of Listen; not memberlist's own 7946, which Docker Swarm uses.
	GossipListen string
	// Advertise is the host name or IP that nodes and clients use to reach this node.
	// Default: the host that it listens on. If it listens on all, it chooses an address at
	// each start; see docs/operating/addresses.md.
	Advertise string
	// GossipAdvertise is the host name or IP that other nodes use for gossip. Set it to the
	// node's IP if Advertise is a DNS name that may still have the node's previous IP when the
	// node starts, as in Kubernetes: gossip looks the name up once. Default: Advertise.
	GossipAdvertise string

	// AllowOrigins are the origins, such as https://app.example, whose web pages may call
	// this node from a browser. Such a page can do everything that the API can. Default:
	// only the node's own origin.
	AllowOrigins []string

	// Certificates secures the ports for clients and for other nodes, and follows changes of
	// its files. Default: APITLS and PeerTLS.
	Certificates *certs.Source
	// APITLS secures the port for clients. Default: no TLS, on loopback only.
	APITLS *tls.Config
	// PeerTLS secures the links between nodes in both directions. It has this node's
	// certificate, valid for the node's name, and the roots (RootCAs) of the others'.
	// Default: no TLS, on loopback only.
	PeerTLS *tls.Config
	// PublicCertificate is a second certificate for the port for clients, from [certs.NewPublicSource]. Browsers and
	// other clients get it if they ask for one of its names; see docs/operating/end-users.md. It needs Certificates or
	// APITLS. Default: none.
	PublicCertificate *certs.Source
	// GossipKeys encrypt gossip; each has 16, 24 or 32 bytes. The first one
	// encrypts, all decrypt. Default: none, on loopback only.
	GossipKeys [][]byte
	// GossipKeyFile has the gossip keys, one per line, and replaces GossipKeys. The node follows changes of the
	// file, and stores keys there that 'ringmaster keyring' changes. Default: none.
	GossipKeyFile string
	// AccessFile has the rules for who may do what; see type File in package access. Clients then need a
	// certificate or a token. Without Certificates or APITLS, all nodes must be on loopback and use the
	// same file. Default: every client that can connect may do everything.
	AccessFile string
	// OIDCCAFile has CAs in PEM to trust for the OIDC issuers of AccessFile. Default: only
	// those of the system.
	OIDCCAFile string
	// AuditLog is the file that records administrative actions and rejected requests. Default: audit.log in
	// Dir; without Dir, the node's log if there is an AccessFile.
	AuditLog string
	// Insecure allows non-loopback listeners without the three settings above. Every
	// machine that reaches such a node can read and change everything. Default off.
	Insecure bool

	// Memory is the node's memory budget in bytes, at least 256 MiB. It sizes the store, the active
	// actors and the calls in flight; see docs/operating/capacity.md. A node never changes the garbage
	// collector, so a program with its own main sets GOMEMLIMIT too. Default: four fifths of the control
	// group's limit, or else half of the machine's memory.
	Memory int
	// ReplicaLimits, CoordinatorLimits and APILimits are the limits of a node's parts; zero
	// fields mean the defaults in docs/reference/limits.md. All nodes of a cluster should
	// have the same.
	ReplicaLimits     replica.Limits
	CoordinatorLimits coordinator.Limits
	APILimits         api.Limits
	// Works limits how many tasks of behaviors (actors.Do) run on this node at a time; further ones wait. Tasks of one name may
	// use three quarters of the limit, so that others can still run. Default 256: most tasks wait for the network and use little
	// CPU time.
	Works int
	// Workers limits how many slow handlers are in progress at a time, whether they compute or wait; further ones are queued.
	// One method may use three quarters of the limit, so that others can still run. Default 1024: each costs a goroutine and
	// its batch of turns.
	Workers int
	// Loops is the number of goroutines that run the node's groups. Each can use one core. Groups split until there is
	// about one replica for each loop, and never merge. At most 64. Default: the number of cores from six on, at most 16.
	// Below six, and in a Local, it is 1: one loop makes larger batches, and the rest of the node needs the other cores.
	Loops int
	// TaskHandover limits how long a running task may finish on this node after its actor's
	// mastership has moved away, or after the node began to stop. Then its context ends, and the
	// new master runs it again. Default 5 minutes; negative: tasks end with the mastership.
	TaskHandover time.Duration
	// DrainTimeout limits how long Drain waits for the transfer of masterships. Default
	// 30 s: more than the transfer of every group takes.
	DrainTimeout time.Duration
	// TickInterval is the time between two ticks of the engine. Default 50 ms. Replicas
	// count their timeouts in ticks, such as ReplicaLimits.ElectionTicks.
	TickInterval time.Duration
	// MemTableBytes and CacheBytes size the store's memory; see storage.Config.
	// Defaults: a 32nd of Memory, up to 64 MiB, and a 16th of it.
	MemTableBytes, CacheBytes int
	// DiskCheckInterval is the longest time in which the node reads all its data to find damage. It
	// reads at least 4 MiB per second. Default 24 h: a second copy is unlikely to fail in that time.
	DiskCheckInterval time.Duration

	// FinalizeAfter is how long all members must have run a newer program before the upgrade
	// is finalized automatically. After that, older programs cannot start on the members'
	// data. All nodes should have the same value. Default 24 h. Negative: only an operator
	// finalizes, with 'ringmaster upgrade finalize'.
	FinalizeAfter time.Duration

	// AwaitRestore starts no declared schedule (actors.Schedule) until a backup was restored into
	// the cluster. Set it on all nodes of a new cluster that is meant for a restore: once a schedule
	// has run, the cluster has data and rejects the backup. For the same reason, no client can join an actor until then.
	AwaitRestore bool

	// TraceEndpoint is the URL of an OpenTelemetry collector that receives traces of requests
	// (OTLP over HTTP), such as http://127.0.0.1:4318. Default: no traces.
	TraceEndpoint string
	// TraceSample is the share of requests to trace, up to 1, unless their callers have
	// decided. Default 0.01. Negative: only requests whose callers are traced.
	TraceSample float64
	// TraceKeys adds the keys of actors to traces. Default off: keys may be personal data.
	TraceKeys bool
	// TraceFromEnvironment takes the endpoint, protocol and sampler that are not set here from
	// OpenTelemetry's variables, and lets them turn traces off. Default off.
	TraceFromEnvironment bool

	// EventListener has functions for events such as a new master. Default: none.
	EventListener *EventListener
	// Version is the version of the program, for status and logs. Default: none.
	Version string
	// Release names the application's release in the status, metrics and histories: up to 64 letters, digits and
	// characters of ._+-/:@. Default: the program's tag or commit, or a checksum of its file.
	Release string
	// Logger is the logger for the node's events. If it blocks, the node queues 4 MiB of lines, and drops further ones.
	// Its handler gets each value with its type. A turn that logs a value with methods or private fields behind a reference waits
	// for the handler, because the node can't copy that value safely. Default: slog.Default.
	Logger *slog.Logger
	// CaptureCrashes lets the node read Go's report of a crash, and so hold work that panics after fewer crashes. The node then
	// replaces the process's debug.SetCrashOutput, and adds tracebacklabels=1 to its GODEBUG. Default off; the commands turn it on.
	CaptureCrashes bool
	// AllowChaos lets every client inject faults into this node's links, disk and clock; see
	// InjectedFaults. For clusters without valuable data. Default off.
	AllowChaos bool
	// DebugClockOffset is added to the node's clock, and DebugClockDrift is the clock's drift
	// in parts per million, for tests. Clocks only set dates and timers, never who is
	// master, so a wrong clock must not lose data. Default 0.
	DebugClockOffset time.Duration
	DebugClockDrift  int64
	// DebugTrustCallers lets Go clients name the actors.Caller of their calls, as the scenarios
	// of a chaos run do. It has no effect without AllowChaos, or with an access file. Default off.
	DebugTrustCallers bool
	// DebugRecord is a file to which the node appends every turn that it runs or commits, with all
	// its data, for the checks of a chaos run. It has no effect without AllowChaos. Default: none.
	DebugRecord string
	// Faults injects faults; see package fault. Nil in production.
	Faults fault.Points

	// level, if set, is the feature level that the node reports, for tests of clusters with
	// mixed versions.
	level *uint32

	// local, if set, is the cluster in this process that has the node, and can restart it after an injected fault.
	local faults.Local
	// devClock is set only in the nodes of the command dev.
	devClock *devclock.Clock

	// loopOnly runs all handlers on the loop, to compare with workers.
	loopOnly bool
	// observe receives the steps of requests, for benchmarks.
	observe func(replica.Event)
}

// ErrConfig is in errors about an invalid Config.
var ErrConfig = errors.New("cluster config")

// WithDefaults returns the config as [Start] uses it, or the error that Start would return
// for it. It opens no ports and no data directory.
func (c Config) WithDefaults() (Config, error) {
	c.Listen = cmp.Or(c.Listen, DefaultListen)
	joins, err := hostport.List(c.Join, true)
	if err != nil {
		return c, fmt.Errorf("%w: Join (--join): %w", ErrConfig, err)
	}
	c.Join = joins
	host, _, err := net.SplitHostPort(c.Listen)
	if err != nil {
		return c, fmt.Errorf("%w: Listen (--listen) %q is not host:port: %w", ErrConfig, c.Listen, err)
	}
	c.PeerListen = cmp.Or(c.PeerListen, withHost(host, DefaultPeerListen))
	c.GossipListen = cmp.Or(c.GossipListen, withHost(host, DefaultGossipListen))
	if c.Expect == 0 && len(c.Join) == 0 {
		c.Expect = 1
	}
	c.Release = strings.TrimSpace(c.Release)
	if c.Release == "" {
		c.Release = machine.Release()
	}
	c.Works = cmp.Or(c.Works, defaultWorks)
	c.Workers = cmp.Or(c.Workers, defaultWorkers)
	c.Loops = cmp.Or(c.Loops, defaultLoops(runtime.GOMAXPROCS(0)))
	c.Partitions = cmp.Or(c.Partitions, DefaultPartitions)
	c.Replicas = cmp.Or(c.Replicas, DefaultReplicas)
	c.DrainTimeout = cmp.Or(c.DrainTimeout, DefaultDrainTimeout)
	c.DiskCheckInterval = cmp.Or(c.DiskCheckInterval, DefaultDiskCheckInterval)
	c.TaskHandover = cmp.Or(c.TaskHandover, DefaultTaskHandover)
	c.TickInterval = cmp.Or(c.TickInterval, DefaultTickInterval)
	c.ReplaceAfter = cmp.Or(c.ReplaceAfter, DefaultReplaceAfter)
	c.JoinStable = cmp.Or(c.JoinStable, DefaultJoinStable)
	c.RejoinWait = cmp.Or(c.RejoinWait, DefaultRejoinWait)
	c.SplitBytes = cmp.Or(c.SplitBytes, DefaultSplitBytes)
	c.FinalizeAfter = cmp.Or(c.FinalizeAfter, DefaultFinalizeAfter)
	c.Rebalance = cmp.Or(c.Rebalance, RebalanceAuto)
	c.Weight = cmp.Or(c.Weight, 1)
	if c.TraceSample == 0 && !c.TraceFromEnvironment {
		c.TraceSample = DefaultTraceSample
	}
	c.Logger = cmp.Or(c.Logger, slog.Default())
	if err := c.readGossipKeys(); err != nil {
		return c, fmt.Errorf("%w: GossipKeyFile (--gossip-key-file): %w", ErrConfig, err)
	}
	if err := c.check(); err != nil {
		return c, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return c, nil
}

func withHost(host, address string) string {
	_, number, err := net.SplitHostPort(address)
	if err != nil {
		return address // check reports the error
	}
	return net.JoinHostPort(host, number)
}

// readGossipKeys reads GossipKeyFile.
func (c *Config) readGossipKeys() error {
	if c.GossipKeyFile == "" {
		return nil
	}
	text, err := files.ReadText(c.GossipKeyFile)
	if err != nil {
		return err
	}
	c.GossipKeys, err = gossip.ParseKeys(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", c.GossipKeyFile, err)
	}
	return nil
}

// featureLevel is the newest feature level that this program supports.
func (c *Config) featureLevel() uint32 {
	if c.level != nil {
		return *c.level
	}
	return node.Level
}

// Limits of Config.
const (
	partitionsMax = 4096
	replicasMax   = 9
	expectMax     = 1000
	movesMax      = 1000
	workersMax    = 100_000
	// splitBytesMin is well above the log of a busy group, which counts toward its size.
	splitBytesMin = 64 << 20
)

func (c Config) check() error {
	for _, r := range []struct {
		field              string
		value, least, most int
	}{
		{"Partitions (--partitions)", c.Partitions, 1, partitionsMax},
		{"Replicas (--replicas)", c.Replicas, 1, replicasMax},
		{"Expect (--expect)", c.Expect, 0, expectMax},
		{"MovesMax (--moves-max)", c.MovesMax, 0, movesMax},
		{"Loops (--loops)", c.Loops, 1, loopsMax},
		{"Workers (--workers-max)", c.Workers, 1, workersMax},
	} {
		if r.value < r.least || r.value > r.most {
			return fmt.Errorf("%s is %d; it must be between %d and %d", r.field, r.value, r.least, r.most)
		}
	}
	for _, d := range []struct {
		field string
		value time.Duration
	}{
		{"DrainTimeout (--drain-timeout)", c.DrainTimeout},
		{"TickInterval", c.TickInterval},
		{"DiskCheckInterval (--disk-check-interval)", c.DiskCheckInterval},
		{"RejoinWait (--rejoin-wait)", c.RejoinWait},
		{"ReplaceAfter (--replace-after)", c.ReplaceAfter},
		{"JoinStable (--join-stable)", c.JoinStable},
	} {
		if d.value < 0 {
			return fmt.Errorf("%s is %v; it must not be negative", d.field, d.value)
		}
	}
	if err := c.memoryRequest().Check(); err != nil {
		return fmt.Errorf("Memory (--memory) %w", err)
	}
	if c.SplitBytes < splitBytesMin {
		return fmt.Errorf("SplitBytes (--split-size) is %d bytes; it must be at least 64 MiB, because groups never merge", c.SplitBytes)
	}
	if c.Rebalance != RebalanceAuto && c.Rebalance != RebalanceManual {
		return fmt.Errorf("Rebalance (--rebalance) is %q; it must be %q or %q", c.Rebalance, RebalanceAuto, RebalanceManual)
	}
	if c.DebugClockDrift <= -1_000_000 || c.DebugClockDrift > 1_000_000 {
		return fmt.Errorf("DebugClockDrift (--debug-clock-drift) is %d millionths; "+
			"it must be above -1000000, where time would stand still, and at most 1000000", c.DebugClockDrift)
	}
	if c.TickInterval > time.Second {
		return fmt.Errorf("TickInterval is %v; it must be at most 1s, because a failover takes about twenty ticks", c.TickInterval)
	}
	if err := protocol.CheckSchedulesSize(protocol.DeclaredSchedules(c.Behaviors)); err != nil {
		return err
	}
	for _, origin := range c.AllowOrigins {
		if _, err := api.ParseOrigin(origin); err != nil {
			return fmt.Errorf("AllowOrigins (--allow-origin): %w", err)
		}
	}
	if err := cmp.Or(c.checkCertificates(), c.checkMasterZones(), checkRelease(c.Release)); err != nil {
		return err
	}
	if err := checkAdvertise(c.Advertise); err != nil {
		return err
	}
	for _, p := range c.ports() {
		if err := p.check(c.Insecure); err != nil {
			return err
		}
	}
	return c.checkTracing()
}

func (c Config) checkCertificates() error {
	secure := c.Certificates != nil || c.APITLS != nil
	switch {
	case c.AccessFile != "" && !secure && c.exposed():
		return errors.New("AccessFile (--access-file) needs a cluster secret or Certificates (--certs-dir) " +
			"unless the node is on loopback: tokens would cross the network in clear text")
	case c.PublicCertificate != nil && !secure:
		return errors.New("PublicCertificate (--public-cert) serves only browsers; nodes and commands need the cluster's own " +
			"certificates, so add a cluster secret from 'ringmaster certs secret', or Certificates (--certs-dir)")
	case c.PublicCertificate != nil && len(c.PublicCertificate.Config().Certificates) == 0:
		return errors.New("PublicCertificate has no certificate; create it with certs.NewPublicSource")
	case c.Expect > 1 && apitypes.ServerOnly((&trust.TLS{Source: c.Certificates, Peer: c.PeerTLS}).Certificate()):
		// A single node works with such a certificate, and only gets a warning.
		return errors.New("the node's certificate " + apitypes.ServerOnlyAdvice)
	}
	return nil
}

// exposed reports whether other machines may reach one of the node's ports, or its handler.
func (c Config) exposed() bool {
	return c.Insecure || slices.ContainsFunc(c.ports(), func(p port) bool {
		host, _, err := net.SplitHostPort(p.address)
		return err == nil && !isLoopback(host)
	})
}

// port is one address that the node listens on.
type port struct {
	field, flag, address string
	// secure means that a secret protects the address. lacks names what would protect it.
	secure bool
	lacks  string
}

func (c Config) ports() []port {
	return []port{
		{"Listen", "--listen", c.Listen, c.Certificates != nil || c.APITLS != nil, "TLS"},
		{"PeerListen", "--peer-listen", c.PeerListen, c.Certificates != nil || c.PeerTLS != nil, "TLS"},
		{"GossipListen", "--gossip-listen", c.GossipListen, len(c.GossipKeys) > 0, "a gossip key"},
	}
}

func (p *port) check(insecure bool) error {
	host, number, err := net.SplitHostPort(p.address)
	if err != nil {
		return fmt.Errorf("%s (%s) %q is not host:port: %w", p.field, p.flag, p.address, err)
	}
	if n, err := strconv.Atoi(number); err != nil || n < 0 || n > 65535 {
		return fmt.Errorf("%s (%s) %q has no port between 0 and 65535", p.field, p.flag, p.address)
	}
	if p.secure || insecure || isLoopback(host) {
		return nil
	}
	return fmt.Errorf("%s (%s) %s accepts connections from other machines without %s; "+
		"create a cluster secret with 'ringmaster certs secret', "+
		"and give it to all nodes in RINGMASTER_CLUSTER_SECRET or --cluster-secret-file. "+
		"Or set Certificates (--certs-dir) and GossipKeyFile (--gossip-key-file), "+
		"or Insecure (--insecure) if everyone who can reach the node may read and change everything",
		p.field, p.flag, p.address, p.lacks)
}

// isLoopback reports whether a host is on this machine only. An empty host means all
// addresses of the machine.
func isLoopback(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// releaseName needs no quotes in a shell, and does not look like a flag.
var releaseName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._+/:@-]*$`)

func checkRelease(name string) error {
	if len(name) > machine.ReleaseBytesMax || !releaseName.MatchString(name) {
		return fmt.Errorf("Release (--release) %.80q must have up to %d letters, digits and characters of ._+-/:@, "+
			"and start with a letter or digit", name, machine.ReleaseBytesMax)
	}
	return nil
}
