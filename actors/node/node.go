package node

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/internal/lease"
	"github.com/ringmaster/ringmaster/actors/internal/purge"
	"github.com/ringmaster/ringmaster/actors/internal/topic"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Node is a running node. Its methods may be called from any goroutine.
type Node struct {
	*gateway
	cfg Config
	// While the node is idle, only each idleTicks-th tick wakes the loop.
	idleTicks uint64
	// costs are the measured times of the handlers.
	costs *turns.Costs
	// purges belongs to the loop, except for its reports.
	purges *purge.Tracker
}

// Start spawns the node's actors. They start working when the caller runs the loop.
func Start(cfg Config) (*Node, error) {
	cfg = cfg.withDefaults()
	behaviors := map[string]*actors.Behavior{}
	for _, b := range cfg.Behaviors {
		if actors.ReservedKind(b.Kind()) {
			return nil, fmt.Errorf("the kind %q is reserved; rename the behavior", b.Kind())
		}
		if behaviors[b.Kind()] != nil {
			return nil, fmt.Errorf("two behaviors have the kind %q; rename one of them", b.Kind())
		}
		behaviors[b.Kind()] = b
		for _, warning := range b.Warnings() {
			cfg.Logger.Warn("unusual limit of a behavior", "kind", b.Kind(), "warning", warning)
		}
	}
	behaviors[ring.SystemKind] = ringowner.Behavior()
	behaviors[actors.SubscriptionKind] = subscription.Behavior()
	behaviors[protocol.LeaseKind] = lease.Behavior()
	behaviors[protocol.TopicKind] = topic.Behavior()
	behaviors[protocol.TopicKind].SetFaults(cfg.Faults)

	n := &Node{cfg: cfg, gateway: newGateway(cfg)}
	// The second seed is "node" in ASCII. It separates this stream from others with the same
	// Config.Seed.
	r := newRoot(cfg, n.gateway, behaviors, rand.New(rand.NewPCG(cfg.Seed, 0x6e6f6465)))
	n.idleTicks = r.host.RestTicks()
	n.costs = r.host.Costs()
	n.purges = r.purges
	cfg.Loop.AtPassStart(r.host.StartOfPass)
	cfg.Loop.AtPassEnd(r.host.EndOfPass)
	pid, err := n.root.SpawnNamed(actor.PropsFromProducer(func() actor.Actor { return r }, call.OnLoop(cfg.Loop)), ringowner.NodeName)
	if err != nil {
		return nil, fmt.Errorf("spawn the root of the node: %w", err)
	}
	n.pid = pid
	return n, nil
}

// HandlerTimes visits every method that has run, with the number of its turns and their total
// time. Any goroutine may call it.
func (n *Node) HandlerTimes(visit func(kind, method string, turns int64, total time.Duration)) {
	n.costs.Each(func(c *turns.Cost) {
		count, total := c.Times()
		visit(c.Kind, c.Method, count, total)
	})
}

// Submit runs a call on its partition's master, wherever that is. done is called once,
// from any goroutine; it must not block.
func (n *Node) Submit(c *messages.Call, done func(*messages.Reply)) { n.submit(c, done) }

// Tick reports that a tick interval has passed.
func (n *Node) Tick() {
	if passed := n.ticks.Add(1); !n.idle.Load() || passed%n.idleTicks == 0 {
		n.send(&tick{})
	}
}

// TicksTogether returns how many ticks the caller may deliver at once. That is more than one
// while the node is idle.
func (n *Node) TicksTogether() int {
	if n.idle.Load() {
		return int(n.idleTicks)
	}
	return 1
}

// Gossip is what gossip reports about one member. It is only a hint.
type Gossip struct {
	Member *messages.Member
	// ClusterID is empty while the member belongs to no cluster.
	ClusterID string
	Expect    uint32
	// Gone is set when gossip no longer sees the member alive.
	Gone bool
}

// MemberEvent passes on gossip, also about this node.
func (n *Node) MemberEvent(g Gossip) { n.send(&g) }

