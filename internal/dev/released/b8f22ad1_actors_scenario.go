// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_scenario "github.com/ringmaster/ringmaster/actors/scenario"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	iter "iter"
	math_rand_v2 "math/rand/v2"
	time "time"
)

func _(v actors_scenario.Client) {
	var _ func(caller actors.Caller) actors.Client = v.As
	var _ func() context.Context = v.Context
	var _ func(ctx context.Context, kind string, prefix string) (uint64, error) = v.CountActors
	var _ func(ctx context.Context, id actors.ActorID) error = v.DeleteActor
	var _ func() int = v.Index
	var _ func(ctx context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ func(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error) = v.ListActors
	var _ func(ctx context.Context, r actors.Request) (*messages.OutcomeOf, error) = v.Outcome
	var _ func() *math_rand_v2.Rand = v.Rand
	var _ func(ctx context.Context, id actors.ActorID) (*messages.ActorState, error) = v.ReadActor
	var _ func() bool = v.Running
	var _ func(d time.Duration) = v.Sleep
	var _ func(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = v.WatchEvents
	var _ actors_scenario.Client = interface {
		As(caller actors.Caller) actors.Client
		Context() context.Context
		CountActors(ctx context.Context, kind string, prefix string) (uint64, error)
		DeleteActor(ctx context.Context, id actors.ActorID) error
		Index() int
		Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error)
		ListActors(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error)
		Outcome(ctx context.Context, r actors.Request) (*messages.OutcomeOf, error)
		Rand() *math_rand_v2.Rand
		ReadActor(ctx context.Context, id actors.ActorID) (*messages.ActorState, error)
		Running() bool
		Sleep(d time.Duration)
		WatchEvents(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error]
	}(nil)
}

const _ = actors_scenario.DefaultHorizon

func _(v *actors_scenario.Env) {
	var _ *string = &v.Prefix
	var _ *bool = &v.Restored
	var _ **math_rand_v2.Rand = &v.Rand
	var _ *func(ctx context.Context, d time.Duration) error = &v.Sleep
}
func _(v *actors_scenario.Fake) {
	var _ *string = &v.Kind
	var _ *string = &v.Task
	var _ *func(ctx context.Context, payload []byte) ([]byte, error) = &v.Run
}
func _(v *actors_scenario.Invariant) {
	var _ *string = &v.Name
	var _ *func(c actors_scenario.Client) error = &v.Check
	var _ *bool = &v.Always
}

var _ func(err error) []actors.ActorID = actors_scenario.Involved
var _ func(err error, ids ...actors.ActorID) error = actors_scenario.Involving

func _(v *actors_scenario.Run) {
	var _ *[]actors_scenario.Fake = &v.Fakes
	var _ *func(c actors_scenario.Client) error = &v.Setup
	var _ *[]actors_scenario.Workload = &v.Workloads
	var _ *[]actors_scenario.Invariant = &v.Invariants
	var _ *time.Duration = &v.Horizon
}
func _(v *actors_scenario.Scenario) {
	var _ *string = &v.Name
	var _ *[]string = &v.Kinds
	var _ *func(env actors_scenario.Env) actors_scenario.Run = &v.New
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) actors_scenario.Fake = actors_scenario.Task[Req, Rep]
}

var _ func(behaviors ...*actors.Behavior) []actors_scenario.Fake = actors_scenario.TasksOf
var _ func(err error) bool = actors_scenario.Transient

func _(v *actors_scenario.Workload) {
	var _ *string = &v.Name
	var _ *int = &v.Clients
	var _ *func(c actors_scenario.Client) error = &v.Step
}
