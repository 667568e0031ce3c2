// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
	iter "iter"
	log_slog "log/slog"
	math_rand_v2 "math/rand/v2"
	time "time"
)

func _(v *actors.Activation) {
	var _ func(behaviors map[string]*actors.Behavior, all bool) = v.Among
	var _ func() int = v.CacheBytes
	var _ func(in actors.Input) (actors.Effects, error) = v.Command
	var _ func() error = v.Deletable
	var _ func() actors.Effects = v.Delete
	var _ func(serves func(kind string) bool) = v.Elsewhere
	var _ func() actors.Effects = v.Erase
	var _ func() any = v.HookPanic
	var _ func() actors.ActorID = v.ID
	var _ func() = v.Passivate
	var _ func(in actors.Input) (actors.Effects, error) = v.Query
	var _ func(allowed func() *actors.Error) = v.Replies
	var _ = v.SetHost
	var _ func() = v.Taken
	var _ func(allowed func() *actors.Error) = v.TaskOptions
}
func _(v actors.AnyQuery) {
}

var _ func() actors.SendOption = actors.Atomic

func _[Rep google_golang_org_protobuf_proto.Message](v *actors.BoundQuery[Rep]) {
	var _ *Rep = &v.Reply
	var _ *error = &v.Err
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) actors.Option = actors.Do[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], policy actors.TaskPolicy, do func(ctx context.Context, msg Req) (Rep, error)) actors.Option = actors.DoWith[Req, Rep]
}
func _(v *actors.Effects) {
	var _ *[]byte = &v.Reply
	var _ **messages.Rejection = &v.Rejection
	var _ *bool = &v.Changed
	var _ *bool = &v.Deleted
	var _ *bool = &v.Erased
	var _ *bool = &v.Stale
	var _ *[]byte = &v.State
	var _ *uint64 = &v.Version
	var _ *[]*messages.BucketWrite = &v.Buckets
	var _ *[]*messages.Send = &v.Sends
	var _ *[]*messages.Send = &v.Atomic
	var _ *[]*messages.TimerChange = &v.Timers
	var _ *[]*messages.Emitted = &v.Events
	var _ *[]*messages.Work = &v.Works
	var _ *bool = &v.DependsOnCaller
	var _ *bool = &v.DependsOnTime
	var _ *[]actors.CanceledTask = &v.Canceled
	var _ = &v.Stopped
	var _ = &v.Spans
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], msg Req) actors.TaskOption = actors.IfFailed[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], msg Req) actors.SendOption = actors.IfRejected[Req, Rep]
}
func _(v *actors.Input) {
	var _ **actors.Method = &v.Method
	var _ *[]byte = &v.Payload
	var _ *time.Time = &v.Now
	var _ *uint64 = &v.Seed
	var _ *actors.ActorID = &v.From
	var _ *string = &v.CorrelationID
	var _ **messages.AtomicSend = &v.Atomic
	var _ *string = &v.Caller
	var _ **messages.CallerClaims = &v.Claims
	var _ **messages.Fired = &v.Fired
	var _ **actors.TaskInfo = &v.Task
	var _ **messages.Rejection = &v.Failure
	var _ *actors.TraceSpan = &v.Span
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(ctx context.Context, d actors.Directory, kind string, key string) (S, *messages.ActorState, error) = actors.Inspect[S]
}

var _ func(commands ...interface {
	Kind() string
	Name() string
}) actors.Option = actors.Internal

