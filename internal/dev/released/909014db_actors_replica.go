// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	github_com_asynkron_protoactor_go_actor "github.com/asynkron/protoactor-go/actor"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_fault "github.com/ringmaster/ringmaster/actors/fault"
	actors_loop "github.com/ringmaster/ringmaster/actors/loop"
	actors_replica "github.com/ringmaster/ringmaster/actors/replica"
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	actors_replica_turns "github.com/ringmaster/ringmaster/actors/replica/turns"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
	math_rand_v2 "math/rand/v2"
	time "time"
)

func _(v *actors_replica.Config) {
	var _ **github_com_asynkron_protoactor_go_actor.ActorSystem = &v.System
	var _ **actors_loop.Loop = &v.Loop
	var _ *[]*actors_loop.Loop = &v.GroupLoops
	var _ *func(group uint64) int = &v.LoopOf
	var _ *string = &v.NodeID
	var _ *actors_replica_rows.Store = &v.Store
	var _ *func() int64 = &v.Clock
	var _ *func() int64 = &v.Steady
	var _ *func() (now int64, known bool) = &v.ClusterTime
	var _ *func() uint64 = &v.Tick
	var _ **math_rand_v2.Rand = &v.Rand
	var _ *map[string]*actors.Behavior = &v.Behaviors
	var _ *func(key string) = &v.Subscription
	var _ *func(*messages.Broadcast) = &v.Broadcast
	var _ = &v.Turns
	var _ *string = &v.Release
	var _ *func(id actors.ActorID, stack []byte) = &v.Panicked
	var _ *func(node string) []string = &v.KindsOf
	var _ *func(node string, kind string) uint64 = &v.VersionOf
	var _ *func(node string) (list []*messages.DeclaredSchedule, linked bool) = &v.SchedulesOf
	var _ *bool = &v.AwaitRestore
	var _ *actors_fault.Points = &v.Faults
	var _ **log_slog.Logger = &v.Logger
	var _ = &v.Observe
	var _ *actors.Tracer = &v.Tracer
	var _ *func(partition uint64, index uint64, term uint64, data []byte) = &v.Applied
	var _ *func(d time.Duration, f func()) = &v.After
	var _ *func(kind string, key string) uint64 = &v.PartitionOf
	var _ *func(c *messages.Call, done func(*messages.Reply)) = &v.Submit
	var _ *func(f func()) = &v.Work
	var _ *func(ctx context.Context, start func(wake func())) error = &v.TaskWait
	var _ *actors.Directory = &v.TaskClient
	var _ *context.Context = &v.TaskContext
	var _ *func(parent context.Context, d time.Duration, cause error) (context.Context, context.CancelFunc) = &v.TaskTimeout
	var _ *int = &v.TasksMax
	var _ *time.Duration = &v.TaskHandover
	var _ *func(kind string, name string, outcome string, took time.Duration) = &v.TaskAttempt
	var _ *func(node string) time.Duration = &v.RoundTrip
	var _ *func(node string) bool = &v.Linked
	var _ *func(f func()) = &v.Background
	var _ *actors_replica_turns.Workers = &v.Workers
	var _ = &v.Crashes
	var _ *func() *messages.Table = &v.Table
	var _ **github_com_asynkron_protoactor_go_actor.PID = &v.Parent
	var _ *func(*messages.RaftBatch) = &v.Mark
	var _ *func(node string, frame *messages.RaftBatch) (drop bool) = &v.Heard
	var _ *func(partition uint64, master string, last uint64, known uint64) (ends bool) = &v.Forgot
	var _ *func() bool = &v.DiskFull
	var _ *func() bool = &v.DiskLow
	var _ *func(epoch uint64, partition uint64) uint64 = &v.Archived
	var _ *func() float64 = &v.MemoryShare
	var _ *func(error) = &v.Fatal
	var _ = &v.Limits
}
func _(v *actors_replica.Limits) {
	var _ *int = &v.ElectionTicks
	var _ *int = &v.HeartbeatTicks
	var _ *int = &v.RoundsInFlight
	var _ *time.Duration = &v.GatherAbove
	var _ *time.Duration = &v.GatherMax
	var _ *int = &v.EntryBytes
	var _ *int = &v.QueuedRequests
	var _ *int = &v.Activations
	var _ *int = &v.ActivationBytes
	var _ *time.Duration = &v.IdleAfter
	var _ *time.Duration = &v.Tick
	var _ *uint64 = &v.TurnTicks
	var _ *uint64 = &v.AgeTicks
	var _ *uint64 = &v.FlushTicks
	var _ *uint64 = &v.BusyFlushTicks
	var _ *int = &v.FlushBytes
	var _ *int = &v.UnwrittenBytes
	var _ *int = &v.TaskBytes
	var _ *int = &v.WaitingTaskBytes
	var _ *int = &v.SessionBytes
	var _ *int = &v.SendBytes
	var _ *int = &v.LogBytes
	var _ *int = &v.LogBytesMax
	var _ *int = &v.KeptLogBytes
	var _ *int = &v.StoredReplyBytes
	var _ *int64 = &v.SessionTTL
	var _ *int64 = &v.EventTTL
	var _ *int = &v.EventsKept
	var _ *int = &v.Watches
	var _ *int = &v.LivePolls
	var _ *int = &v.LiveBytes
	var _ *int = &v.ScanRows
	var _ *int = &v.ScanBytes
	var _ *uint64 = &v.UnusedIndexTicks
	var _ *int = &v.AnswerBytes
	var _ *int = &v.Readers
	var _ *int = &v.SnapshotChunkBytes
	var _ *int = &v.SnapshotWindow
	var _ *int = &v.SnapshotBulkPieces
	var _ *int = &v.SnapshotRate
	var _ *int = &v.SnapshotsSent
	var _ *int = &v.SnapshotsReceived
	var _ *uint64 = &v.SnapshotRepeatTicks
	var _ *uint64 = &v.SnapshotStallTicks
	var _ *uint64 = &v.SnapshotAwayTicks
	var _ *int = &v.SnapshotLogBytes
	var _ *int = &v.PanicsBeforeBackoff
	var _ *int = &v.SendsWaiting
	var _ *int = &v.SendWindow
	var _ *int = &v.SendsToOne
	var _ *int = &v.SendFailures
	var _ *int = &v.SendUnknown
	var _ *uint64 = &v.TellTicks
	var _ *int = &v.PoisonAfter
	var _ *uint64 = &v.TransferTicks
	var _ *uint64 = &v.TransferPauseTicks
	var _ *uint64 = &v.PromoteLag
	var _ *uint64 = &v.CheckTicks
	var _ *int = &v.HoldTicks
	var _ *int = &v.ArchiveLogBytes
	var _ *uint64 = &v.ArchiveWaitTicks
}
