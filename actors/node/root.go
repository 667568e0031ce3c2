package node

import (
	"fmt"
	"math/rand/v2"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/bootstrap"
	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/messages"
)

// root is the top of a node's supervision tree.
//
//	node
//	├── raft            inbox of the replicas; outlives them all
//	├── calls           inbox of requests that other nodes forward
//	├── bootstrap       forms the cluster, or joins one
//	├── ringowner       decides placement where partition 0 has its master
//	├── replica/P       one for each group with a replica here; see holdings
//	└── coordinator/P   one for each partition in use here
type root struct {
	supervisor.Children
	n         *Node
	cfg       Config
	host      *replica.Host
	behaviors map[string]*actors.Behavior
	rng       *rand.Rand

	clusterID string
	table     *messages.Table

	// Each of these has the state of one file.
	holdings
	routing
	peers
	rejoin
	ownerQuestions
	ticking
	shutdown
	memberStatus
	verdicts verdicts
	report   reporting
	turns    rotation

	restarted []string // children that restarted since the last tick
	marked    uint32   // level for which the store was last marked; see prepare
}

func newRoot(n *Node, behaviors map[string]*actors.Behavior, rng *rand.Rand) *root {
	cfg, life := n.cfg, rng.Uint64()
	cfg.Self = atLevel(cfg.Self, cfg.Identities.Identity().GetLevel())
	if cfg.Self.GetBoot() > 1 { // no older copy of the disk can return as the first boot
		cfg.Self.Life = life
	}
	t := &root{
		n: n, cfg: cfg, behaviors: behaviors, rng: rng, holdings: newHoldings(),
		peers:          peers{up: map[string]bool{}, ending: map[string]bool{}, gossip: map[string]*Gossip{}},
		rejoin:         rejoin{processID: life, peerRecords: map[string]*peerRecord{}},
		ownerQuestions: ownerQuestions{ownerAsks: map[uint64]ownerAsk{}},
	}

	t.host = replica.NewHost(replica.Config{
		System: cfg.System, Loop: cfg.Loop, NodeID: cfg.Self.GetNodeId(), Store: cfg.Store, Clock: cfg.Clock, Steady: cfg.Steady, ClusterTime: cfg.ClusterTime, After: cfg.After,
		PartitionOf: t.partitionOf, Submit: n.Submit, Work: cfg.Work, Background: cfg.Background, Workers: cfg.Workers, Table: n.Table,
		Rand: rng, Behaviors: behaviors, KindsOf: cfg.KindsOf, VersionOf: cfg.VersionOf, Faults: cfg.Faults, Logger: cfg.Logger, Observe: cfg.Observer.Replica, Applied: cfg.Observer.Applied, Tracer: cfg.Tracer, Panicked: cfg.Observer.Panicked,
		Subscription: cfg.Observer.Subscription,
		Parent:       actor.NewPID(cfg.Self.GetNodeId(), ringowner.NodeName), Fatal: cfg.Fatal, Limits: cfg.ReplicaLimits,
		DiskFull: cfg.DiskFull,
		Mark:     t.mark, Heard: t.onFrame, Forgot: t.onLostEntries, Tick: func() uint64 { return t.number },
	})
	return t
}

// partitionOf returns the partition of an actor. A node with masterships has the table.
func (t *root) partitionOf(kind, key string) uint64 {
	return ring.Partition(kind, key, t.table.GetPartitionCount())
}

// Receive implements actor.Actor.
func (t *root) Receive(ctx actor.Context) {
	t.catchUp(ctx)
	if t.Children.Handle(ctx) {
		if m, ok := ctx.Message().(*actor.Terminated); ok {
			t.continueRemoval(m.Who.GetId())
			t.continueRecovery(m.Who.GetId())
		}
		t.continueStop(ctx)
		return
	}
	switch m := ctx.Message().(type) {
	case *tick:
		t.onTick(ctx)
	case *call.MasterChanged:
		t.onMaster(ctx, m)
	case *messages.MasterAnnounce:
		t.onAnnounce(ctx, m)
	case *call.PeerChanged:
		t.onPeer(ctx, m)
	case *Gossip:
		t.onGossip(ctx, m)
	case *messages.TableUpdate:
		t.adopt(ctx, m.GetTable())
	case *messages.TableRequest:
		t.onTableRequest(ctx, m)
	case *messages.NodeReport:
		t.relayReport(ctx, m)
	case *messages.TransferMastership:
		t.toReplica(ctx, m.GetPartition(), m)
	case *replica.Removable:
		t.onRemovable(ctx, m)
	case *replica.Resized:
		t.onResized(ctx, m)
	case *replicaCreated:
		t.onCreated(ctx, m)
	case *replicaRemoved:
		t.onRemoved(ctx, m)
	case *messages.MemoryAsk:
		t.onRecordRequest(ctx, m)
	case *messages.MemoryAnswer:
		t.onRecordReply(ctx, m)
	case *identityRejection:
		t.cfg.Fatal(m.why)
	case *prepared:
		t.onPrepared(ctx, m)
	case *ringChanged:
		t.onRingChanged(ctx, m)
	case *ownerRequest:
		t.onOwnerRequest(ctx, m)
	case *messages.OwnerView:
		t.onOwnerView(m)
	case *routedCall:
		t.onRoutedCall(ctx, m)
	case *formed:
		t.onFormed(ctx, m)
	case *supervisor.Report:
		t.onGivenUp(ctx, m)
	case *drain:
		t.onDrain(ctx, m)
	case *replicasRequest:
		t.onReplicas(ctx, m)
	case *statusRequest:
		t.onStatus(ctx, m)
	case *replica.Flush:
		t.toReplicas(ctx, m)
	case *directed:
		t.onDirected(ctx, m)
	case *copiesRequest:
		t.onCopies(ctx, m)
	case *recoverRequest:
		t.onRecover(ctx, m)
	case *recoverable:
		t.onRecoverable(ctx, m)
	case *recovered:
		t.onRecovered(ctx, m)
	case *stop:
		t.onStop(ctx, m)
	case *actor.Stopped:
		if t.stopped != nil {
			t.stopped()
		}
	case *actor.Started:
		t.start(ctx)
	}
	t.continueStop(ctx)
	t.publish()
}

