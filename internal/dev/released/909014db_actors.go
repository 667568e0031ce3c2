// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_index "github.com/ringmaster/ringmaster/actors/index"
	messages "github.com/ringmaster/ringmaster/messages"
	messages_actorpb "github.com/ringmaster/ringmaster/messages/actorpb"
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
	var _ = v.Record
	var _ func(allowed func() *actors.Error) = v.Replies
	var _ = v.SetHost
	var _ func() = v.Taken
	var _ func(allowed func() *actors.Error) = v.TaskOptions
}
func _[Rep google_golang_org_protobuf_proto.Message](v *actors.Answer[Rep]) {
	var _ func() error = v.Err
	var _ func() Rep = v.Get
}

const _ = actors.AskBytesMax
const _ = actors.AskWaitsMax
const _ = actors.AsksMax

func _(v *actors.Behavior) {
	var _ func(id actors.ActorID, stored actors.Stored, buckets actors.Buckets) (*actors.Activation, error) = v.Activate
	var _ = v.ActivateWith
	var _ func() map[string]google_golang_org_protobuf_reflect_protoreflect.MessageType = v.Broadcasts
	var _ func(name string) (*actors.Method, bool) = v.Builtin
	var _ func() time.Duration = v.ExpireAfter
	var _ func() bool = v.HasOnPassivate
	var _ = v.Hints
	var _ func() time.Duration = v.IdleAfter
	var _ func() []*actors_index.Index = v.Indexes
	var _ func() *actors.Method = v.JoinMethod
	var _ func() string = v.Kind
	var _ func() int = v.MaxState
	var _ func() int = v.MaxTimers
	var _ func(name string) (*actors.Method, bool) = v.Method
	var _ func() []*actors.Method = v.Methods
	var _ func(observe func(*actors.Execution)) *actors.Behavior = v.Observed
	var _ func(ask *messages.FindActors) (*actors_index.Range, error) = v.Plan
	var _ func() map[string]google_golang_org_protobuf_reflect_protoreflect.MessageType = v.PublicEvents
	var _ func(s *messages.TurnSample, among map[string]*actors.Behavior, logger *log_slog.Logger) (result *messages.TurnResult, recorded []byte, err error) = v.Repeat
	var _ func(start time.Time) map[string][]*messages.TimerChange = v.Schedules
	var _ func(ask *messages.FindActors, descending bool) (*actors_index.Selection, error) = v.Select
	var _ func() *actors.Service = v.Service
	var _ = v.SetFaults
	var _ func() google_golang_org_protobuf_reflect_protoreflect.MessageType = v.State
	var _ func() time.Duration = v.TurnLimit
	var _ func() uint64 = v.Version
	var _ func() []string = v.Warnings
	var _ func(name string) (*actors.WorkMethod, bool) = v.Work
	var _ func() []*actors.WorkMethod = v.Works
}
func _[M google_golang_org_protobuf_proto.Message](v *actors.Broadcast[M]) {
	var _ func() string = v.Kind
	var _ func() string = v.Name
	var _ func(tx actors.Turn, msg M) = v.Send
}

const _ = actors.BroadcastBytesMax
const _ = actors.Closed

func _(v *actors.Departure) {
	var _ *messages_actorpb.Departure_Reason = &v.Reason
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() messages_actorpb.Departure_Reason = v.GetReason
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _[In any, V any](v *actors.Derived[In, V]) {
	var _ func(from actors.Reader, input In) (V, error) = v.Get
}

const _ = actors.DerivedBytesMax
const _ = actors.DerivedMax
const _ = actors.Dismissed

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
	var _ *[]*messages.Broadcast = &v.Broadcasts
	var _ *[]*messages.Work = &v.Works
	var _ *bool = &v.DependsOnCaller
	var _ *bool = &v.DependsOnTime
	var _ *[]actors.CanceledTask = &v.Canceled
	var _ = &v.Stopped
	var _ = &v.Spans
	var _ *[]byte = &v.Sample
}

