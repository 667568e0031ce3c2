// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	time "time"
)

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) actors.Option = actors.Do[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], policy actors.TaskPolicy, do func(ctx context.Context, msg Req) (Rep, error)) actors.Option = actors.DoWith[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], msg Req) actors.TaskOption = actors.IfFailed[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], msg Req) actors.SendOption = actors.IfRejected[Req, Rep]
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(ctx context.Context, d actors.Directory, kind string, key string) (S, *messages.ActorState, error) = actors.Inspect[S]
}

var _ func(commands ...interface {
	Kind() string
	Name() string
}) actors.Option = actors.Internal

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], limit actors.TaskLimit) actors.Option = actors.Limit[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], key func(msg Req) string, limit actors.TaskLimit) actors.Option = actors.LimitBy[Req, Rep]
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(ctx context.Context, d actors.Directory, q actors.ListQuery) (*actors.StatePage[S], error) = actors.ListStates[S]
}
func _[M google_golang_org_protobuf_proto.Message]() {
	var _ func(kind string, name string) actors.Broadcast[M] = actors.NewBroadcast[M]
}
func _[V google_golang_org_protobuf_proto.Message]() {
	var _ func(name string) actors.Bucket[V] = actors.NewBucket[V]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(kind string, name string) actors.Command[Req, Rep] = actors.NewCommand[Req, Rep]
}
func _[In any, V any]() {
	var _ func(derive func(In) (V, error)) *actors.Derived[In, V] = actors.NewDerived[In, V]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(kind string, name string) actors.Command[Req, Rep] = actors.NewInternalCommand[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(kind string, name string) actors.Query[Req, Rep] = actors.NewQuery[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(kind string, name string) actors.Task[Req, Rep] = actors.NewTask[Req, Rep]
}
func _[M google_golang_org_protobuf_proto.Message]() {
	var _ func(name string) actors.Topic[M] = actors.NewTopic[M]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(kind string, name string) actors.Task[Req, Rep] = actors.NewWork[Req, Rep]
}
func _[S google_golang_org_protobuf_proto.Message, Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], handle func(tx *actors.Tx[S], msg Req) (Rep, error)) actors.Option = actors.On[S, Req, Rep]
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(f func(v actors.View[S])) actors.Option = actors.OnActivate[S]
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(f func(v actors.View[S])) actors.Option = actors.OnPassivate[S]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep]) actors.TaskOption = actors.OnProgress[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message]() {
	var _ func(join actors.Command[Req, *actors.Rights], leave actors.Taker[*actors.Departure], grace time.Duration) actors.Option = actors.Presence[Req]
}
func _[M google_golang_org_protobuf_proto.Message]() {
	var _ func() actors.Option = actors.PublicEvent[M]
}
func _[S google_golang_org_protobuf_proto.Message, Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(q actors.Query[Req, Rep], handle func(v actors.View[S], msg Req) (Rep, error)) actors.Option = actors.Read[S, Req, Rep]
}
func _[Rep google_golang_org_protobuf_proto.Message, Ack google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Rep, Ack]) actors.SendOption = actors.ReplyTo[Rep, Ack]
}
func _[M google_golang_org_protobuf_proto.Message, Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep]) actors.Option = actors.Reports[M, Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], key string, msg Req, options ...actors.SendOption) actors.Option = actors.Schedule[Req, Rep]
}
func _(v *actors.Stored) {
	var _ *[]byte = &v.State
	var _ *uint64 = &v.Version
	var _ *[]*messages.TimerChange = &v.Timers
	var _ *bool = &v.Withheld
	var _ *error = &v.Unreadable
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(version uint64, f func(state S) error) actors.Option = actors.Upgrade[S]
}
