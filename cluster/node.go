package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/dashboard"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/internal/mount"
	"github.com/ringmaster/ringmaster/cluster/overview"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/cluster/timeline"
	"github.com/ringmaster/ringmaster/cluster/tracing"
	"github.com/ringmaster/ringmaster/cluster/transport"
	"github.com/ringmaster/ringmaster/messages"
)

// Node is a running node. Its methods may be called from any goroutine.
type Node struct {
	cfg    Config
	logger *slog.Logger

	// The parts, in the order in which they are started; see Start. A part that
	// was not started yet is nil.
	store  *storage.Store
	port   net.Listener
	self   *messages.Member
	system *actor.ActorSystem
	links  *transport.Transport
	gossip *gossip.Gossip
	// keyring changes the gossip keys while the node runs.
	keyring *gossipKeyring
	runner  *runner
	// workers runs slow handlers.
	workers *workers
	engine  *node.Node
	server  *api.Server
	// mounted serves the API on servers of the program.
	mounted *mount.Handler
	client  *client.Client
	// delivery posts the events of subscriptions.
	delivery *delivery.Service
	// tracer exports traces; nil: there are none.
	tracer *tracing.Tracer
	// injector injects faults; nil: it cannot.
	injector *faultInjector

	started time.Time
	// before is the table that the store had when the node started.
	before *messages.Table
	// running is closed when the engine takes events of gossip and links.
	running chan struct{}
	// ready is closed when the node can serve for the first time.
	ready     chan struct{}
	readyOnce sync.Once
	// checked is closed when the node's data is known to be current, or the node failed.
	checked   chan struct{}
	checkOnce sync.Once
	// fatal receives the first failure that stopped the node.
	fatal   chan error
	failure failure
	// route is the newest route whose members are connected; used by ticks.
	route *messages.Route
	// stats counts what happened in the engine.
	stats engineStats
	// masterships records changes of masters, and feed is the live data of the dashboard.
	masterships mastershipLog
	feed        *overview.Feed
	// journal records starts and failures of nodes; journaled is the table of the last tick.
	journal   timeline.Journal
	journaled *messages.Table
	// reached has the IDs of the nodes that this one has a link to.
	reached sync.Map
	// events calls the listener of the config; nil: there is none.
	events *eventWatcher
	// nextSample is when the loads are sampled next; used by ticks.
	nextSample time.Time
	// clocks compares the members' clocks; clusterTime is this node's clock, limited by them.
	clocks clockWatch
	// certificates looks for new certificates; nil: there are none.
	certificates *certificateWatch
	clusterTime  *checkedClock
	// access decides who may do what; nil: every client may do everything. audit records it.
	access *access.Policy
	audit  *access.AuditLog
	share  *accessShare
	seen   seenCertificates
	ending ending
}

// Start runs a node until Stop. It returns when the node listens and its parts run; Ready
// reports when it can serve.
func Start(ctx context.Context, cfg Config) (*Node, error) {
	return start(ctx, cfg, nil)
}

// startOnce starts a node on the data in its directory. With an *OldCopyError it also
// returns the node, which has stopped.
func startOnce(ctx context.Context, cfg Config, disk storage.FS) (*Node, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg, logger: cfg.Logger, started: time.Now(),
		running: make(chan struct{}), ready: make(chan struct{}), fatal: make(chan error, 1), checked: make(chan struct{}),
		events: newEventWatcher(cfg.EventListener),
	}
	others := n.cfg.forward()
	n.feed = n.newFeed(others)
	// Each step needs the ones before it. If a step fails, the parts that were opened are
	// closed in the opposite order, as Stop does.
	for _, step := range []func() error{
		func() error { return n.openStore(n.faultyDisk(disk)) }, // identity and data
		n.openJournal,
		func() error { return n.startTracing(ctx) },
		n.openAccess, // the rules for clients and nodes
		n.openPort,   // clients can connect, and wait until the server starts
		n.openLinks,  // links to other nodes; messages are dropped until the engine runs
		n.openGossip, // membership; events wait until the engine runs
		func() error { return n.awaitIntroduction(ctx) }, // no other node runs with this identity
		n.startEngine, // replicas load from the store; the loop and the clock start
		func() error { return n.startServer(others) }, // calls are served
		func() error { return n.awaitCheck(ctx) },     // other nodes confirm that the data is current
	} {
		if err = errors.Join(ctx.Err(), n.failure.get()); err == nil {
			err = step()
		}
		if err != nil {
			return n.unstarted(err)
		}
	}
	if err := n.failure.arm(); err != nil {
		return n.unstarted(err)
	}
	if n.events != nil {
		n.events.start(n.self)
		go n.events.queue.run()
	}
	n.logger.Info("node started", "cluster", n.clusterID(), "boot", n.self.GetBoot(),
		"api", n.self.GetApiAddress(), "peer", n.self.GetPeerAddress(), "gossip", n.self.GetGossipAddress())
	return n, nil
}

