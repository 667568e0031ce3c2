package cluster

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/internal/autobackup"
	"github.com/ringmaster/ringmaster/cluster/internal/crashfile"
	"github.com/ringmaster/ringmaster/cluster/internal/members"
	"github.com/ringmaster/ringmaster/cluster/internal/metrics"
	"github.com/ringmaster/ringmaster/cluster/internal/runner"
	"github.com/ringmaster/ringmaster/cluster/internal/status"
	"github.com/ringmaster/ringmaster/cluster/internal/trust"
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// startEngine loads the replicas from the store, and starts the loop and the ticks. Everything that
// the loop, the ticks and the events of links and gossip use must exist before those begin.
func (p *parts) startEngine(o *opening) error {
	loops := []*loop.Loop{loop.New()}
	awake := make(chan struct{}, 1)
	for range p.self.GetLoops() {
		loops = append(loops, loop.New())
	}
	p.fitThreads(machine.ThreadsMax())
	p.workers = runner.NewWorkers(p.cfg.Workers, p.cfg.loopOnly)
	p.attempts = metrics.NewAttempts(p.cfg.Behaviors)
	p.openActivity()
	cfg := p.engineConfig(o, loops, awake)
	tasks := &taskClient{}
	cfg.TaskClient = tasks
	cfg.TaskContext, p.cancelTasks = context.WithCancelCause(context.Background())
	p.crashFiles, cfg.Crashes = crashfile.Open(p.cfg.Dir, p.cfg.CaptureCrashes, crashes.Config{
		Node: p.self.GetName(), Clock: cfg.Clock, Steady: cfg.Steady, Logger: p.logger,
	})
	if p.cfg.Dir != "" {
		p.keeper = &replicaKeeper{from: p.store, dir: p.cfg.Dir, logger: p.logger}
		cfg.KeepDiverged = p.keeper.keep
	}
	engine, err := node.Start(cfg)
	if err != nil {
		return err
	}
	p.engine = engine
	p.ownClient = p.newClient(p.calls())
	tasks.Directory = p.ownClient
	p.delivery = delivery.New(p.calls(), p.logger)
	p.backups = autobackup.New(&autobackup.Config{
		Self: p.self, Engine: engine, Linked: p.members.Linked, Space: p.store.Space, Logger: p.logger,
		Peers: api.Peers{Transport: p.trust.OneShotTransport(), Secure: p.trust.Secure()}, TLS: p.trust.CurrentAPI,
		NewTransport: p.trust.Transport,
		Store:        p.store, Copied: p.copiedAt(), Now: func() time.Time {
			now, _ := cfg.ClusterTime()
			return time.Unix(0, now)
		},
	})
	if p.trust.Policy != nil {
		p.share = trust.NewShare(p.trust, p.self, p.members, ring.MemberByID(o.stored, p.self.GetNodeId()) == nil, p.logger)
	}
	p.certificates = trust.NewCertificateWatch(p.trust, p.self, p.members, p.gossip.Members, p.share, p.logger)
	o.others = api.Peers{Transport: p.trust.Transport(), Secure: p.trust.Secure()}
	p.status = status.New(status.Config{
		Log: p.logQueue, AuditLog: p.audit,
		Self: p.self, Started: p.started, Rebalance: p.cfg.Rebalance, ReplaceAfter: p.cfg.ReplaceAfter, AwaitRestore: p.cfg.AwaitRestore,
		Engine: engine, Stats: &p.stats, Store: p.store, Gossip: p.gossip, Certificates: p.certificates, Workers: p.workers.Status,
		NodesWith: p.members.NodesWith, DeliveryAlerts: p.delivery.Alerts, Failure: p.failure.get, Memory: p.memory,
		Backups: p.backups.Status, Crashes: p.crashFiles.History(), Suspects: cfg.Crashes.Suspects, ActivityAlerts: p.activityAlerts,
		RetiredStores: func() (all, diverged []string) { return retiredStores(p.cfg.Dir) },
		OtherClusters: &p.otherClusters, AddressAlerts: p.addressAlerts, Interrupted: p.history.Interrupted, Get: o.others.Get,
		StopAlerts: p.stopOrder.Alerts,
	})
	p.openFeed(o)
	p.members.Attach(members.Parts{
		Engine: engine, Links: p.links, Gossip: p.gossip, Left: p.history.Stopped, Fail: p.failure.fail,
		LinkChanged: func(nodeID string, up bool) {
			p.history.LinkChanged(nodeID, up)
			p.feed.LinkChanged(nodeID, up)
		},
	})
	clocks := members.NewClockMonitor(o.clusterTime, p.gossip.Members, p.logger)
	p.runner = runner.Start(runner.Config{
		Loops: loops, Tick: func() { p.tick(clocks) }, Interval: p.cfg.TickInterval,
		TicksTogether: engine.TicksTogether, Awake: awake, Paused: p.faults.Paused(),
		Blocked: func(handler string) {
			p.logger.Warn("blocking handler; other actors continue", "handler", handler, "running_longer_than", p.cfg.TickInterval)
		},
	})
	return nil
}

