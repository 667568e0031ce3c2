package shared

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

// Config is what the replicas of one node share.
type Config struct {
	System *actor.ActorSystem
	Loop   *loop.Loop
	// GroupLoops are further loops, and LoopOf returns the loop of a group: 0 for Loop, else the position in
	// GroupLoops plus 1. The result for a group must not change once it has a replica. With further loops, the functions
	// of this Config that are "called on the loop" are called on all of them, at the same time.
	GroupLoops []*loop.Loop
	LoopOf     func(group uint64) int
	// NodeID is the address of System.
	NodeID string
	Store  rows.Store
	// Clock returns the wall clock, nanoseconds since 1970.
	Clock func() int64
	// Steady measures time, in nanoseconds, and never jumps. Nil: Clock.
	Steady func() int64
	// ClusterTime returns the time of the cluster: Clock, as far as the clocks of other
	// members agree with it. While known is false it was not compared with any, and the
	// time of each partition continues from its log. Nil: Clock, which counts as known.
	ClusterTime func() (now int64, known bool)
	// Tick returns the number of the node's newest tick, from which a new replica counts. It is
	// called on the loop. Nil: a replica must get a tick before it gets a request.
	Tick func() uint64
	// Rand is used on the loop only.
	Rand      *rand.Rand
	Behaviors map[string]*actors.Behavior
	// Subscription receives the key of an actor of actors.SubscriptionKind when this node
	// becomes its master, and when an operator changes it. It must not block, and may be nil.
	Subscription func(key string)
	// Broadcast receives the broadcasts of committed turns, on the loop; it may be nil.
	Broadcast func(*messages.Broadcast)
	// Turns counts and samples turns; it may be nil.
	Turns *turnwatch.Node
	// Release names the application's release in the log; it may be empty.
	Release string
	// Panicked receives the stack of each handler that panicked, on the loop; it may be nil.
	Panicked func(id actors.ActorID, stack []byte)
	// KindsOf returns the kinds of actors that another node serves; empty: unknown. Any
	// goroutine calls it. Nil: unknown for all nodes.
	KindsOf func(node string) []string
	// VersionOf returns the version of a behavior on another node; 0: unknown. Nil: unknown
	// for all nodes, so masterships don't move to newer versions.
	VersionOf func(node, kind string) uint64
	// SchedulesOf returns the schedules that another node declares, and whether it is linked. It
	// needs KindsOf. Nil: only this node's declarations count.
	SchedulesOf func(node string) (list []*messages.DeclaredSchedule, linked bool)
	// AwaitRestore starts no declared schedule until a backup was restored into the cluster.
	AwaitRestore bool
	// Faults may be nil.
	Faults fault.Points
	Logger *slog.Logger
	// Observe, if set, gets each step of a request and each change of a role. It is called
	// on the loop and must not block.
	Observe func(Event)
	// Tracer records traced requests; nil: none are.
	Tracer actors.Tracer
	// Applied, if set, gets each committed entry when this replica applies it, again after
	// a restart. data is the entry's encoded effects, empty for an entry without any; see
	// messages.Entry. Each partition of a group gets its own share. It is called on the loop, and
	// is meant for checks.
	Applied func(partition, index, term uint64, data []byte)
	// After calls f once, from any goroutine, when about d has passed; it must not block.
	// Nil: proposals never wait for more turns.
	After func(d time.Duration, f func())
	// PartitionOf returns the partition of an actor, by the ring.
	PartitionOf func(kind, key string) uint64
	// Submit sends a call to the master of its actor; done is called once, from any
	// goroutine. Nil: sends are not delivered.
	Submit func(c *messages.Call, done func(*messages.Reply))
	// Work runs f once, soon, on another goroutine. Nil: tasks fail.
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
	// TaskHandover limits how long an attempt continues after its mastership has left the node.
	// Default: 5 minutes. Negative: it ends with the mastership.
	TaskHandover time.Duration
	// TaskAttempt, if set, gets the outcome of each attempt on this node, on the loop.
	TaskAttempt func(kind, name, outcome string, took time.Duration)
	// RoundTrip returns the round trip to another node; 0 or nil: it is near. Any loop may call it.
	RoundTrip func(node string) time.Duration
	// Linked reports, on the loop, whether the link to another node works. Nil: all do.
	Linked func(node string) bool
	// Background runs f, which reads the store, on another goroutine. Unlike Work, it never
	// waits for user code. Nil: the loop reads states and snapshots itself.
	Background func(f func())
	// Workers runs the turns of slow handlers outside the loop. Nil: the loop runs all.
	Workers turns.Workers
	// Crashes holds the work that crashes nodes. Nil: all work runs.
	Crashes *crashes.Guard
	// Table returns the newest table of the ring that the node has, or nil. If Table is
	// nil, nothing can be restored.
	Table func() *messages.Table
	// Parent is the node's root actor. It gets *call.MasterChanged and the other reports of
	// replicas.
	Parent *actor.PID
	// Mark adds the node's current run and the number of its newest durable synced write to
	// a frame, so that others can detect an old copy of the node's disk. Heard checks a
	// frame of another node; true drops it. Both are called on the loop, and may be nil.
	Mark  func(*messages.RaftBatch)
	Heard func(node string, frame *messages.RaftBatch) (drop bool)
	// Forgot reports, on the loop, that the log of a group ends at index last, although this
	// replica confirmed index known to its master: the disk lost acknowledged entries. It returns
	// true if the node ends. Nil: the replica fails.
	Forgot func(partition uint64, master string, last, known uint64) (ends bool)
	// DiskFull reports whether the store should get no more data. Nil: never.
	DiskFull func() bool
	// DiskLow reports whether the disk will soon be full. Nil: never.
	DiskLow func() bool
	// Archived returns the newest entry of a partition that the archive's chain of an epoch has; 0: unknown. While the
	// table names a chain, replicas keep the later entries; see Limits.ArchiveLogBytes. Nil: they do not.
	Archived func(epoch, partition uint64) uint64
	// MemoryShare returns the part of Limits.ActivationBytes and Limits.UnwrittenBytes that the node can
	// afford now, above 0 and up to 1. Nil: 1.
	MemoryShare func() float64
	// Fatal is called on the loop when the store failed: the node must stop.
	Fatal  func(error)
	Limits Limits
}