// unstarted stops a node whose start failed.
func (n *Node) unstarted(err error) (*Node, error) {
	if _, old := errors.AsType[*OldCopyError](err); !old {
		return nil, errors.Join(err, n.Kill())
	}
	// The other members need not wait for a node that does not return.
	_ = n.gossip.Leave(leaveTimeout)
	if closed := n.Kill(); closed != nil {
		return nil, errors.Join(err, closed)
	}
	return n, err
}

// storeDir is the store's directory within the data directory.
const storeDir = "store"

func (n *Node) openStore(disk storage.FS) error {
	dir := storeDir
	if n.cfg.Dir == "" {
		if disk == nil {
			disk = storage.Memory()
		}
	} else {
		dir = filepath.Join(n.cfg.Dir, storeDir)
	}
	store, err := storage.Open(storage.Config{
		Dir: dir, FS: disk, MemTableBytes: n.cfg.MemTableBytes, CacheBytes: n.cfg.CacheBytes,
		OnFatal: n.fail, Logger: n.logger,
	})
	if err != nil {
		return err
	}
	n.store = store
	return n.nameNode()
}

// nameNode sets the node's name: that of the config, else that of the table, else the one
// it had before, else that of its certificate. The name is stored once the table has it; see keepName.
func (n *Node) nameNode() error {
	table, err := node.StoredTable(n.store)
	if err != nil {
		return err
	}
	n.before = table
	id := n.store.Identity()
	name := cmp.Or(n.cfg.Name, ring.MemberByID(table, id.GetNodeId()).GetName(), id.GetName(), n.cfg.certificateName())
	if name == "" {
		const digits = 6
		name = "node-" + strings.ToLower(id.GetNodeId()[len(id.GetNodeId())-digits:])
	}
	n.self = &messages.Member{
		NodeId: id.GetNodeId(), Name: name, Boot: id.GetBoot(),
		Zone: n.cfg.Zone, Weight: n.cfg.Weight, Version: n.cfg.Version,
		Level: n.level(), StoreId: id.GetStoreId(),
	}
	n.logger = n.logger.With("node", name)
	n.checkCertificateName()
	return nil
}

// keepName stores the node's name in its data directory once the table has it: the next
// start must not bring back a rejected name.
func (n *Node) keepName() {
	name := n.Name()
	if ring.MemberByID(n.engine.Table(), n.ID()).GetName() != name || n.store.Identity().GetName() == name {
		return
	}
	// On a goroutine of its own, because it waits for the disk.
	go func() {
		if err := n.store.UpdateIdentity(func(id *messages.Identity) { id.Name = name }); err != nil && !n.failed() {
			n.logger.Warn("cannot store the node's name in its data directory", "error", err)
		}
	}()
}

func (n *Node) openPort() (err error) {
	if n.port, err = listen(n.cfg.listeners()[0]); err != nil {
		return err
	}
	n.self.ApiAddress, err = advertised(n.cfg.Advertise, n.port.Addr())
	return err
}

func (n *Node) openLinks() (err error) {
	n.system = newSystem(n.ID(), n.logger)
	n.links, err = transport.Start(transport.Config{
		System: n.system, NodeID: n.ID(), Name: n.self.GetName(), Boot: n.self.GetBoot(), Version: n.cfg.Version,
		Level: n.level(), Behaviors: n.versions(), ClusterID: n.clusterID(), Listen: n.cfg.PeerListen, CurrentTLS: n.cfg.peerTLS(), VerifyPeer: n.verifyPeer,
		Types: wireTypes(), Targets: wireTargets(), Intercept: n.interceptLinks(),
		LevelNeeded: func() uint32 { return ring.LevelNeeded(n.table()) },
		Resolve:     n.peerAddress, ResolveOther: n.otherPeerAddress, Notify: n.peerEvent, Logger: n.logger,
	})
	if err != nil {
		return err
	}
	n.self.PeerAddress, err = advertised(n.cfg.Advertise, n.links.Addr())
	return err
}

