// Package shared holds what all parts of a replica use: the node's configuration, the replica's identity and
// clock, and the ways to report to logs, traces and simulations. It imports none of those parts.
package shared

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"math/rand/v2"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// InboxName is the receiver on each node of what the replicas of other nodes send.
const InboxName = "raft"

// Node is what the replicas on one loop of a node share.
type Node struct {
	// Cfg has the loop's own Loop and Rand.
	Cfg Config
	// Inbox is the actor that receives the messages for all replicas of the loop. Address is the name under which
	// other nodes and loops reach them. On a node with one loop, both are the same.
	Inbox, Address *actor.PID
	*Totals
	// Throttle limits the replicas' background work.
	Throttle Throttle
	// Scans paces their lists and lookups.
	Scans Scans
}

// defaultTaskHandover outlasts most calls to other systems, and still lets a deploy finish.
const defaultTaskHandover = 5 * time.Minute

// NewNode returns a Node with the defaults of a configuration filled in.
func NewNode(cfg Config) *Node {
	cfg.Limits = WithDefaults(cfg.Limits)
	cfg.TaskHandover = cmp.Or(cfg.TaskHandover, defaultTaskHandover)
	if cfg.TaskContext == nil {
		cfg.TaskContext = context.Background()
	}
	if cfg.Steady == nil {
		cfg.Steady = cfg.Clock
	}
	if cfg.ClusterTime == nil {
		cfg.ClusterTime = func() (int64, bool) { return cfg.Clock(), true }
	}
	address := actor.NewPID(cfg.NodeID, InboxName)
	return &Node{Cfg: cfg, Inbox: address, Address: address, Totals: &Totals{}, Throttle: Throttle{window: windowStart}}
}

// OnLoop returns the Node of a further loop, whose inbox has a name of its own.
func (n *Node) OnLoop(l *loop.Loop, inbox string) *Node {
	next := *n
	next.Cfg.Loop = l
	next.Cfg.Rand = rand.New(rand.NewPCG(n.Cfg.Rand.Uint64(), n.Cfg.Rand.Uint64()))
	next.Inbox = actor.NewPID(n.Cfg.NodeID, inbox)
	return &next
}

// ToParent sends a message to the node's root actor.
func (n *Node) ToParent(m any) {
	if p := n.Cfg.Parent; p != nil {
		n.Cfg.System.Root.Send(p, m)
	}
}

// Table returns the node's newest table of the ring, or nil.
func (n *Node) Table() *messages.Table {
	if n.Cfg.Table == nil {
		return nil
	}
	return n.Cfg.Table()
}

// Writes reports whether entries may use a feature.
func (n *Node) Writes(f feature.Feature) bool { return f.Writable(n.Table()) }

// WritableLevel returns the highest feature level that entries may use.
func (n *Node) WritableLevel() uint32 { return feature.WritableLevel(n.Table()) }

// WritesIndex reports whether the feature level allows an index. Every master maintains the stored indexes, so all
// programs must know how.
func (n *Node) WritesIndex(x *index.Index) bool {
	if x.Fields[0].GetRepeated() {
		return n.Writes(feature.ListIndexes)
	}
	return feature.Indexes.InUse(n.Table())
}

// DiskFull reports whether the node's store should get no more data.
func (n *Node) DiskFull() bool { return n.Cfg.DiskFull != nil && n.Cfg.DiskFull() }

// ClusterTime returns the cluster's time. While that is unknown it returns 0, which is before
// every log.
func (n *Node) ClusterTime() int64 {
	if now, known := n.Cfg.ClusterTime(); known {
		return now
	}
	return 0
}

// Env is the environment of one replica.
type Env struct {
	*Node
	Group protocol.GroupID
	// ID is the replica's ID in its group.
	ID     uint64
	PID    *actor.PID
	Logger *slog.Logger
	// Tick is the newest tick that the replica has handled, and Term is raft's current term.
	Tick, Term uint64
	// Distance is that to the other replicas, as of the newest tick.
	Distance Distance
	// Stopped is set once the replica's actor stops.
	Stopped bool
	// Woken is set while a Wakeup is on its way.
	Woken bool
	// Repairs maps the first key of each damaged row or range of the replica to its repair.
	Repairs map[string]*Repair

	// lastScan is the number of the replica's newest scan; see Scans.
	lastScan uint64
}

// NewEnv returns the environment of a replica.
func NewEnv(n *Node, g protocol.GroupID, id uint64) *Env {
	return &Env{Node: n, Group: g, ID: id, Logger: cmp.Or(n.Cfg.Logger, slog.New(slog.DiscardHandler)).With("group", g.First())}
}

// Wakeup makes a replica do the work that has accumulated.
type Wakeup struct{}

// Wake schedules a Wakeup behind the messages that are queued now, so that it covers their work too.
func (e *Env) Wake() {
	if !e.Woken && !e.Stopped {
		e.Woken = true
		e.Post(&Wakeup{})
	}
}

// WakeAfterHandlers is Wake behind the handlers that wait for the loop now. A Wakeup itself would overtake them.
func (e *Env) WakeAfterHandlers() { e.Cfg.Loop.Schedule(e.Wake) }

// WakeFromAnyLoop is Wake for a caller that may run on another loop.
func (e *Env) WakeFromAnyLoop() { e.Post(&Wakeup{}) }

// Post sends a message to the replica's own actor. Any goroutine may call it.
func (e *Env) Post(m any) { e.Cfg.System.Root.Send(e.PID, m) }

// Every reports whether a periodic job is due in this tick. Each group has its own ticks for such
// jobs, so that they don't all run at once and block the loop.
func (e *Env) Every(ticks uint64) bool { return (e.Tick+e.Group.First())%ticks == 0 }

// Paused reports whether an operator has paused a class of work; see [protocol.IsPaused]. The system
// partition is never paused.
func (e *Env) Paused(class string) bool { return e.Group != 0 && protocol.IsPaused(e.Table(), class) }

// PartitionOf returns the number of a request's partition. The default is the group's first.
func (e *Env) PartitionOf(req *call.Request) uint64 { return max(req.Partition, e.Group.First()) }

// CloseView releases a view of the store.
func (e *Env) CloseView(v rows.Snapshot) {
	if err := v.Close(); err != nil {
		e.Logger.Warn("close a view of the store", "error", err)
	}
}

// Budget limits how much of the store one question reads, because it runs on the loop.
type Budget struct{ Rows, Bytes int }

// Budget returns the budget of one question.
func (n *Node) Budget() *Budget {
	return &Budget{Rows: n.Cfg.Limits.ScanRows, Bytes: n.Cfg.Limits.ScanBytes}
}

// UnlimitedBudget returns a budget for a read that must finish at once.
func UnlimitedBudget() *Budget { return &Budget{Rows: math.MaxInt, Bytes: math.MaxInt} }

// Spend counts a row and its size.
func (b *Budget) Spend(bytes int) {
	b.Rows--
	b.Bytes -= bytes
}

// Spent reports whether nothing is left.
func (b *Budget) Spent() bool { return b.Rows <= 0 || b.Bytes <= 0 }
