// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_actorstest "github.com/ringmaster/ringmaster/actors/actorstest"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	iter "iter"
	time "time"
)

func _(v *actors_actorstest.Send) {
	var _ *actors.ActorID = &v.From
	var _ *actors.ActorID = &v.To
	var _ *string = &v.Method
	var _ *[]byte = &v.Payload
	var _ *string = &v.CorrelationID
	var _ *int = &v.Failures
	var _ func(into google_golang_org_protobuf_proto.Message) error = v.Decode
	var _ func() string = v.String
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(w *actors_actorstest.World, id actors.ActorID) S = actors_actorstest.State[S]
}
func _(v *actors_actorstest.Task) {
	var _ *uint64 = &v.ID
	var _ *actors.ActorID = &v.Actor
	var _ *string = &v.Name
	var _ *[]byte = &v.Payload
	var _ func(into google_golang_org_protobuf_proto.Message) error = v.Decode
	var _ func() string = v.String
}
func _(v *actors_actorstest.Timer) {
	var _ *string = &v.Name
	var _ *time.Time = &v.Due
	var _ *string = &v.Method
	var _ *time.Duration = &v.Every
	var _ *string = &v.Cron
	var _ *string = &v.Zone
}
func _(v *actors_actorstest.World) {
	var _ func(s *actors_actorstest.Send) = v.Accept
	var _ func(d time.Duration) = v.Advance
	var _ func() = v.Complete
	var _ func(_ context.Context, kind string, prefix string) (uint64, error) = v.CountActors
	var _ func(_ context.Context, id actors.ActorID) error = v.DeleteActor
	var _ func() (actors_actorstest.Delivery, bool) = v.Deliver
	var _ func(d time.Duration) = v.Downtime
	var _ func() []actors.Event = v.Events
	var _ func(k *actors_actorstest.Task, err error) = v.Fail
	var _ func(k *actors_actorstest.Task, result google_golang_org_protobuf_proto.Message) = v.Finish
	var _ func(ctx context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ func(_ context.Context, q actors.ListQuery) (*actors.ListPage, error) = v.ListActors
	var _ func() time.Time = v.Now
	var _ func(_ context.Context, r actors.Request) (*messages.OutcomeOf, error) = v.Outcome
	var _ func(id actors.ActorID) = v.Passivate
	var _ func(id actors.ActorID, state google_golang_org_protobuf_proto.Message, version uint64) = v.Put
	var _ func(_ context.Context, id actors.ActorID) (*messages.ActorState, error) = v.ReadActor
	var _ func(s *actors_actorstest.Send) = v.Reject
	var _ func(s *actors_actorstest.Send, reply google_golang_org_protobuf_proto.Message) = v.Reply
	var _ func() = v.Restart
	var _ func(k *actors_actorstest.Task) = v.RunTask
	var _ func() = v.RunTasks
	var _ func(k *actors_actorstest.Task) = v.RunWork
	var _ func() = v.RunWorks
	var _ func(seed uint64) = v.Seed
	var _ func() []*actors_actorstest.Send = v.Sent
	var _ func() = v.Settle
	var _ func() []*actors_actorstest.Task = v.Tasks
	var _ func(id actors.ActorID) []actors_actorstest.Timer = v.Timers
	var _ func(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = v.WatchEvents
	var _ func() []*actors_actorstest.Task = v.Works
}