// verifyPeer accepts a certificate that was issued for the node's ID or for its name. The
// table must not have the name for another node: one node's certificate must not
// authenticate another node.
func (n *Node) verifyPeer(cert *x509.Certificate, nodeID, name string) error {
	if n.access != nil && n.access.Revoked(cert) {
		return transport.ErrCertificateRevoked
	}
	if err := cert.VerifyHostname(nodeID); err == nil {
		return nil
	}
	if err := cert.VerifyHostname(name); err != nil {
		return err
	}
	return nameFits(n.table(), nodeID, name, n.linked)
}

// linked reports whether a node is connected or is this one.
func (n *Node) linked(nodeID string) bool {
	return nodeID == n.ID() || slices.ContainsFunc(n.links.Peers(), func(p transport.PeerStatus) bool { return p.NodeID == nodeID && p.Up })
}

// nameFits returns an error if a node may not use a name. A node that lost its disk returns
// under its old name as a new node. It may do that while the old node is not connected.
func nameFits(table *messages.Table, nodeID, name string, linked func(nodeID string) bool) error {
	owner := ring.MemberByName(table, name).GetNodeId()
	known := ring.MemberByID(table, nodeID) != nil
	if owner == "" || owner == nodeID || !known && !linked(owner) {
		return nil
	}
	return fmt.Errorf("the certificate is for %s, which is the name of node %s and not of node %s; give each node a name and a certificate of its own", name, owner, nodeID)
}

func (n *Node) openGossip() (err error) {
	n.clusterTime = newCheckedClock(n.clock(), steady(), n.membersAtStart())
	n.gossip, err = gossip.Start(gossip.Config{
		NodeID: n.ID(), Name: n.self.GetName(), Boot: n.self.GetBoot(), ClusterID: n.clusterID,
		Bind: n.cfg.GossipListen, Advertise: cmp.Or(n.cfg.GossipAdvertise, n.cfg.Advertise), Join: n.cfg.Join, Keys: n.cfg.GossipKeys,
		Clock: n.clock(), Probed: n.clusterTime.probed, Known: n.knownMembers, Intercept: n.interceptGossip(), Notify: n.gossipEvent, Logger: n.logger,
		Meta: gossip.Meta{
			APIAddress: n.self.GetApiAddress(), PeerAddress: n.self.GetPeerAddress(),
			Zone: n.cfg.Zone, Version: n.cfg.Version, Weight: n.cfg.Weight, Level: n.level(), Expect: uint32(n.cfg.Expect),
		},
	})
	if err != nil {
		return err
	}
	n.self.GossipAddress = n.gossip.Address()
	n.keyring = n.openKeyring()
	return nil
}

func (n *Node) startEngine() error {
	var seed [8]byte
	rand.Read(seed[:]) // never fails
	l, awake := loop.New(), make(chan struct{}, 1)
	n.workers = newWorkers()
	n.workers.off = n.cfg.loopOnly
	n.delivery = delivery.New(view{n}, n.logger)
	engine, err := node.Start(node.Config{
		System: n.system, Loop: l, Self: n.self, Store: n.store, Identities: n.store, Behaviors: n.cfg.Behaviors, KindsOf: n.links.KindsOf, VersionOf: n.links.VersionOf,
		Clock: n.clock(), Steady: steady(), ClusterTime: n.clusterTime.now, Seed: binary.BigEndian.Uint64(seed[:]),
		After:         func(d time.Duration, f func()) { time.AfterFunc(d, f) },
		ReplicaLimits: n.cfg.ReplicaLimits, CoordinatorLimits: n.cfg.CoordinatorLimits, Manual: n.cfg.Rebalance == RebalanceManual,
		OwnerLimits: ringowner.Limits{FinalizeAfter: n.cfg.FinalizeAfter, ReplaceAfter: n.cfg.ReplaceAfter, JoinStable: n.cfg.JoinStable, MovesMax: n.cfg.MovesMax},
		Work:        (&taskPool{most: n.cfg.Works}).run,
		Background:  func(f func()) { go f() },
		Workers:     n.workers,
		DiskFull:    n.diskFull,
		Synced:      n.store.Synced, SyncedAtStart: n.store.SyncedAtStart(), RejoinWait: n.cfg.RejoinWait, Checked: n.decided,
		TickInterval: n.cfg.TickInterval, Expect: uint32(n.cfg.Expect),
		Partitions: uint32(n.cfg.Partitions), Replication: uint32(n.cfg.Replicas), SharedLogs: !n.cfg.SeparateLogs,
		Faults: n.cfg.Faults, Logger: n.logger, Clustered: n.clustered, Fatal: n.fail,
		Awake: func() { notify(awake) }, Observer: n.observer(), Tracer: n.engineTracer(),
	})
	if err != nil {
		return err
	}
	n.engine = engine
	n.runner = &runner{loop: l, tick: n.tick, together: engine.TicksTogether, awake: awake, interval: n.cfg.TickInterval, overstay: n.overstay}
	if n.injector != nil {
		n.runner.pause = &n.injector.pause
	}
	close(n.running)
	n.runner.start()
	return nil
}

