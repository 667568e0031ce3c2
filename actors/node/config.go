package node

import (
	"context"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/bootstrap"
	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

// Level is the highest feature level that this program supports; see
// messages.Member.level. Package ring defines the levels.
const Level = ring.Level7

// Config connects a node with its environment: a real machine or a simulation.
type Config struct {
	// System is the node's actor system. Its address is the node ID.
	System *actor.ActorSystem
	// Loop runs every actor of the engine. The node adds its end-of-pass hook; the caller
	// runs the loop after Start.
	Loop *loop.Loop
	// GroupLoops, if any, run the groups and their coordinators instead, each on a goroutine of its own. What is
	// "called on the loop" in this package may then be called on any of them, also at the same time.
	GroupLoops []*loop.Loop
	// Self describes the node to others. Its Level is the highest that the program
	// supports.
	Self *messages.Member
	// Store is the disk; Identities is the row in it with the node's identity.
	Store      rows.Store
	Identities Identities
	// Behaviors are the user's kinds. The ring's own kind is added.
	Behaviors []*actors.Behavior
	// KindsOf returns the kinds that another node serves; see replica.Config. Called from
	// any goroutine.
	KindsOf func(node string) []string
	// VersionOf returns the version of a behavior on another node; see replica.Config.
	VersionOf func(node, kind string) uint64
	// SchedulesOf returns the schedules that another node declares; see replica.Config.
	SchedulesOf func(node string) (list []*messages.DeclaredSchedule, linked bool)
	// RoundTrip returns the shortest recent round trip to another node, or 0. Timeouts and pipelines follow it. Called
	// from any goroutine. Nil: all nodes are near.
	RoundTrip func(node string) time.Duration
	// AwaitRestore starts no declared schedule until a backup was restored into the cluster.
	AwaitRestore bool
	// Clock returns the wall clock, nanoseconds since 1970. Called from any goroutine.
	Clock func() int64
	// Steady returns a monotonic time in nanoseconds. Its origin is arbitrary, but it is never 0.
	// It is used for deadlines and for detecting silent nodes; Clock is used for dates and
	// timers. Nil: Clock is used, and must not jump. Called from any goroutine.
	Steady func() int64
	// ClusterTime is the clock for the time of partitions; see replica.Config. Nil:
	// Clock. Called from any goroutine.
	ClusterTime func() (now int64, known bool)
	// After calls f once, from any goroutine, after about d. Nil: a loaded master does not delay
	// writes to batch them; see replica.Limits.
	After func(d time.Duration, f func())
	// Work runs f once, soon, outside the loop. It runs the tasks that behaviors start
	// outside of a turn, which may take long. Nil: tasks fail.
	Work func(f func())
	// TaskWait suspends the calling task, after it has called start, until wake is called or ctx
	// ends; then it returns the context's error. It is for simulations, whose tasks are coroutines.
	// Nil: tasks block their goroutines.
	TaskWait func(ctx context.Context, start func(wake func())) error
	// TaskClient is the client that tasks find in their context; it may be nil.
	TaskClient actors.Directory
	// TaskContext is the parent of the contexts of attempts; it may be nil. Once it has ended, their
	// outcomes are ignored, and the tasks run again after a restart or on another node. End it before
	// closing anything that tasks use.
	TaskContext context.Context
	// TaskTimeout is context.WithTimeoutCause, which gives an attempt a deadline that it can pass on to
	// other systems. Nil: its context has no deadline, and ends at the first tick after its timeout.
	TaskTimeout func(parent context.Context, d time.Duration, cause error) (context.Context, context.CancelFunc)
	// TasksMax limits the attempts of tasks that run at a time; 0: no limit.
	TasksMax int
	// TaskHandover limits how long an attempt continues after its mastership has left the node, or after
	// [Node.FinishTasks]. Default: 5 minutes. Negative: the attempt does not continue.
	TaskHandover time.Duration
	// Background runs f, which reads the store, on another goroutine. Unlike Work, it never
	// waits for user code. Nil: the loop reads states and snapshots itself.
	Background func(f func())
	// Workers runs slow turns outside the loop; nil: the loop runs all turns.
	Workers turns.Workers
	// Crashes holds the work that crashes nodes. Nil: all work runs.
	Crashes *crashes.Guard
	// Synced returns the number of the newest synced write of the store that is durable. It never
	// decreases, even across restarts. Called from any goroutine. Nil: the store does not number
	// its writes, and outdated copies of it are not detected. SyncedAtStart is that number at
	// this start.
	Synced        func() uint64
	SyncedAtStart uint64
	// DiskFull reports whether the store should get no more data; see replica.Config.
	DiskFull func() bool
	// DiskLow reports whether the disk will soon be full; see replica.Config.
	DiskLow func() bool
	// Archived returns how far a partition's log is archived; see replica.Config.
	Archived func(epoch, partition uint64) uint64
	// Purge removes the deleted data of a scope from the store's files, and then calls done, from any
	// goroutine. It must not block. If the store fails or closes, it never calls done. The next call can
	// follow within seconds, so the store limits its own load. Nil: the store keeps no deleted data.
	Purge func(scope rows.Scope, done func())
	// MemoryShare shrinks the limits of memory while the heap is too full; see replica.Config.
	MemoryShare func() float64
	// RejoinWait is the longest that the replicas of a restarting node wait for other members to
	// confirm that its data is current. Default: 1 s. Links connect much sooner, and nodes that
	// wait for each other answer immediately. Negative: no wait.
	RejoinWait time.Duration
	// Seed is the source of all of the node's random numbers. It must differ from boot to boot,
	// because session IDs are drawn from it.
	Seed uint64
	// TickInterval is the interval between calls of Tick. Default: 50 ms.
	TickInterval time.Duration
	// Expect is the number of nodes that form a new cluster. 0: this node waits for a
	// cluster to join.
	Expect uint32
	// Partitions and Replication apply to a new cluster. Defaults: 64 and 3.
	Partitions, Replication uint32
	// SharedLogs starts a new cluster with a few groups instead of one log per partition.
	SharedLogs bool
	// ReplicaLimits, CoordinatorLimits, OwnerLimits and Supervision are the limits of the
	// respective packages; zero values mean the defaults.
	ReplicaLimits     replica.Limits
	CoordinatorLimits coordinator.Limits
	OwnerLimits       ringowner.Limits
	Supervision       supervisor.Policy
	// Manual delays balancing moves until a plan is approved; see ringowner.Config.
	Manual bool
	// Faults injects faults; nil in production.
	Faults fault.Points
	// Logger may be nil.
	Logger   *slog.Logger
	Observer Observer
	// Tracer records traced requests; nil: none are.
	Tracer actors.Tracer
	// Checked is called once, when the node's replicas start: other members confirmed
	// that its data is current, or there was nobody to ask. Called on the loop; it must
	// not block.
	Checked func()
	// Clustered is called with the cluster's ID when the node becomes a member, or at the
	// start if it already is. Called on the loop; it must not block.
	Clustered func(clusterID string)
	// Awake is called when the node leaves idle mode, and needs single ticks again; see
	// [Node.TicksTogether]. Called on the loop; it must not block. It may be nil.
	Awake func()
	// KeepDiverged copies a stopped replica with committed entries that its group has replaced. The replica is not removed
	// until done is called, from any goroutine. Called on the loop; it must not block. It may be nil.
	KeepDiverged func(group uint64, done func())
	// Fatal is called after the store has failed: the node must stop, and must not acknowledge
	// anything more. After an *OldCopyError it may start again with an empty store, as a new
	// node. Called on the loop; it must not block.
	Fatal func(error)
}

// Identities reads and writes the node's identity. Package storage implements it.
type Identities interface {
	// Identity returns the durable identity. The caller does not change it.
	Identity() *messages.Identity
	// SubmitIdentity changes the identity and applies the operations in with, as one write. done
	// is called once, from any goroutine, when the write is durable, or with the error that ended
	// the store.
	SubmitIdentity(update func(*messages.Identity), done func(error), with ...rows.Op)
}

// Observer receives the events of a node's actors, on its loop. Its functions must not
// block and may be nil.
type Observer struct {
	Replica func(replica.Event)
	// Applied receives each committed entry that a replica of the node applies; see
	// replica.Config.
	Applied func(partition, index, term uint64, data []byte)
	// Subscription receives the keys of cursors that need delivery; see replica.Config.
	Subscription func(key string)
	// TaskAttempt receives each attempt of a task that ends on this node. outcome is one of the
	// constants such as [AttemptSucceeded].
	TaskAttempt func(kind, name, outcome string, took time.Duration)
	// Broadcast receives the broadcasts of committed turns.
	Broadcast func(*messages.Broadcast)
	// Turns counts and samples turns, on the goroutines of their handlers.
	Turns *turnwatch.Node
	// Panicked receives the stacks of handlers that panicked.
	Panicked    func(id actors.ActorID, stack []byte)
	Coordinator func(coordinator.Event)
	RingOwner   func(ringowner.Event)
	Bootstrap   func(bootstrap.Event)
	Supervisor  func(supervisor.Event)
}

func (c Config) withDefaults() Config {
	if c.TickInterval <= 0 {
		c.TickInterval = 50 * time.Millisecond
	}
	if c.Steady == nil {
		c.Steady = c.Clock
	}
	c.RoundTrip = significant(c.RoundTrip)
	if c.RejoinWait == 0 {
		c.RejoinWait = time.Second
	}
	if c.Partitions == 0 {
		c.Partitions = 64
	}
	if c.Replication == 0 {
		c.Replication = 3
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Checked == nil {
		c.Checked = func() {}
	}
	if c.Clustered == nil {
		c.Clustered = func(string) {}
	}
	if c.Fatal == nil {
		c.Fatal = func(error) {}
	}
	return c
}

const (
	// Nodes within nearRoundTrip count as having no distance. So little says more about their load than about the network.
	nearRoundTrip = 1500 * time.Microsecond
	// roundTripMax keeps a stall that was measured as a round trip from delaying a failover. No two regions are further apart.
	roundTripMax = 400 * time.Millisecond
)

// significant returns the round trips that the engine adapts to.
func significant(measured func(node string) time.Duration) func(node string) time.Duration {
	if measured == nil {
		return func(string) time.Duration { return 0 }
	}
	return func(node string) time.Duration {
		if d := measured(node); d >= nearRoundTrip {
			return min(d, roundTripMax)
		}
		return 0
	}
}