// PeerEvent reports that the link to a node is up or down.
func (n *Node) PeerEvent(nodeID string, up bool) {
	n.send(&call.PeerChanged{Node: nodeID, Up: up})
}

// Drain transfers every mastership to another node. done is called once, on the loop, when no other node can
// take any of the remaining masterships. That may never happen, so the caller limits its wait.
func (n *Node) Drain(done func()) { n.send(&drain{done}) }

// Route returns where the masters are. The pointer stays the same until something
// changes. PartitionCount is 0 until the node belongs to a cluster.
func (n *Node) Route() *messages.Route { return n.route.Load() }

// Table returns the newest table of the ring that the node has; nil: none yet.
func (n *Node) Table() *messages.Table { return n.table.Load() }

// Status is the node's own view of its replicas and peers.
type Status struct {
	ClusterID string
	// Draining is set if the node must not have masterships, because it is shutting down
	// or because of its member state.
	Draining bool
	// Replicas holds a report for each partition, also if it shares its log.
	Replicas []*messages.ReplicaReport
	// Terms lists the term of each partition's last known master.
	Terms []uint64
	// Reachable are the IDs of the nodes with a working link.
	Reachable []string
	// Waiting is what a node that cannot serve yet is waiting for.
	Waiting string
	// Standing is this node's member state; nil: it is in service.
	Standing *messages.Standing
	// Former is why the node was removed from its cluster; empty: it was not.
	Former string
	// Conflicts are the IDs of the members that have stopped, because they have another history than this node.
	Conflicts []string
	// BlockingDisks names the nodes whose full disks make a master of this node reject writes.
	BlockingDisks []string
	// Damage is the known damage in this node's store; nil: there is none.
	Damage *messages.DamageReport
	// Coordinators is the number of coordinators on this node.
	Coordinators int
	// Health is the newest cluster health from the ring owner; nil: none.
	Health *messages.ClusterHealth
	// Missing is how many of its replicas this node lacks. Lacks is why it is not ready
	// otherwise. If both are empty, the next node may be stopped.
	Missing int
	Lacks   string
}

// Status calls reply once, on the loop.
func (n *Node) Status(reply func(*Status)) { n.send(&statusRequest{reply}) }

// Stop ends the actors, coordinators first, so that every request is answered. done is
// called once, on the loop.
func (n *Node) Stop(done func()) { n.send(&stop{done}) }

// Flush makes every replica write its committed rows now.
func (n *Node) Flush() { n.send(&replica.Flush{}) }

// FormWrite returns the rows that make a node a member of a new cluster: the initial
// state of each replica that the plan assigns to it.
func FormWrite(plan *messages.BootstrapPlan, nodeID string) ([]rows.Op, error) {
	table := plan.GetTable()
	if table == nil {
		return nil, errors.New("a bootstrap plan without a table")
	}
	state, err := encode(table)
	if err != nil {
		return nil, err
	}
	var ops []rows.Op
	for _, p := range ring.PartitionsOn(table, nodeID) {
		if ring.AssignmentOf(table, p).GetShared() {
			continue
		}
		id, _ := ring.ReplicaOn(table, p, nodeID)
		row := &messages.ReplicaRow{
			Partition: p, ReplicaId: id, Peers: ring.ReplicasOf(table, p), Others: othersOf(table, protocol.GroupID(p)),
		}
		var system []*messages.Row
		if p == ring.SystemPartition {
			system = append(system, rows.ActorStateRow(ring.SystemKind, ring.TableKey, state))
		}
		ops = append(ops, replica.Create(row, system).Ops...)
	}
	return append(ops, rows.Op{Kind: rows.Put, Key: tableKey(), Value: state}), nil
}

type (
	tick          struct{}
	drain         struct{ done func() }
	stop          struct{ done func() }
	statusRequest struct{ reply func(*Status) }
	// routedCall is a request for a partition without a coordinator, or to an idle node.
	routedCall struct {
		partition uint64
		req       *call.Request
	}
	formed struct{ clusterID string }
	// ringChanged reports that a command changed the ring's table, to this epoch.
	ringChanged struct{ epoch uint64 }
)
