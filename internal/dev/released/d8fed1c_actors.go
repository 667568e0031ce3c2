// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_index "github.com/ringmaster/ringmaster/actors/index"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
	iter "iter"
	math_rand_v2 "math/rand/v2"
	time "time"
)

func _(v *actors.Activation) {
	var _ func(behaviors map[string]*actors.Behavior, all bool) = v.Among
	var _ func(in actors.Input) (actors.Effects, error) = v.Command
	var _ func() error = v.Deletable
	var _ func() actors.Effects = v.Delete
	var _ func(serves func(kind string) bool) = v.Elsewhere
	var _ func() actors.ActorID = v.ID
	var _ func() = v.Passivate
	var _ func(in actors.Input) (actors.Effects, error) = v.Query
	var _ func(allowed func() *actors.Error) = v.Replies
	var _ func() = v.Taken
}

var _ func(n int) actors.DowntimePolicy = actors.AtMost

func _(v *actors.Behavior) {
	var _ func(id actors.ActorID, stored actors.Stored, buckets actors.Buckets) (*actors.Activation, error) = v.Activate
	var _ func() bool = v.HasOnPassivate
	var _ func() time.Duration = v.IdleAfter
	var _ func() []*actors_index.Index = v.Indexes
	var _ func() string = v.Kind
	var _ func(name string) (*actors.Method, bool) = v.Method
	var _ func() []*actors.Method = v.Methods
	var _ func(observe func(*actors.Execution)) *actors.Behavior = v.Observed
	var _ func(ask *messages.FindActors) (*actors_index.Range, error) = v.Plan
	var _ func() *actors.Service = v.Service
	var _ func() google_golang_org_protobuf_reflect_protoreflect.MessageType = v.State
	var _ func() time.Duration = v.TurnLimit
	var _ func() uint64 = v.Version
	var _ func() []string = v.Warnings
	var _ func(name string) (*actors.WorkMethod, bool) = v.Work
	var _ func() []*actors.WorkMethod = v.Works
}
func _(v *actors.Code) {
	var _ func() google_golang_org_protobuf_reflect_protoreflect.EnumDescriptor = v.Descriptor
	var _ func() *messages.Code = v.Enum
	var _ func() ([]byte, []int) = v.EnumDescriptor
	var _ func() google_golang_org_protobuf_reflect_protoreflect.EnumNumber = v.Number
	var _ func() string = v.String
	var _ func() google_golang_org_protobuf_reflect_protoreflect.EnumType = v.Type
}

const _ = actors.CodeConflict
const _ = actors.CodeFailed
const _ = actors.CodeFenced
const _ = actors.CodeForbidden
const _ = actors.CodeInvalid

var _ func(code actors.Code) string = actors.CodeName

const _ = actors.CodeNotFound
const _ = actors.CodeOK

var _ func(err error) actors.Code = actors.CodeOf

const _ = actors.CodeOutcomeUnknown
const _ = actors.CodeOverloaded
const _ = actors.CodeRejected
const _ = actors.CodeSessionExpired
const _ = actors.CodeUnauthenticated
const _ = actors.CodeUnavailable
const _ = actors.CodeUnspecified

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Command[Req, Rep]) {
	var _ func(ctx context.Context, client actors.Client, key string, msg Req, options ...actors.CommandOption) (Rep, error) = v.Call
	var _ func() string = v.Kind
	var _ func() string = v.Name
	var _ func(ctx context.Context, d actors.Directory, r *actors.Request) (Rep, error) = v.Outcome
	var _ func(tx actors.Turn, msg Req, options ...actors.SendOption) = v.Schedule
	var _ func(tx actors.Turn, key string, msg Req, options ...actors.SendOption) = v.Send
	var _ func() string = v.String
}

var _ func(id string) actors.SendOption = actors.CorrelationID

const _ = actors.CorrelationIDBytesMax

var _ func(expression string, zone string) actors.SendOption = actors.Cron