func (n *Node) startServer(others *http.Transport) error {
	registry := prometheus.NewRegistry()
	if err := errors.Join(registry.Register(newCollector(n)), registry.Register(newRingCollector(n)), registry.Register(newCertificateCollector(&n.cfg)),
		registry.Register(newAccessCollector(n)),
		registry.Register(n.delivery),
		registry.Register(newSpaceCollector(n.store)),
		registry.Register(collectors.NewGoCollector()), registry.Register(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))); err != nil {
		return err
	}
	server, err := api.New(api.Config{
		Forward: others,
		Engine:  view{n}, Operations: operations{n}, Finalize: n.finalize, Limits: n.cfg.APILimits, Registry: registry, Logger: n.logger, TLS: n.clientTLS(), Access: n.access, Audit: n.audit, Chaos: n.chaosHandler(),
		Dashboard: n.feed, Masterships: n.masterships.list, Timeline: n.timeline(others).Events,
		Pages:      dashboard.Handler(n.memberOrigins, n.firstVerdict),
		NodeFaults: n.nodeFaults(others), Turns: n.turnsOf,
		AllowOrigins: n.cfg.AllowOrigins, Hosts: []string{n.cfg.Listen, n.cfg.Advertise, n.Addr()}, Tracer: n.apiTracer(),
		Routes: n.routes(),

		RequireCertificate: n.requiresCertificate(),
	})
	if err != nil {
		return err
	}
	n.server, n.client = server, client.InProcess(view{n}, n.clientOptions()...)
	n.mounted = mount.New(server, n.clientTLS(), n.cfg.Insecure)
	n.share = n.shareAccess()
	n.certificates = n.watchCertificates()
	go func() {
		if err := server.Serve(n.port); err != nil {
			n.fail(err)
		}
	}()
	return nil
}

// ID returns the node's ID, which never changes.
func (n *Node) ID() string { return n.self.GetNodeId() }

// Name returns the node's name, which is unique in its cluster.
func (n *Node) Name() string { return n.self.GetName() }

// Addr returns the host:port that clients reach the node at.
func (n *Node) Addr() string { return n.self.GetApiAddress() }

// PeerAddr returns the host:port that other nodes reach the node at.
func (n *Node) PeerAddr() string { return n.self.GetPeerAddress() }

// GossipAddr returns the host:port for other nodes to join.
func (n *Node) GossipAddr() string { return n.self.GetGossipAddress() }

// Partitions returns the number of partitions of the node's cluster and the number of
// replicas that each should have. Both were fixed when the cluster formed. They are 0
// before the node belongs to a cluster.
func (n *Node) Partitions() (count, replicas int) {
	t := n.table()
	return int(t.GetPartitionCount()), int(t.GetReplicationFactor())
}

// Client returns a client that calls actors of the whole cluster through this node, without
// a connection. It stops with the node. For a client that outlives a node, Dial several.
func (n *Node) Client() *client.Client { return n.client }

// Ready is closed when the node can serve for the first time: it belongs to a cluster and
// knows the master of each partition that it has a replica of. It stays closed.
func (n *Node) Ready() <-chan struct{} { return n.ready }

// Fatal receives the failure that stopped the node, usually one of its disk. The node has
// then stopped without transferring its masterships. The process should exit, too.
func (n *Node) Fatal() <-chan error { return n.fatal }

// level is the newest feature level that this program supports.
func (n *Node) level() uint32 {
	if n.cfg.level != nil {
		return *n.cfg.level
	}
	return node.Level
}

// versions are the versions of the behaviors of this node.
func (n *Node) versions() []*messages.KindVersion {
	var list []*messages.KindVersion
	for _, b := range n.cfg.Behaviors {
		list = append(list, &messages.KindVersion{Kind: b.Kind(), Version: b.Version()})
	}
	return list
}

func (n *Node) clusterID() string { return n.store.ClusterID() }
