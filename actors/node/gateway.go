package node

import (
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// gateway is the way into the loop for other goroutines. It holds the state that the root publishes for them,
// and routes their calls. Unless noted, any goroutine may use it.
type gateway struct {
	// root sends messages from outside an actor, and pid is the root actor.
	root *actor.RootContext
	pid  *actor.PID
	// awake is Config.Awake.
	awake func()
	// steady and clusterTime are the node's clocks.
	steady, clusterTime func() int64

	// The root actor replaces these as a whole. lost is ring.Lost of table.
	route        atomic.Pointer[messages.Route]
	table        atomic.Pointer[messages.Table]
	coordinators atomic.Pointer[coordinatorPIDs]
	lost         atomic.Pointer[[]uint64]

	// ticks counts the elapsed intervals.
	ticks atomic.Uint64
	idle  atomic.Bool
	// called is set by each call, until the next tick.
	called atomic.Bool
}

func newGateway(cfg Config) *gateway {
	g := &gateway{root: cfg.System.Root, awake: cfg.Awake, steady: cfg.Steady, clusterTime: cfg.Clock}
	if cfg.ClusterTime != nil {
		g.clusterTime = func() int64 {
			now, _ := cfg.ClusterTime()
			return now
		}
	}
	g.route.Store(&messages.Route{NodeId: cfg.Self.GetNodeId()})
	g.coordinators.Store(&coordinatorPIDs{})
	return g
}

// send sends a message to the root actor.
func (g *gateway) send(m any) { g.root.Send(g.pid, m) }

// submit implements Node.Submit.
func (g *gateway) submit(c *messages.Call, done func(*messages.Reply)) {
	if c.GetKind() == ring.SystemKind && c.GetQuestion() == nil && !c.GetQuery() {
		done = g.reportingChange(done)
	}
	req := &call.Request{Call: c, Done: done}
	route := g.route.Load()
	if route.GetPartitionCount() == 0 {
		req.Finish(&messages.Reply{
			Code: messages.Code_CODE_UNAVAILABLE, RetryAfterMs: 500,
			Message: "this node does not belong to a cluster yet: it is waiting for --expect or --join nodes; see /readyz",
		})
		return
	}
	if c.GetQuestion().GetTogether() != nil {
		g.readTogether(req)
		return
	}
	p, problem := partitionFor(c, route.GetPartitionCount())
	if problem == nil {
		problem = g.refuseLost(p)
	}
	if problem != nil {
		req.Finish(problem)
		return
	}
	if why := replica.WhileRestoring(g.table.Load()); why != "" && p != ring.SystemPartition {
		req.Finish(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, RetryAfterMs: 1000, Message: why})
		return
	}
	g.noteCall()
	// A coordinator on an idle node has an old time, so the root actor updates it first.
	if pid := g.coordinators.Load().of(p); pid != nil && !g.idle.Load() {
		g.root.Send(pid, req)
		return
	}
	g.send(&routedCall{partition: p, req: req})
}

// partitionOf returns the partition of an actor. A node with masterships has the table.
func (g *gateway) partitionOf(kind, key string) uint64 {
	return ring.Partition(kind, key, g.table.Load().GetPartitionCount())
}

// refuseLost returns the reply to a call to a partition that lost all its replicas; nil for
// other partitions.
func (g *gateway) refuseLost(partition uint64) *messages.Reply {
	lost := g.lost.Load()
	if lost == nil {
		return nil
	}
	if _, found := slices.BinarySearch(*lost, partition); !found {
		return nil
	}
	return &messages.Reply{
		Code: messages.Code_CODE_UNAVAILABLE, RetryAfterMs: 1000, Partition: partition,
		Message: fmt.Sprintf("partition %d has lost all its replicas; see 'ringmaster recover plan'", partition),
	}
}

// reportingChange passes on a reply, and informs the ring owner of changes made by others.
func (g *gateway) reportingChange(done func(*messages.Reply)) func(*messages.Reply) {
	return func(r *messages.Reply) {
		change := &messages.RingChange{}
		if r.GetCode() == messages.Code_CODE_OK && proto.Unmarshal(r.GetPayload(), change) == nil {
			g.send(&ringChanged{change.GetEpoch()})
		}
		done(r)
	}
}

// partitionFor returns the partition of a call: the partition of its actor, or the partition that a question names.
func partitionFor(c *messages.Call, partitions uint32) (uint64, *messages.Reply) {
	if c.GetQuestion() == nil {
		return ring.Partition(c.GetKind(), c.GetKey(), partitions), nil
	}
	var why string
	switch {
	case c.GetPartition() > uint64(partitions):
		why = fmt.Sprintf("partition %d does not exist; the highest is %d", c.GetPartition(), partitions)
	case c.GetKind() != "" || c.GetKey() != "" || c.GetMethod() != "" || c.GetDelete():
		why = "a call cannot have both a question to a partition and an actor or method; send two calls"
	default:
		return c.GetPartition(), nil
	}
	return 0, &messages.Reply{Code: messages.Code_CODE_INVALID, Message: why}
}

// setIdle sets whether the node is idle.
func (g *gateway) setIdle(is bool) {
	if g.idle.Load() == is {
		return // avoid a write, since other goroutines read it at each call
	}
	g.idle.Store(is)
	if !is && g.awake != nil {
		g.awake()
	}
}

// noteCall ends idle mode for a while.
func (g *gateway) noteCall() {
	if !g.called.Load() {
		g.called.Store(true)
	}
}