// taskClient is the node's own client as tasks get it: they can't close it. The engine needs it before
// the client, which needs the engine, exists.
type taskClient struct{ actors.Directory }

// newClient returns a client in this process.
func (p *parts) newClient(through client.Node) *client.Client {
	if p.tracer == nil {
		return client.InProcess(through)
	}
	return client.InProcess(through, client.WithInterceptor(p.tracer.Client()))
}

// engineConfig connects the engine to the other parts. It signals awake when the node is no longer idle.
func (p *parts) engineConfig(o *opening, loops []*loop.Loop, awake chan<- struct{}) node.Config {
	var seed [8]byte
	rand.Read(seed[:]) // never fails
	cfg := node.Config{
		System: o.system, Loop: loops[0], GroupLoops: loops[1:],
		Self: p.self, Behaviors: p.cfg.Behaviors, Seed: binary.BigEndian.Uint64(seed[:]),
		KindsOf: p.links.KindsOf, VersionOf: p.links.VersionOf, Clustered: p.members.Clustered,
		SchedulesOf: p.links.SchedulesOf, RoundTrip: p.links.RoundTrip, AwaitRestore: p.cfg.AwaitRestore,

		Store: p.store, Identities: p.store, Synced: p.store.Synced, SyncedAtStart: p.store.SyncedAtStart(),
		DiskFull:    func() bool { return p.store.Space().Full },
		DiskLow:     func() bool { return p.store.Space().Low },
		Archived:    func(epoch, partition uint64) uint64 { return p.backups.Archived(epoch, partition) },
		MemoryShare: p.memory.Share, Purge: p.store.Purge,
		RejoinWait: p.cfg.RejoinWait, Checked: sync.OnceFunc(func() { close(o.checked) }),

		Clock: p.faults.Clock(), Steady: members.SteadyClock(), ClusterTime: o.clusterTime.Now, TickInterval: p.cfg.TickInterval,
		After: func(d time.Duration, f func()) { time.AfterFunc(d, f) },

		Workers: p.workers, Work: sched.Go,
		TaskTimeout: context.WithTimeoutCause, TasksMax: p.cfg.Works, TaskHandover: p.cfg.TaskHandover,
		Background: sched.Go,
		Awake:      func() { sched.Notify(awake) },

		Expect: uint32(p.cfg.Expect), Partitions: uint32(p.cfg.Partitions), Replication: uint32(p.cfg.Replicas),
		SharedLogs: !p.cfg.SeparateLogs, Manual: p.cfg.Rebalance == RebalanceManual,
		ReplicaLimits: p.cfg.ReplicaLimits, CoordinatorLimits: p.cfg.CoordinatorLimits,
		OwnerLimits: ringowner.Limits{
			FinalizeAfter: p.cfg.FinalizeAfter, ReplaceAfter: p.cfg.ReplaceAfter, JoinStable: p.cfg.JoinStable, MovesMax: p.cfg.MovesMax,
			SplitBytes: p.cfg.SplitBytes,
		},

		Faults: p.cfg.Faults, Logger: p.logger, Fatal: p.failure.fail,
		Observer: node.Observer{
			Replica: p.cfg.observe, Supervisor: p.stats.Supervised, RingOwner: p.stats.OwnerActed, Panicked: p.stats.Panicked,
			Subscription: func(key string) { p.delivery.Wake(key) }, TaskAttempt: p.attempts.Ended, Broadcast: p.relay.Publish,
			Turns: p.turns,
		},
	}
	if dev := p.cfg.devClock; dev != nil {
		// The offset is added after the comparison of clocks, which would hold back a jump until the next probes.
		own := cfg.Clock
		cfg.Clock = func() int64 { return own() + int64(dev.Offset()) }
		cfg.ClusterTime = func() (int64, bool) {
			now, known := o.clusterTime.Now()
			return now + int64(dev.Offset()), known
		}
	}
	if p.tracer != nil {
		cfg.Tracer = p.tracer
	}
	if p.record != nil {
		cfg.Observer.Applied = p.record.Applied(p.self.GetName())
	}
	return cfg
}

// tick advances the engine, and lets the other parts follow its route and table.
func (p *parts) tick(clocks *members.ClockMonitor) {
	p.memory.Tick()
	if !p.looksForCluster() {
		p.engine.Tick()
	}
	if p.members.Tick() {
		p.keepName()
	}
	route := p.engine.Route()
	table := p.engine.Table()
	now := time.Now()
	clocks.Tick(now, len(table.GetMembers()))
	if p.history.Tick(route, table, now) {
		p.feed.Changed()
	}
	if l := p.listener.Load(); l != nil {
		l.watcher.Check(route, table, now)
	}
	p.status.Tick(now)
	p.backups.Tick(route, table)
}

// looksForCluster reports whether a new node waits for gossip's first search. At a tick, the engine could form a second
// cluster.
func (p *parts) looksForCluster() bool { return !p.gossip.Searched() && p.store.ClusterID() == "" }
