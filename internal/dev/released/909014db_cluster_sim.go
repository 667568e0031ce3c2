// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_coordinator "github.com/ringmaster/ringmaster/actors/coordinator"
	actors_replica "github.com/ringmaster/ringmaster/actors/replica"
	actors_ringowner "github.com/ringmaster/ringmaster/actors/ringowner"
	actors_scenario "github.com/ringmaster/ringmaster/actors/scenario"
	cluster_sim "github.com/ringmaster/ringmaster/cluster/sim"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	iter "iter"
	log_slog "log/slog"
	math_rand_v2 "math/rand/v2"
	testing "testing"
	time "time"
)

func _(v *cluster_sim.Client) {
	var _ func(caller actors.Caller) actors.Client = v.As
	var _ func(partition uint64, q *messages.Question, answer google_golang_org_protobuf_proto.Message) error = v.Ask
	var _ func() context.Context = v.Context
	var _ func(ctx context.Context, kind string, prefix string) (uint64, error) = v.CountActors
	var _ func(id actors.ActorID) error = v.Delete
	var _ func(_ context.Context, id actors.ActorID) error = v.DeleteActor
	var _ func() int = v.Index
	var _ func(ctx context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ func(actor actors.ActorID, caller actors.Caller, request google_golang_org_protobuf_proto.Message) (actors_scenario.Member, error) = v.Join
	var _ func(_ context.Context, q actors.ListQuery) (*actors.ListPage, error) = v.ListActors
	var _ func(node int, id actors.ActorID, method string, request google_golang_org_protobuf_proto.Message, limit time.Duration) cluster_sim.Attempt = v.Once
	var _ func(node int) = v.Only
	var _ func(_ context.Context, r actors.Request) (*messages.OutcomeOf, error) = v.Outcome
	var _ func(d time.Duration) = v.Patience
	var _ func(kind string, n int) actors.ActorID = v.Pick
	var _ func() *math_rand_v2.Rand = v.Rand
	var _ func(_ context.Context, id actors.ActorID) (*messages.ActorState, error) = v.ReadActor
	var _ func(method string, request google_golang_org_protobuf_proto.Message) error = v.Ring
	var _ func() bool = v.Running
	var _ func(d time.Duration) = v.Sleep
	var _ func() = v.Think
	var _ func() = v.Typical
	var _ func(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = v.WatchEvents
}
func _(v *cluster_sim.Config) {
	var _ *uint64 = &v.Seed
	var _ *uint64 = &v.Shuffle
	var _ *int = &v.Nodes
	var _ *int = &v.Expect
	var _ *int = &v.Partitions
	var _ *bool = &v.SeparateLogs
	var _ *bool = &v.SharedLogs
	var _ *int = &v.Replicas
	var _ *time.Duration = &v.Duration
	var _ *int = &v.Clients
	var _ *int = &v.Actors
	var _ *[]*actors.Behavior = &v.Behaviors
	var _ *[]*actors.Behavior = &v.Previous
	var _ *[]cluster_sim.Plan = &v.Plans
	var _ *[]string = &v.Unjudged
	var _ *func(c *cluster_sim.Client) = &v.Workload
	var _ **actors_scenario.Scenario = &v.Scenario
	var _ *bool = &v.PretendTasks
	var _ *[]string = &v.Hints
	var _ *bool = &v.AllowOverflow
	var _ *bool = &v.Strict
	var _ *string = &v.Requests
	var _ *cluster_sim.Faults = &v.Faults
	var _ *bool = &v.Moves
	var _ *[]string = &v.Plant
	var _ *actors_replica.Limits = &v.Limits
	var _ *actors_coordinator.Limits = &v.CoordinatorLimits
	var _ *actors_ringowner.Limits = &v.OwnerLimits
	var _ *cluster_sim.Backup = &v.Backup
	var _ *bool = &v.Manual
	var _ *func(node int) (cluster_sim.Engine, error) = &v.Engine
	var _ *time.Duration = &v.Tick
	var _ *int = &v.OpsMax
	var _ *time.Duration = &v.Deadline
	var _ *string = &v.Dir
	var _ **log_slog.Logger = &v.Logger
	var _ *func(line string) = &v.Trace
	var _ *func(virtual time.Duration, ended bool) = &v.Progress
	var _ func() error = v.Validate
}

const _ = cluster_sim.NeedsDisasters
const _ = cluster_sim.NeedsPresence
const _ = cluster_sim.NeedsRelations

var _ func(t testing.TB, file string, identityFile string, behaviors ...*actors.Behavior) (turns []cluster_sim.ReplayedTurn) = cluster_sim.ReplayTurns

func _(v *cluster_sim.ReplayedTurn) {
	var _ *actors.ActorID = &v.Actor
	var _ *string = &v.Method
	var _ *error = &v.Err
	var _ *google_golang_org_protobuf_proto.Message = &v.State
	var _ *google_golang_org_protobuf_proto.Message = &v.Reply
	var _ *[]string = &v.Differences
}