const _ = actors.Failing
const _ = actors.Gone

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
	var _ = &v.Answers
	var _ *actors.TraceSpan = &v.Span
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(ctx context.Context, d actors.Directory, kind string, key string) (S, *messages.ActorState, error) = actors.Inspect[S]
}

var _ func(commands ...interface {
	Kind() string
	Name() string
}) actors.Option = actors.Internal
var _ func() actors.Option = actors.KeepInputs

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], limit actors.TaskLimit) actors.Option = actors.Limit[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], key func(msg Req) string, limit actors.TaskLimit) actors.Option = actors.LimitBy[Req, Rep]
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(ctx context.Context, d actors.Directory, q actors.ListQuery) (*actors.StatePage[S], error) = actors.ListStates[S]
}
func _(v *actors.Member) {
	var _ *string = &v.ID
	var _ *actors.Caller = &v.Caller
	var _ *time.Time = &v.Since
}

var _ func(from actors.Reader) int = actors.MemberCount
var _ func(from actors.Reader) iter.Seq[actors.Member] = actors.Members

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
func _(v *actors.Notice) {
	var _ *messages_actorpb.Notice_Change = &v.Change
	var _ *string = &v.Cause
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetCause
	var _ func() messages_actorpb.Notice_Change = v.GetChange
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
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
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Query[Req, Rep]) {
	var _ func(tx actors.Turn, key string, msg Req) actors.Answer[Rep] = v.Ask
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

const _ = actors.Recovered
const _ = actors.Refused
const _ = actors.RelationsMax

func _[Rep google_golang_org_protobuf_proto.Message, Ack google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Rep, Ack]) actors.SendOption = actors.ReplyTo[Rep, Ack]
}
func _[M google_golang_org_protobuf_proto.Message, Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep]) actors.Option = actors.Reports[M, Req, Rep]
}

const _ = actors.Revoked

func _(v *actors.Rights) {
	var _ *[]string = &v.Send
	var _ *[]string = &v.Listen
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []string = v.GetListen
	var _ func() []string = v.GetSend
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], key string, msg Req, options ...actors.SendOption) actors.Option = actors.Schedule[Req, Rep]
}

const _ = actors.TimedOut

func _[M google_golang_org_protobuf_proto.Message](v *actors.Topic[M]) {
	var _ func(key string) actors.Topic[M] = v.For
	var _ func(tx actors.Turn, msg M) = v.Publish
	var _ func() string = v.String
	var _ func(tx actors.Turn, command actors.Taker[M]) = v.Subscribe
	var _ func(tx actors.Turn) = v.Unsubscribe
}

const _ = actors.TopicLagMax
const _ = actors.TopicMessageBytesMax

func _[S google_golang_org_protobuf_proto.Message](v *actors.Tx[S]) {
	var _ *S = &v.State
	var _ func() actors.ActorID = v.Actor
	var _ func() actors.Caller = v.Caller
	var _ func(name string) bool = v.Cancel
	var _ func() string = v.CorrelationID
	var _ func() = v.Delete
	var _ func(member string) = v.Dismiss
	var _ func() time.Time = v.Due
	var _ func(event google_golang_org_protobuf_proto.Message) = v.Emit
	var _ func() = v.Erase
	var _ func() *messages.Rejection = v.Failure
	var _ func() actors.ActorID = v.From
	var _ func() *log_slog.Logger = v.Logger
	var _ func() string = v.Member
	var _ func() time.Time = v.Now
	var _ func() *math_rand_v2.Rand = v.Rand
	var _ func(member string, rights *actors.Rights) = v.SetRights
	var _ func() actors.TaskInfo = v.Task
	var _ func(actor actors.ActorID) = v.Unwatch
	var _ func(actor actors.ActorID, command actors.Taker[*actors.Notice]) = v.Watch
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(version uint64, f func(state S) error) actors.Option = actors.Upgrade[S]
}

const _ = actors.WatchersMax
