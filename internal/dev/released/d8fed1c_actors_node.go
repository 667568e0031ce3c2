// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_asynkron_protoactor_go_actor "github.com/asynkron/protoactor-go/actor"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_bootstrap "github.com/ringmaster/ringmaster/actors/bootstrap"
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
	var _ **messages.Member = &v.Self
	var _ *actors_replica_rows.Store = &v.Store
	var _ *actors_node.Identities = &v.Identities
	var _ *[]*actors.Behavior = &v.Behaviors
	var _ *func(node string) []string = &v.KindsOf
	var _ *func() int64 = &v.Clock
	var _ *func() int64 = &v.Steady
	var _ *func() (now int64, known bool) = &v.ClusterTime
	var _ *func(d time.Duration, f func()) = &v.After
	var _ *func(f func()) = &v.Work
	var _ *func(f func()) = &v.Background
	var _ *actors_replica_turns.Workers = &v.Workers
	var _ *func() uint64 = &v.Synced
	var _ *uint64 = &v.SyncedAtStart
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
	var _ *func(error) = &v.Fatal
}

var _ func(plan *messages.BootstrapPlan, nodeID string) ([]actors_replica_rows.Op, error) = actors_node.FormWrite

func _(v actors_node.Identities) {
	var _ func() *messages.Identity = v.Identity
	var _ func(update func(*messages.Identity), done func(error), with ...actors_replica_rows.Op) = v.SubmitIdentity
	var _ actors_node.Identities = interface {
		Identity() *messages.Identity
		SubmitIdentity(update func(*messages.Identity), done func(error), with ...actors_replica_rows.Op)
	}(nil)
}
func _(v *actors_node.Node) {
	var _ func(reply func([]*messages.CopyReport, error)) = v.Copies
	var _ func(done func()) = v.Drain
	var _ func() = v.Flush
	var _ func(visit func(kind string, method string, turns int64, total time.Duration)) = v.HandlerTimes
	var _ func(partition uint64, h *actors_replica.Hold) = v.Hold
	var _ func(table *messages.Table) = v.Learn
	var _ func(g actors_node.Gossip) = v.MemberEvent
	var _ func(plan bool, reply func(*messages.OwnerView, error)) = v.Owner
	var _ func(nodeID string, up bool) = v.PeerEvent
	var _ func(m *messages.RecoverCopy, reply func(error)) = v.Recover
	var _ func(partition uint64, u *actors_replica.Release) = v.Release
	var _ func(reply func([]*messages.ReplicaReport)) = v.Replicas
	var _ func(partition uint64, s *actors_replica.Restore) = v.Restore
	var _ func() *messages.Route = v.Route
	var _ func(reply func(*actors_node.Status)) = v.Status
	var _ func(done func()) = v.Stop
	var _ func(c *messages.Call, done func(*messages.Reply)) = v.Submit
	var _ func() *messages.Table = v.Table
	var _ func() = v.Tick
	var _ func() int = v.TicksTogether
}
func _(v *actors_node.Observer) {
	var _ *func(actors_replica.Event) = &v.Replica
	var _ *func(partition uint64, index uint64, term uint64, data []byte) = &v.Applied
	var _ *func(key string) = &v.Subscription
	var _ *func(id actors.ActorID, stack []byte) = &v.Panicked
	var _ *func(actors_coordinator.Event) = &v.Coordinator
	var _ *func(actors_ringowner.Event) = &v.RingOwner
	var _ *func(actors_bootstrap.Event) = &v.Bootstrap
	var _ *func(actors_supervisor.Event) = &v.Supervisor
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
	var _ *int = &v.Coordinators
	var _ **messages.ClusterHealth = &v.Health
	var _ *int = &v.Missing
	var _ *string = &v.Lacks
}

var _ func(store actors_replica_rows.Store) (*messages.Table, error) = actors_node.StoredTable
