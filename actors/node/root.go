package node

import (
	"cmp"
	"fmt"
	"math/rand/v2"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/bootstrap"
	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/internal/purge"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// root is the top of a node's supervision tree.
//
//	node
//	├── raft            inbox of the replicas; outlives them all; raft/L for each of several loops
//	├── bootstrap       forms the cluster, or joins one
//	├── ringowner       decides placement where partition 0 has its master
//	├── replica/G       one for each group with a replica here; see localReplicas
//	└── coordinator/P   one for each partition in use here
type root struct {
	// The embedded children also make the root their supervisor strategy.
	children
	*view
	// shared is for other goroutines. The root changes the view, the clock and the local replicas through it.
	shared  *sharedView
	gateway *gateway
	cfg     Config
	host    *replica.Host
	rng     *rand.Rand

	// The root passes messages and ticks to its parts. None of them refers to the root.
	clock        *clock
	local        *localReplicas
	coordinators coordinators
	records      *peerRecords
	reports      reportCollector
	health       clusterHealth
	questions    ownerQuestions
	purges       *purge.Tracker

	// processID identifies this process of the node; see messages.RaftBatch.life.
	processID uint64
	// identityRejected is set when the node must not continue under its identity.
	identityRejected bool
	check            check
	starts           unconfirmedStarts
	conflict         *conflict
	shutdown
	memberStatus

	// routeChanged is set if the masters or the table differ from the published route.
	routeChanged bool
	// calledAt is the tick after the newest call.
	calledAt uint64
	// busyUntil is the tick until which the node reports more often, because the table has
	// changed. Reports of a few groups are cheap.
	busyUntil uint64
	// tableAsks, relays and repeats select, in turn, the node to ask for the table, to relay a report, and to
	// get an announcement again.
	tableAsks, relays, repeats int
	// changedEpoch is the newest epoch that a command through this node has given the table.
	changedEpoch uint64
	// tableMissedAt is the tick in which a change of the table last did not fit. One request serves all changes of a tick.
	tableMissedAt uint64
	restarted     []string // children that restarted since the last tick
	marked        uint32   // level for which the store was last marked; see prepare
}

func newRoot(cfg Config, gateway *gateway, behaviors map[string]*actors.Behavior, rng *rand.Rand) *root {
	processID := rng.Uint64()
	if fault.Planted(cfg.Faults, "crashing-work-repeated") {
		cfg.Crashes = nil
	}
	cfg.Self = atLevel(cfg.Self, cfg.Identities.Identity().GetLevel())
	if cfg.Self.GetBoot() > 1 { // no older copy of the disk can return as the first boot
		cfg.Self.Life = processID
	}
	cfg.Self.Loops = uint32(len(cfg.GroupLoops))
	v := newView(cfg.Self.GetNodeId())
	clock := newClock(cfg.TickInterval)
	local := newLocalReplicas()
	shared := &sharedView{view: v, local: local, clock: clock}
	r := &root{
		children: children{loops: &loops{all: append([]*loop.Loop{cfg.Loop}, cfg.GroupLoops...)}, logger: cfg.Logger},
		shared:   shared,
		view:     v, gateway: gateway, cfg: cfg, rng: rng, clock: clock, local: local, processID: processID,
		starts:    unconfirmedStarts{store: cfg.Store},
		health:    clusterHealth{view: v, clock: clock},
		questions: ownerQuestions{view: v, clock: clock, pending: map[uint64]ownerAsk{}},
		records: &peerRecords{
			byNode: map[string]*peerRecord{}, shared: shared, gateway: gateway, view: v,
			store: cfg.Store, sender: cfg.System.Root, logger: cfg.Logger, faults: cfg.Faults,
		},
	}
	r.reports = reportCollector{view: v, clock: clock, local: local, children: &r.children, gateway: gateway}
	r.coordinators = coordinators{
		pids: &gateway.coordinators, view: v, children: &r.children, rng: rng,
		template: coordinator.Config{
			Self: v.nodeID, Limits: cfg.CoordinatorLimits, Names: shared.nameOf, Missing: shared.missing, GroupOf: shared.groupOf,
			Tick: shared.tick, Faults: cfg.Faults, Observe: cfg.Observer.Coordinator, Tracer: cfg.Tracer,
			Windows: &coordinator.Windows{}, RoundTrip: cfg.RoundTrip,
		},
	}

	r.host = replica.NewHost(replica.Config{
		System: cfg.System, Loop: cfg.Loop, NodeID: cfg.Self.GetNodeId(), Store: cfg.Store,
		GroupLoops: cfg.GroupLoops, LoopOf: r.loops.indexOf,
		Clock: cfg.Clock, Steady: cfg.Steady, ClusterTime: cfg.ClusterTime, After: cfg.After,
		PartitionOf: gateway.partitionOf, Submit: gateway.submit, Work: cfg.Work, TaskWait: cfg.TaskWait,
		Background: cfg.Background, Workers: cfg.Workers, Table: gateway.table.Load,
		Rand: rng, Behaviors: behaviors, KindsOf: cfg.KindsOf, VersionOf: cfg.VersionOf, Faults: cfg.Faults, Logger: cfg.Logger,
		Observe: cfg.Observer.Replica, Applied: cfg.Observer.Applied, Tracer: cfg.Tracer, Panicked: cfg.Observer.Panicked,
		Broadcast:    cfg.Observer.Broadcast,
		Turns:        cfg.Observer.Turns,
		Release:      cfg.Self.GetRelease(),
		Subscription: cfg.Observer.Subscription,
		Parent:       actor.NewPID(cfg.Self.GetNodeId(), ringowner.NodeName), Fatal: cfg.Fatal, Limits: cfg.ReplicaLimits,
		TaskClient: cfg.TaskClient, TaskContext: cfg.TaskContext, TaskTimeout: cfg.TaskTimeout,
		TasksMax: cfg.TasksMax, TaskHandover: cfg.TaskHandover, TaskAttempt: cfg.Observer.TaskAttempt,
		DiskFull: cfg.DiskFull, MemoryShare: cfg.MemoryShare, Linked: shared.linked,
		RoundTrip:   cfg.RoundTrip,
		SchedulesOf: cfg.SchedulesOf, AwaitRestore: cfg.AwaitRestore, Crashes: cfg.Crashes, DiskLow: cfg.DiskLow, Archived: cfg.Archived,
		Mark: marker(cfg.Synced, cfg.Self.GetBoot(), processID), Heard: r.records.onFrame,
		Tick: func() uint64 { return shared.tick().Number },
		Forgot: func(g uint64, master string, last, known uint64) bool {
			return r.onLostEntries(&lostEntries{protocol.GroupID(g), master, last, known})
		},
	})
	cfg.System.ProcessRegistry.Add(&calls{gateway: gateway, view: shared, system: cfg.System, faults: cfg.Faults}, coordinator.CallsName)
	r.purges = purge.New(&purgedNode{Host: r.host, local: local, gateway: gateway, purge: cfg.Purge}, v.nodeID, cfg.Clock, cfg.Steady)
	return r
}

// Receive implements actor.Actor.
// callback is a function that another goroutine has the root call.
type callback func()

func (r *root) Receive(ctx actor.Context) {
	r.catchUp(ctx)
	if r.Children.Handle(ctx) {
		if m, ok := ctx.Message().(*actor.Terminated); ok {
			r.continueRemoval(m.Who.GetId())
			r.continueRecovery(m.Who.GetId())
		}
		r.continueStop(ctx)
		return
	}
	switch m := ctx.Message().(type) {
	case *tick:
		r.onTick(ctx)
	case *call.MasterChanged:
		r.onMaster(ctx, m)
	case *messages.MasterAnnounce:
		r.onAnnounce(ctx, m)
	case *call.PeerChanged:
		r.onPeer(ctx, m)
		r.purges.Repeat()
	case *Gossip:
		r.onGossip(ctx, m)
	case *messages.TableUpdate:
		r.onTableUpdate(ctx, m)
	case *messages.TableRequest:
		r.onTableRequest(ctx, m)
	case *messages.NodeReport:
		r.relayReport(ctx, m)
	case *messages.TransferMastership:
		r.toReplica(ctx, protocol.GroupOf(m), m)
	case *replica.Removable:
		r.onRemovable(ctx, m)
	case *replica.Resized:
		r.onResized(ctx, m)
	case *replicaCreated:
		r.onCreated(ctx, m)
	case *replicaRemoved:
		r.onRemoved(ctx, m)
	case *messages.MemoryAsk:
		r.onRecordRequest(ctx, m)
	case *messages.MemoryAnswer:
		r.onRecordReply(ctx, m)
	case *lostEntries:
		r.rejectForLostEntries(m)
	case *replicaReport:
		r.reports.add(m)
	case *identityRejection:
		r.cfg.Fatal(m.why)
	case callback:
		m()
	case *prepared:
		r.onPrepared(ctx, m)
	case *ringChanged:
		r.onRingChanged(ctx, m)
	case *ownerRequest:
		r.questions.ask(ctx, m)
	case *messages.OwnerView:
		if m.GetId() == 0 {
			r.health.onReply(m)
		} else {
			r.questions.onReply(m)
		}
	case *routedCall:
		r.coordinators.route(ctx, m)
	case *formed:
		r.onFormed(ctx, m)
	case *supervisor.Report:
		r.onGivenUp(ctx, m)
	case *drain:
		r.onDrain(ctx, m)
	case *tasksRequest:
		r.onTasks(m)
	case *finishTasks:
		r.host.FinishTasks(m.done)
	case *replicasRequest:
		r.onReplicas(ctx, m)
	case *statusRequest:
		r.onStatus(ctx, m)
	case *replica.Flush:
		r.toReplicas(ctx, m)
	case *directed:
		r.onDirected(ctx, m)
	case *stop:
		r.onStop(ctx, m)
	case *actor.Stopped:
		if r.stopped != nil {
			r.stopped()
		}
	case *actor.Started:
		r.start(ctx)
	default:
		r.receiveRecovery(ctx)
	}
	r.continueStop(ctx)
	r.publish()
}

func (r *root) start(ctx actor.Context) {
	r.shared.change(func() { r.clock.now = r.cfg.Steady() })
	r.Children = supervisor.NewChildren(supervisor.Config{
		Policy: r.cfg.Supervision, Decide: decideRestart, Draw: r.rng.Float64, ReportTo: ctx.Self(), Observe: r.onSupervisorEvent,
	})
	r.host.Inboxes(func(name string, props *actor.Props) { r.spawn(ctx, name, props) })
	r.spawn(ctx, ringowner.Name, r.props(r.cfg.Loop, ringowner.Producer(ringowner.Config{
		Self: r.nodeID, Submit: r.gateway.submit, Observe: r.cfg.Observer.RingOwner, Logger: r.cfg.Logger,
		Limits: r.cfg.OwnerLimits, Manual: r.cfg.Manual, Faults: r.cfg.Faults,
	})))
	identity := r.cfg.Identities.Identity()
	if identity.GetClusterId() != "" {
		r.startMember(ctx, identity.GetClusterId())
	}
	if !r.checking() {
		r.cfg.Checked()
	}
	system := r.cfg.System.Root
	self := ctx.Self()
	r.spawn(ctx, bootstrap.Name, r.props(r.cfg.Loop, bootstrap.Producer(bootstrap.Config{
		Self: r.cfg.Self, Ports: ports{
			nodeID: r.nodeID, identities: r.cfg.Identities, rng: r.rng, notify: func(f *formed) { system.Send(self, f) },
		}, Expect: r.cfg.Expect, Partitions: r.cfg.Partitions,
		Replication: r.cfg.Replication, SharedLogs: r.cfg.SharedLogs,
		Faults: r.cfg.Faults, Observe: r.cfg.Observer.Bootstrap, Logger: r.cfg.Logger,
	})))
}

// startMember starts the replicas of a cluster member, with the last table that it had.
func (r *root) startMember(ctx actor.Context, clusterID string) {
	r.clusterID = clusterID
	r.cfg.Clustered(clusterID)
	table, err := StoredTable(r.cfg.Store)
	if err != nil {
		r.cfg.Fatal(err)
		return
	}
	stored, err := rows.List(r.cfg.Store)
	if err != nil {
		r.cfg.Fatal(err)
		return
	}
	if err := cmp.Or(r.records.load(), r.starts.load(), r.purges.Load(r.cfg.Store)); err != nil {
		r.cfg.Fatal(err)
		return
	}
	for _, row := range stored {
		r.addLocal(row)
	}
	fault.Here(r.cfg.Faults, "node.belong")
	r.useTable(ctx, table)
	r.beginCheck()
	if r.checking() {
		return
	}
	for _, g := range r.local.groups {
		r.runReplica(ctx, g)
	}
	r.createMissingReplicas()
}

// marker returns the function that stamps a frame with this node's boot, process and newest synced write. The number
// belongs to a durable write, so it covers every promise in the frame.
func marker(synced func() uint64, boot, processID uint64) func(*messages.RaftBatch) {
	if synced == nil {
		return nil
	}
	return func(frame *messages.RaftBatch) {
		frame.Boot, frame.Life = boot, processID
		frame.Synced = synced()
	}
}

func (r *root) onFormed(ctx actor.Context, f *formed) {
	if r.clusterID == "" {
		r.startMember(ctx, f.clusterID)
	}
}

func encode(m proto.Message) ([]byte, error) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode %T: %w", m, err)
	}
	return b, nil
}
