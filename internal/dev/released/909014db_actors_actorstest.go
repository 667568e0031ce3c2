// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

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

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(w *actors_actorstest.World, task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) = actors_actorstest.Fake[Req, Rep]
}
func _(v *actors_actorstest.Heard) {
	var _ *string = &v.Name
	var _ *google_golang_org_protobuf_proto.Message = &v.Message
	var _ *string = &v.Member
	var _ *string = &v.Caller
}
func _(v *actors_actorstest.Member) {
	var _ func(name string, message google_golang_org_protobuf_proto.Message) error = v.Broadcast
	var _ func() bool = v.Connected
	var _ func() = v.Drop
	var _ func() []actors_actorstest.Heard = v.Heard
	var _ func() string = v.ID
	var _ func() = v.Leave
	var _ func() error = v.Reconnect
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(w *actors_actorstest.World, id actors.ActorID) S = actors_actorstest.State[S]
}
func _(v *actors_actorstest.World) {
	var _ func(s *actors_actorstest.Send) = v.Accept
	var _ func(d time.Duration) = v.Advance
	var _ func(d time.Duration, f func()) = v.After
	var _ func(caller actors.Caller) actors.Client = v.As
	var _ func() = v.Complete
	var _ func(_ context.Context, kind string, prefix string) (uint64, error) = v.CountActors
	var _ func(_ context.Context, id actors.ActorID) error = v.DeleteActor
	var _ func() (actors_actorstest.Delivery, bool) = v.Deliver
	var _ func(behaviors ...*actors.Behavior) = v.Deploy
	var _ func(d time.Duration) = v.Downtime
	var _ func(_ context.Context, id actors.ActorID) error = v.EraseActor
	var _ func() []actors.Event = v.Events
	var _ func(k *actors_actorstest.Task, err error) = v.Fail
	var _ func(k *actors_actorstest.Task, result google_golang_org_protobuf_proto.Message) = v.Finish
	var _ func(k *actors_actorstest.Task, reports int) = v.InterruptTask
	var _ func(ctx context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ func(actor actors.ActorID, caller actors.Caller, request google_golang_org_protobuf_proto.Message) (*actors_actorstest.Member, error) = v.Join
	var _ func(_ context.Context, q actors.ListQuery) (*actors.ListPage, error) = v.ListActors
	var _ func() time.Time = v.Now
	var _ func(_ context.Context, r actors.Request) (*messages.OutcomeOf, error) = v.Outcome
	var _ func(id actors.ActorID) = v.Passivate
	var _ func(id actors.ActorID, state google_golang_org_protobuf_proto.Message, version uint64) = v.Put
	var _ func(_ context.Context, id actors.ActorID) (*messages.ActorState, error) = v.ReadActor
	var _ func(s *actors_actorstest.Send) = v.Reject
	var _ func(s *actors_actorstest.Send, code string, message string) = v.RejectWith
	var _ func(s *actors_actorstest.Send, reply google_golang_org_protobuf_proto.Message) = v.Reply
	var _ func(k *actors_actorstest.Task, msg google_golang_org_protobuf_proto.Message) error = v.Report
	var _ func() = v.Restart
	var _ func(k *actors_actorstest.Task) = v.RunTask
	var _ func() = v.RunTasks
	var _ func(k *actors_actorstest.Task) = v.RunWork
	var _ func() = v.RunWorks
	var _ func(seed uint64) = v.Seed
	var _ func() []*actors_actorstest.Send = v.Sent
	var _ func() = v.Settle
	var _ func() []*actors_actorstest.Task = v.Tasks
	var _ func(k *actors_actorstest.Task) = v.TimeOut
	var _ func(id actors.ActorID) []actors_actorstest.Timer = v.Timers
	var _ func(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = v.WatchEvents
	var _ func() []*actors_actorstest.Task = v.Works
}