func (t *root) self() string { return t.cfg.Self.GetNodeId() }

func (t *root) start(ctx actor.Context) {
	t.now = t.cfg.Steady()
	t.Children = supervisor.NewChildren(supervisor.Config{
		Policy: t.cfg.Supervision, Draw: t.rng.Float64, ReportTo: ctx.Self(), Observe: t.onSupervisorEvent,
	})
	t.spawn(ctx, replica.InboxName, t.host.Inbox())
	t.spawn(ctx, coordinator.CallsName, t.props(func() actor.Actor { return &calls{t} }))
	t.spawn(ctx, ringowner.Name, t.props(ringowner.Producer(ringowner.Config{
		Self: t.self(), Submit: t.n.Submit, Observe: t.cfg.Observer.RingOwner, Logger: t.cfg.Logger,
		Limits: t.cfg.OwnerLimits, Manual: t.cfg.Manual, Faults: t.cfg.Faults,
	})))
	identity := t.cfg.Identities.Identity()
	if identity.GetClusterId() != "" {
		t.belong(ctx, identity.GetClusterId())
	}
	if !t.checking() {
		t.cfg.Checked()
	}
	t.spawn(ctx, bootstrap.Name, t.props(bootstrap.Producer(bootstrap.Config{
		Self: t.cfg.Self, Ports: ports{t, ctx.Self()}, Expect: t.cfg.Expect, Partitions: t.cfg.Partitions,
		Replication: t.cfg.Replication, SharedLogs: t.cfg.SharedLogs, Faults: t.cfg.Faults, Observe: t.cfg.Observer.Bootstrap, Logger: t.cfg.Logger,
	})))
}

func (t *root) props(produce actor.Producer) *actor.Props {
	guarded := supervisor.Guard(produce, func(who *actor.PID, reason any) {
		t.cfg.Logger.Error("actor panicked while stopping", "actor", who.GetId(), "reason", fmt.Sprint(reason))
	})
	return actor.PropsFromProducer(guarded, call.OnLoop(t.cfg.Loop))
}

func (t *root) spawn(ctx actor.Context, name string, props *actor.Props) *actor.PID {
	pid, err := t.Children.Spawn(ctx, name, props)
	if err != nil {
		t.cfg.Logger.Error("cannot spawn actor", "actor", name, "error", err)
		return nil
	}
	return pid
}

// belong starts the replicas of a cluster member, with the last table that it had.
func (t *root) belong(ctx actor.Context, clusterID string) {
	t.clusterID = clusterID
	t.cfg.Clustered(clusterID)
	table, err := t.cachedTable()
	if err != nil {
		t.cfg.Fatal(err)
		return
	}
	stored, err := rows.List(t.cfg.Store)
	if err != nil {
		t.cfg.Fatal(err)
		return
	}
	if err := t.loadPeerRecords(); err != nil {
		t.cfg.Fatal(err)
		return
	}
	for _, row := range stored {
		t.addReplica(row)
	}
	fault.Here(t.cfg.Faults, "node.belong")
	t.useTable(ctx, table)
	t.beginCheck()
	if t.checking() {
		return
	}
	for _, p := range t.held {
		t.runReplica(ctx, p)
	}
	t.createMissingReplicas()
}

// mark marks the frames of this node. The number is that of a durable write, so it covers
// every promise in the frame.
func (t *root) mark(frame *messages.RaftBatch) {
	if t.cfg.Synced != nil {
		frame.Boot, frame.Life, frame.Synced = t.cfg.Self.GetBoot(), t.processID, t.cfg.Synced()
	}
}

func (t *root) onFormed(ctx actor.Context, f *formed) {
	if t.clusterID == "" {
		t.belong(ctx, f.clusterID)
	}
}

func encode(m proto.Message) ([]byte, error) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode %T: %w", m, err)
	}
	return b, nil
}