const _ = actors.DefaultKeyHeader

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(k actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) actors.Option = actors.Do[Req, Rep]
}
func _(v *actors.Effects) {
	var _ *[]byte = &v.Reply
	var _ **messages.Rejection = &v.Rejection
	var _ *bool = &v.Changed
	var _ *bool = &v.Deleted
	var _ *bool = &v.Stale
	var _ *[]byte = &v.State
	var _ *[]*messages.BucketWrite = &v.Buckets
	var _ *[]*messages.Send = &v.Sends
	var _ *[]*messages.TimerChange = &v.Timers
	var _ *[]*messages.Emitted = &v.Events
	var _ *[]*messages.Work = &v.Works
}

var _ func(s actors.TraceSpan, r *messages.Reply) = actors.EndSpan

func _(v *actors.Error) {
	var _ *actors.Code = &v.Code
	var _ *string = &v.Message
	var _ **messages.Rejection = &v.Rejection
	var _ *uint64 = &v.Partition
	var _ *uint64 = &v.Term
	var _ *string = &v.Master
	var _ *[]string = &v.Missing
	var _ *time.Duration = &v.RetryAfter
	var _ **actors.Request = &v.Request
	var _ *error = &v.Err
	var _ func() string = v.Error
	var _ func() error = v.Unwrap
}

var _ func(text string, size int) string = actors.ErrorText

const _ = actors.ErrorTextBytesMax

func _(v *actors.Execution) {
	var _ *actors.ActorID = &v.Actor
	var _ *actors.Input = &v.Input
	var _ *[]byte = &v.Before
	var _ *actors.Effects = &v.Effects
	var _ *error = &v.Err
	var _ *any = &v.Panic
}

var _ func(ctx context.Context, d actors.Directory, kind string, filter string, values ...any) iter.Seq2[*messages.ListedActor, error] = actors.Find
var _ func(key string) actors.CommandOption = actors.Idempotent

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], msg Req) actors.TaskOption = actors.IfFailed[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], msg Req) actors.SendOption = actors.IfRejected[Req, Rep]
}

var _ func(field string, more ...string) actors.Option = actors.Index

const _ = actors.IndexesMax

func _(v *actors.Input) {
	var _ **actors.Method = &v.Method
	var _ *[]byte = &v.Payload
	var _ *time.Time = &v.Now
	var _ *uint64 = &v.Seed
	var _ *actors.ActorID = &v.From
	var _ *string = &v.CorrelationID
	var _ **messages.Fired = &v.Fired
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
}
func _(v *actors.ListPage) {
	var _ *[]*messages.ListedActor = &v.Actors
	var _ *string = &v.Next
	var _ *time.Duration = &v.MaxAge
}
func _(v *actors.ListQuery) {
	var _ *string = &v.Kind
	var _ *string = &v.Prefix
	var _ *string = &v.After
	var _ *int = &v.Limit
	var _ *string = &v.Where
	var _ *time.Duration = &v.MaxLag
	var _ func() (*messages.FindActors, error) = v.Lookup
}

var _ func(d time.Duration) actors.QueryOption = actors.MaxLag

func _(v *actors.Method) {
	var _ *string = &v.Kind
	var _ *string = &v.Name
	var _ *bool = &v.Query
	var _ *bool = &v.Internal
	var _ *google_golang_org_protobuf_reflect_protoreflect.MessageType = &v.Request
	var _ *google_golang_org_protobuf_reflect_protoreflect.MessageType = &v.Reply
	var _ func(data []byte) (req google_golang_org_protobuf_proto.Message, payload []byte, err error) = v.DecodeBinary
	var _ func(data []byte) ([]byte, error) = v.DecodeJSON
	var _ func(reply []byte) ([]byte, error) = v.EncodeJSON
	var _ func() string = v.String
}

const _ = actors.MissedRunsMax