func _(v *actors.Invocation) {
	var _ *actors.ActorID = &v.Actor
	var _ *string = &v.Method
	var _ *[]byte = &v.Payload
	var _ *bool = &v.Query
	var _ *time.Duration = &v.MaxLag
	var _ **actors.ReadInfo = &v.Info
	var _ *string = &v.IdempotencyKey
	var _ **actors.Receipt = &v.Receipt
	var _ **messages.TraceContext = &v.Trace
	var _ **actors.LiveCursor = &v.Live
	var _ **actors.Together = &v.Together
	var _ func() error = v.AcceptTogether
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], limit actors.TaskLimit) actors.Option = actors.Limit[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], key func(msg Req) string, limit actors.TaskLimit) actors.Option = actors.LimitBy[Req, Rep]
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(ctx context.Context, d actors.Directory, q actors.ListQuery) (*actors.StatePage[S], error) = actors.ListStates[S]
}
func _[V google_golang_org_protobuf_proto.Message]() {
	var _ func(name string) actors.Bucket[V] = actors.NewBucket[V]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(kind string, name string) actors.Command[Req, Rep] = actors.NewCommand[Req, Rep]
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
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Query[Req, Rep]) {
	var _ func(ctx context.Context, client actors.Client, key string, msg Req, options ...actors.QueryOption) (Rep, error) = v.Call
	var _ func(ctx context.Context, client actors.Client, keys []string, msg Req) ([]Rep, error) = v.CallTogether
	var _ func() string = v.Kind
	var _ func(ctx context.Context, client actors.Client, key string, msg Req) iter.Seq2[Rep, error] = v.Live
	var _ func() string = v.Name
	var _ func(key string, msg Req) *actors.BoundQuery[Rep] = v.Of
	var _ func(tx actors.Turn, key string, msg Req, options ...actors.SendOption) = v.Send
	var _ func() string = v.String
	var _ func(ctx context.Context, client actors.Client, key string, msg Req, done func(Rep) bool) (last Rep, err error) = v.WaitUntil
}
func _[S google_golang_org_protobuf_proto.Message, Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(q actors.Query[Req, Rep], handle func(v actors.View[S], msg Req) (Rep, error)) actors.Option = actors.Read[S, Req, Rep]
}

var _ func(ctx context.Context, client actors.Client, queries ...actors.AnyQuery) error = actors.ReadTogether

func _[Rep google_golang_org_protobuf_proto.Message, Ack google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Rep, Ack]) actors.SendOption = actors.ReplyTo[Rep, Ack]
}
func _[M google_golang_org_protobuf_proto.Message, Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep]) actors.Option = actors.Reports[M, Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], key string, msg Req, options ...actors.SendOption) actors.Option = actors.Schedule[Req, Rep]
}
func _(v *actors.TaskLimit) {
	var _ *int = &v.Rate
	var _ *time.Duration = &v.Per
	var _ *int = &v.Concurrency
}
func _(v *actors.Together) {
	var _ *[]*messages.ActorQuery = &v.Queries
	var _ *[]*messages.Reply = &v.Replies
}

const _ = actors.TogetherMethod
const _ = actors.TogetherQueriesMax
const _ = actors.TransactionActorsMax
const _ = actors.TransactionBytesMax

func _[S google_golang_org_protobuf_proto.Message](v *actors.Tx[S]) {
	var _ *S = &v.State
	var _ func() actors.ActorID = v.Actor
	var _ func() actors.Caller = v.Caller
	var _ func(name string) bool = v.Cancel
	var _ func() string = v.CorrelationID
	var _ func() = v.Delete
	var _ func() time.Time = v.Due
	var _ func(event google_golang_org_protobuf_proto.Message) = v.Emit
	var _ func() = v.Erase
	var _ func() *messages.Rejection = v.Failure
	var _ func() actors.ActorID = v.From
	var _ func() *log_slog.Logger = v.Logger
	var _ func() time.Time = v.Now
	var _ func() *math_rand_v2.Rand = v.Rand
	var _ func() actors.TaskInfo = v.Task
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(version uint64, f func(state S) error) actors.Option = actors.Upgrade[S]
}
func _[S google_golang_org_protobuf_proto.Message](v *actors.View[S]) {
	var _ *S = &v.State
	var _ func() actors.ActorID = v.Actor
	var _ func() actors.Caller = v.Caller
	var _ func() *log_slog.Logger = v.Logger
	var _ func() time.Time = v.Now
}
func _(v *actors.WorkMethod) {
	var _ *string = &v.Kind
	var _ *string = &v.Name
	var _ *google_golang_org_protobuf_reflect_protoreflect.MessageType = &v.Request
	var _ *google_golang_org_protobuf_reflect_protoreflect.MessageType = &v.Result
	var _ *google_golang_org_protobuf_reflect_protoreflect.MessageType = &v.Report
	var _ *actors.TaskPolicy = &v.Policy
	var _ = &v.Limits
	var _ func(do func(ctx context.Context, payload []byte) ([]byte, error)) = v.Replace
	var _ func(ctx context.Context, payload []byte) (reply []byte, err error) = v.Run
}
