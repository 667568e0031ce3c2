// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	github_com_asynkron_protoactor_go_actor "github.com/asynkron/protoactor-go/actor"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_coordinator "github.com/ringmaster/ringmaster/actors/coordinator"
	actors_fault "github.com/ringmaster/ringmaster/actors/fault"
	actors_loop "github.com/ringmaster/ringmaster/actors/loop"
	actors_node "github.com/ringmaster/ringmaster/actors/node"
	actors_replica "github.com/ringmaster/ringmaster/actors/replica"
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	actors_replica_turns "github.com/ringmaster/ringmaster/actors/replica/turns"
	actors_ringowner "github.com/ringmaster/ringmaster/actors/ringowner"
	actors_supervisor "github.com/ringmaster/ringmaster/actors/supervisor"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
	time "time"
)

func _(v *actors_node.Config) {
	var _ **github_com_asynkron_protoactor_go_actor.ActorSystem = &v.System
	var _ **actors_loop.Loop = &v.Loop
	var _ *[]*actors_loop.Loop = &v.GroupLoops
	var _ **messages.Member = &v.Self
	var _ *actors_replica_rows.Store = &v.Store
	var _ *actors_node.Identities = &v.Identities
	var _ *[]*actors.Behavior = &v.Behaviors
	var _ *func(node string) []string = &v.KindsOf
	var _ *func(node string, kind string) uint64 = &v.VersionOf
	var _ *func(node string) (list []*messages.DeclaredSchedule, linked bool) = &v.SchedulesOf
	var _ *func(node string) time.Duration = &v.RoundTrip
	var _ *bool = &v.AwaitRestore
	var _ *func() int64 = &v.Clock
	var _ *func() int64 = &v.Steady
	var _ *func() (now int64, known bool) = &v.ClusterTime
	var _ *func(d time.Duration, f func()) = &v.After
	var _ *func(f func()) = &v.Work
	var _ *func(ctx context.Context, start func(wake func())) error = &v.TaskWait
	var _ *actors.Directory = &v.TaskClient
	var _ *context.Context = &v.TaskContext
	var _ *func(parent context.Context, d time.Duration, cause error) (context.Context, context.CancelFunc) = &v.TaskTimeout
	var _ *int = &v.TasksMax
	var _ *time.Duration = &v.TaskHandover
	var _ *func(f func()) = &v.Background
	var _ *actors_replica_turns.Workers = &v.Workers
	var _ = &v.Crashes
	var _ *func() uint64 = &v.Synced
	var _ *uint64 = &v.SyncedAtStart
	var _ *func() bool = &v.DiskFull
	var _ *func() bool = &v.DiskLow
	var _ *func(epoch uint64, partition uint64) uint64 = &v.Archived
	var _ *func(scope actors_replica_rows.Scope, done func()) = &v.Purge
	var _ *func() float64 = &v.MemoryShare
	var _ *time.Duration = &v.RejoinWait
	var _ *uint64 = &v.Seed
	var _ *time.Duration = &v.TickInterval
	var _ *uint32 = &v.Expect
	var _ *uint32 = &v.Partitions
	var _ *uint32 = &v.Replication
	var _ *bool = &v.SharedLogs
	var _ *actors_replica.Limits = &v.ReplicaLimits
	var _ *actors_coordinator.Limits = &v.CoordinatorLimits
	var _ *actors_ringowner.Limits = &v.OwnerLimits
	var _ *actors_supervisor.Policy = &v.Supervision
	var _ *bool = &v.Manual
	var _ *actors_fault.Points = &v.Faults
	var _ **log_slog.Logger = &v.Logger
	var _ *actors_node.Observer = &v.Observer
	var _ *actors.Tracer = &v.Tracer
	var _ *func() = &v.Checked
	var _ *func(clusterID string) = &v.Clustered
	var _ *func() = &v.Awake
	var _ *func(group uint64, done func()) = &v.KeepDiverged
	var _ *func(error) = &v.Fatal
}
func _(v *actors_node.Status) {
	var _ *string = &v.ClusterID
	var _ *bool = &v.Draining
	var _ *[]*messages.ReplicaReport = &v.Replicas
	var _ *[]uint64 = &v.Terms
	var _ *[]string = &v.Reachable
	var _ *string = &v.Waiting
	var _ **messages.Standing = &v.Standing
	var _ *string = &v.Former
	var _ *[]string = &v.Conflicts
	var _ *[]string = &v.BlockingDisks
	var _ **messages.DamageReport = &v.Damage
	var _ *int = &v.Coordinators
	var _ **messages.ClusterHealth = &v.Health
	var _ *int = &v.Missing
	var _ *string = &v.Lacks
}