func _[V google_golang_org_protobuf_proto.Message]() {
	var _ func(name string) actors.Bucket[V] = actors.NewBucket[V]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(kind string, name string) actors.Command[Req, Rep] = actors.NewCommand[Req, Rep]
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

var _ func(sd google_golang_org_protobuf_reflect_protoreflect.ServiceDescriptor) (*actors.Service, error) = actors.ParseService

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Query[Req, Rep]) {
	var _ func(ctx context.Context, client actors.Client, key string, msg Req, options ...actors.QueryOption) (Rep, error) = v.Call
	var _ func() string = v.Kind
	var _ func() string = v.Name
	var _ func(tx actors.Turn, key string, msg Req, options ...actors.SendOption) = v.Send
	var _ func() string = v.String
}
func _[S google_golang_org_protobuf_proto.Message, Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(q actors.Query[Req, Rep], handle func(v actors.View[S], msg Req) (Rep, error)) actors.Option = actors.Read[S, Req, Rep]
}
func _[Rep google_golang_org_protobuf_proto.Message, Ack google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Rep, Ack]) actors.SendOption = actors.ReplyTo[Rep, Ack]
}

var _ func(kind string) bool = actors.ReservedKind
var _ func(file google_golang_org_protobuf_reflect_protoreflect.FileDescriptor, service string) actors.Option = actors.Serve

func _(v *actors.Service) {
	var _ *string = &v.Name
	var _ *string = &v.Kind
	var _ *string = &v.KeyHeader
	var _ *[]actors.ServiceMethod = &v.Methods
}
func _(v *actors.ServiceMethod) {
	var _ *string = &v.Name
	var _ *string = &v.Path
	var _ *bool = &v.Query
	var _ *bool = &v.Internal
	var _ *google_golang_org_protobuf_reflect_protoreflect.FieldDescriptor = &v.KeyField
}
func _(v *actors.Span) {
	var _ func() = v.End
	var _ func(key string, value any) = v.Set
}

const _ = actors.SpanClient
const _ = actors.SpanConsumer
const _ = actors.SpanInternal

func _(v *actors.SpanKind) {
}

const _ = actors.SpanServer

var _ func(tx actors.Reader, name string) *actors.Span = actors.StartSpan

const _ = actors.SubscriptionKind

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Task[Req, Rep]) {
	var _ func(tx actors.Turn, msg Req, done actors.Taker[Rep], options ...actors.TaskOption) = v.Go
	var _ func() string = v.String
}
func _(v actors.TaskOption) {
}
func _(v actors.TraceSpan) {
	var _ func(name string) actors.TraceSpan = v.Child
	var _ func() *messages.TraceContext = v.Context
	var _ func() = v.End
	var _ func(reason string) = v.Fail
	var _ func(ctx context.Context) context.Context = v.Into
	var _ func(name string) actors.TraceSpan = v.Phase
	var _ func(key string, value any) = v.Set
	var _ actors.TraceSpan = interface {
		Child(name string) actors.TraceSpan
		Context() *messages.TraceContext
		End()
		Fail(reason string)
		Into(ctx context.Context) context.Context
		Phase(name string) actors.TraceSpan
		Set(key string, value any)
	}(nil)
}
func _(v actors.Tracer) {
	var _ func(caller *messages.TraceContext, kind actors.SpanKind, name string, attributes ...any) actors.TraceSpan = v.StartSpan
	var _ actors.Tracer = interface {
		StartSpan(caller *messages.TraceContext, kind actors.SpanKind, name string, attributes ...any) actors.TraceSpan
	}(nil)
}

const _ = actors.TurnBytesMax

func _[S google_golang_org_protobuf_proto.Message](v *actors.Tx[S]) {
	var _ *S = &v.State
	var _ func() actors.ActorID = v.Actor
	var _ func(name string) bool = v.Cancel
	var _ func() string = v.CorrelationID
	var _ func() = v.Delete
	var _ func() time.Time = v.Due
	var _ func(event google_golang_org_protobuf_proto.Message) = v.Emit
	var _ func() actors.ActorID = v.From
	var _ func() time.Time = v.Now
	var _ func() *math_rand_v2.Rand = v.Rand
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(version uint64, f func(state S) error) actors.Option = actors.Upgrade[S]
}

var _ func(filter string, values ...any) (string, error) = actors.Where
var _ func(info *actors.ReadInfo) actors.QueryOption = actors.WithReadInfo

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Work[Req, Rep]) {
	var _ func(tx actors.Turn, msg Req, done actors.Taker[Rep], options ...actors.TaskOption) = v.Go
	var _ func() string = v.String
}
