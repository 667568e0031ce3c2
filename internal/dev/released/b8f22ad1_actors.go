// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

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
	var _ func() = v.Taken
	var _ func(allowed func() *actors.Error) = v.TaskOptions
}
func _(v *actors.ActorID) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ func() string = v.String
}

var _ = &actors.All
var _ func(t time.Time) actors.SendOption = actors.At
var _ func(n int) actors.DowntimePolicy = actors.AtMost

func _(v *actors.Behavior) {
	var _ func(id actors.ActorID, stored actors.Stored, buckets actors.Buckets) (*actors.Activation, error) = v.Activate
	var _ = v.ActivateWith
	var _ func(name string) (*actors.Method, bool) = v.Builtin
	var _ func() time.Duration = v.ExpireAfter
	var _ func() bool = v.HasOnPassivate
	var _ = v.Hints
	var _ func() time.Duration = v.IdleAfter
	var _ func() []*actors_index.Index = v.Indexes
	var _ func() string = v.Kind
	var _ func() int = v.MaxState
	var _ func() int = v.MaxTimers
	var _ func(name string) (*actors.Method, bool) = v.Method
	var _ func() []*actors.Method = v.Methods
	var _ func(observe func(*actors.Execution)) *actors.Behavior = v.Observed
	var _ func(ask *messages.FindActors) (*actors_index.Range, error) = v.Plan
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
func _[V google_golang_org_protobuf_proto.Message](v *actors.Bucket[V]) {
	var _ func(from actors.Reader) iter.Seq2[string, V] = v.All
	var _ func(from actors.Reader, low string, high string) iter.Seq2[string, V] = v.Backward
	var _ func(tx actors.Turn, key string) = v.Delete
	var _ func(from actors.Reader, key string) (V, bool) = v.Get
	var _ func(from actors.Reader, key string) bool = v.Has
	var _ func(from actors.Reader, prefix string) iter.Seq2[string, V] = v.Prefix
	var _ func(tx actors.Turn, key string, value V) = v.Put
	var _ func(from actors.Reader, low string, high string) iter.Seq2[string, V] = v.Range
	var _ func() string = v.String
}

const _ = actors.BucketKeyBytesMax

func _(v actors.Buckets) {
	var _ func(bucket string, key []byte) (value []byte, found bool, err error) = v.Get
	var _ func(bucket string, from []byte, to []byte, reverse bool, visit func(key []byte, value []byte) bool) error = v.Scan
	var _ actors.Buckets = interface {
		Get(bucket string, key []byte) (value []byte, found bool, err error)
		Scan(bucket string, from []byte, to []byte, reverse bool, visit func(key []byte, value []byte) bool) error
	}(nil)
}
func _(v *actors.Caller) {
	var _ *string = &v.Name
	var _ *bool = &v.EndUser
	var _ *map[string][]string = &v.Claims
	var _ func(name string) string = v.Claim
	var _ func(name string, value string) bool = v.HasClaim
}
func _(v *actors.CanceledTask) {
	var _ *string = &v.Name
	var _ *string = &v.Label
}
func _(v actors.Client) {
	var _ func(ctx context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ actors.Client = interface {
		Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error)
	}(nil)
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
func _(v *actors.CommandOption) {
}

var _ func(id string) actors.SendOption = actors.CorrelationID

const _ = actors.CorrelationIDBytesMax

var _ func(ctx context.Context, d actors.Directory, kind string, prefix string) (uint64, error) = actors.Count
var _ func(ctx context.Context, d actors.Directory, kind string, filter string, values ...any) (uint64, error) = actors.CountWhere
var _ func(expression string, zone string) actors.SendOption = actors.Cron

const _ = actors.DefaultKeyHeader

var _ func(kind string, options ...actors.Option) *actors.Behavior = actors.Define
var _ func(ctx context.Context, d actors.Directory, kind string, key string) error = actors.Delete
var _ func(m *actors.Method) string = actors.Describe
var _ func(md google_golang_org_protobuf_reflect_protoreflect.MessageDescriptor) string = actors.DescribeMessage

func _(v actors.Directory) {
	var _ func(ctx context.Context, kind string, prefix string) (uint64, error) = v.CountActors
	var _ func(ctx context.Context, id actors.ActorID) error = v.DeleteActor
	var _ func(ctx context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ func(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error) = v.ListActors
	var _ func(ctx context.Context, r actors.Request) (*messages.OutcomeOf, error) = v.Outcome
	var _ func(ctx context.Context, id actors.ActorID) (*messages.ActorState, error) = v.ReadActor
	var _ func(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = v.WatchEvents
	var _ actors.Directory = interface {
		CountActors(ctx context.Context, kind string, prefix string) (uint64, error)
		DeleteActor(ctx context.Context, id actors.ActorID) error
		Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error)
		ListActors(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error)
		Outcome(ctx context.Context, r actors.Request) (*messages.OutcomeOf, error)
		ReadActor(ctx context.Context, id actors.ActorID) (*messages.ActorState, error)
		WatchEvents(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error]
	}(nil)
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) actors.Option = actors.Do[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], policy actors.TaskPolicy, do func(ctx context.Context, msg Req) (Rep, error)) actors.Option = actors.DoWith[Req, Rep]
}
func _(v *actors.DowntimePolicy) {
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
	var _ *[]*messages.TimerChange = &v.Timers
	var _ *[]*messages.Emitted = &v.Events
	var _ *[]*messages.Work = &v.Works
	var _ *bool = &v.DependsOnCaller
	var _ *bool = &v.DependsOnTime
	var _ *[]actors.CanceledTask = &v.Canceled
	var _ = &v.Spans
}

const _ = actors.EffectsBytesMax

var _ func(s actors.TraceSpan, r *messages.Reply) = actors.EndSpan
var _ = &actors.ErrDiskFull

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
	var _ *bool = &v.Committed
	var _ *error = &v.Err
	var _ func() string = v.Error
	var _ func() error = v.Unwrap
}

var _ func(text string, size int) string = actors.ErrorText

const _ = actors.ErrorTextBytesMax

func _(v *actors.Event) {
	var _ *actors.ActorID = &v.Actor
	var _ *string = &v.Type
	var _ *[]byte = &v.Payload
	var _ *time.Time = &v.Time
	var _ *actors.Position = &v.Position
	var _ *bool = &v.Gap
	var _ func(into google_golang_org_protobuf_proto.Message) error = v.Decode
	var _ func() (google_golang_org_protobuf_proto.Message, error) = v.Message
}

var _ func(d time.Duration) actors.SendOption = actors.Every

func _(v *actors.Execution) {
	var _ *actors.ActorID = &v.Actor
	var _ *actors.Input = &v.Input
	var _ *[]byte = &v.Before
	var _ *actors.Effects = &v.Effects
	var _ *error = &v.Err
	var _ *any = &v.Panic
}

var _ func(d time.Duration) actors.Option = actors.ExpireAfter

const _ = actors.FailureError
const _ = actors.FailurePanic
const _ = actors.FailureTimeout

var _ func(ctx context.Context, d actors.Directory, kind string, filter string, values ...any) iter.Seq2[*messages.ListedActor, error] = actors.Find
var _ = &actors.FireOnce
var _ = actors.ForLibrary

const _ = actors.FromNow

var _ func(r *messages.Reply) error = actors.FromReply

const _ = actors.FromStart

var _ func(key string) actors.CommandOption = actors.IdempotencyKey
var _ func(key string) actors.CommandOption = actors.Idempotent
var _ func(d time.Duration) actors.Option = actors.IdleAfter

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], msg Req) actors.TaskOption = actors.IfFailed[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], msg Req) actors.SendOption = actors.IfRejected[Req, Rep]
}

var _ func(d time.Duration) actors.SendOption = actors.In
var _ func(field string, more ...string) actors.Option = actors.Index

const _ = actors.IndexesMax

func _(v *actors.Input) {
	var _ **actors.Method = &v.Method
	var _ *[]byte = &v.Payload
	var _ *time.Time = &v.Now
	var _ *uint64 = &v.Seed
	var _ *actors.ActorID = &v.From
	var _ *string = &v.CorrelationID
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
}

const _ = actors.KeyBytesMax

var _ func(key string) uint64 = actors.KeyNumber

const _ = actors.KindBytesMax
const _ = actors.LabelBytesMax

var _ func(label string) actors.TaskOption = actors.Labeled
var _ func(ctx context.Context, msg google_golang_org_protobuf_proto.Message) (found bool, err error) = actors.LastReport
var _ func(ctx context.Context, d actors.Directory, kind string, prefix string) iter.Seq2[*messages.ListedActor, error] = actors.List

func _(v *actors.ListPage) {
	var _ *[]*messages.ListedActor = &v.Actors
	var _ *string = &v.Next
	var _ *time.Duration = &v.MaxAge
	var _ *uint64 = &v.Total
}
func _(v *actors.ListQuery) {
	var _ *string = &v.Kind
	var _ *string = &v.Prefix
	var _ *string = &v.After
	var _ *int = &v.Limit
	var _ *string = &v.Where
	var _ *time.Duration = &v.MaxLag
	var _ *bool = &v.Descending
	var _ *bool = &v.States
	var _ *bool = &v.CountOnly
	var _ func() (*messages.FindActors, error) = v.Lookup
	var _ func() (*messages.ReadPage, error) = v.Question
}
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(ctx context.Context, d actors.Directory, q actors.ListQuery) (*actors.StatePage[S], error) = actors.ListStates[S]
}
func _[S google_golang_org_protobuf_proto.Message](v *actors.Listed[S]) {
	var _ *string = &v.Key
	var _ *S = &v.State
	var _ *uint64 = &v.Version
	var _ *uint64 = &v.BehaviorVersion
	var _ *bool = &v.Outdated
}
func _(v *actors.LiveCursor) {
	var _ *[]byte = &v.Digest
	var _ *uint64 = &v.Index
}

var _ func(bytes int) actors.Option = actors.MaxEffects
var _ func(d time.Duration) actors.QueryOption = actors.MaxLag
var _ func(bytes int) actors.Option = actors.MaxReply
var _ func(bytes int) actors.Option = actors.MaxState
var _ func(n int) actors.Option = actors.MaxTimers
var _ func(bytes int) actors.Option = actors.MaxValue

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

var _ func(name string) actors.SendOption = actors.Named
var _ func(name string, candidates []string) string = actors.Nearest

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

var _ func(p actors.DowntimePolicy) actors.SendOption = actors.OnDowntime

func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(f func(v actors.View[S])) actors.Option = actors.OnPassivate[S]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep]) actors.TaskOption = actors.OnProgress[Req, Rep]
}
func _(v actors.Option) {
}

var _ func(n uint64) string = actors.OrderedKey
var _ func(o *messages.OutcomeOf) error = actors.OutcomeError

const _ = actors.PageBytesMax

var _ func(sd google_golang_org_protobuf_reflect_protoreflect.ServiceDescriptor) (*actors.Service, error) = actors.ParseService
var _ func(err error) error = actors.Permanent

func _(v *actors.Position) {
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Query[Req, Rep]) {
	var _ func(ctx context.Context, client actors.Client, key string, msg Req, options ...actors.QueryOption) (Rep, error) = v.Call
	var _ func() string = v.Kind
	var _ func(ctx context.Context, client actors.Client, key string, msg Req) iter.Seq2[Rep, error] = v.Live
	var _ func() string = v.Name
	var _ func(tx actors.Turn, key string, msg Req, options ...actors.SendOption) = v.Send
	var _ func() string = v.String
	var _ func(ctx context.Context, client actors.Client, key string, msg Req, done func(Rep) bool) (last Rep, err error) = v.WaitUntil
}
func _(v *actors.QueryOption) {
}
func _[S google_golang_org_protobuf_proto.Message, Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(q actors.Query[Req, Rep], handle func(v actors.View[S], msg Req) (Rep, error)) actors.Option = actors.Read[S, Req, Rep]
}
func _(v *actors.ReadInfo) {
	var _ *time.Duration = &v.Lag
	var _ *uint64 = &v.Partition
	var _ *uint64 = &v.Index
}
func _(v actors.Reader) {
}
func _(v *actors.Receipt) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *string = &v.Method
	var _ *uint64 = &v.Partition
	var _ *uint64 = &v.Term
	var _ *uint64 = &v.Index
	var _ *uint64 = &v.Version
	var _ *bool = &v.Replayed
	var _ *[]byte = &v.Client
	var _ *uint64 = &v.Sequence
}

var _ func(call *messages.Call, reply *messages.Reply) actors.Receipt = actors.ReceiptOf
var _ func(code string, format string, args ...any) error = actors.Reject
var _ func(err error) *messages.Rejection = actors.RejectionOf

const _ = actors.ReplyBytesMax

func _[Rep google_golang_org_protobuf_proto.Message, Ack google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Rep, Ack]) actors.SendOption = actors.ReplyTo[Rep, Ack]
}

var _ func(ctx context.Context, msg google_golang_org_protobuf_proto.Message) error = actors.Report

const _ = actors.ReportBytesMax

func _(v *actors.Request) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *string = &v.Method
	var _ *[]byte = &v.Client
	var _ *uint64 = &v.Sequence
	var _ *uint64 = &v.LowWater
	var _ *[]byte = &v.KeyAlias
	var _ *time.Time = &v.Made
	var _ func() *messages.RequestID = v.Number
}

var _ func(kind string) bool = actors.ReservedKind
var _ func(ctx context.Context) actors.TaskInfo = actors.RunningTask

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], key string, msg Req, options ...actors.SendOption) actors.Option = actors.Schedule[Req, Rep]
}
func _(v actors.SendOption) {
}

const _ = actors.SendsMax

var _ func(file google_golang_org_protobuf_reflect_protoreflect.FileDescriptor, service string) actors.Option = actors.Serve

func _(v *actors.Service) {
	var _ *string = &v.Name
	var _ *string = &v.Kind
	var _ *string = &v.KeyHeader
	var _ *[]actors.ServiceMethod = &v.Methods
	var _ *[]actors.ServiceMethod = &v.Live
}
func _(v *actors.ServiceMethod) {
	var _ *string = &v.Name
	var _ *string = &v.Path
	var _ *bool = &v.Query
	var _ *bool = &v.Internal
	var _ *google_golang_org_protobuf_reflect_protoreflect.FieldDescriptor = &v.KeyField
}

var _ = &actors.Skip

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

var _ func(maxLag time.Duration, info *actors.ReadInfo) actors.QueryOption = actors.Stale
var _ func(tx actors.Reader, name string) *actors.Span = actors.StartSpan

const _ = actors.StateBytesMax
const _ = actors.StateBytesWarn

func _[S google_golang_org_protobuf_proto.Message](v *actors.StatePage[S]) {
	var _ *[]actors.Listed[S] = &v.Actors
	var _ *string = &v.Next
	var _ *time.Duration = &v.MaxAge
}
func _(v *actors.Stored) {
	var _ *[]byte = &v.State
	var _ *uint64 = &v.Version
	var _ *[]*messages.TimerChange = &v.Timers
	var _ *bool = &v.Withheld
}

const _ = actors.SubscriptionKind
const _ = actors.SystemKind

func _[M google_golang_org_protobuf_proto.Message](v actors.Taker[M]) {
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Task[Req, Rep]) {
	var _ func(tx actors.Turn, label string) = v.Cancel
	var _ func(tx actors.Turn, msg Req, done actors.Taker[Rep], options ...actors.TaskOption) = v.Go
	var _ func() string = v.Kind
	var _ func() string = v.Name
	var _ func() string = v.String
}
func _(v *actors.TaskInfo) {
	var _ *string = &v.ID
	var _ *actors.ActorID = &v.Actor
	var _ *string = &v.Name
	var _ *string = &v.Label
	var _ *int = &v.Attempt
	var _ *actors.Directory = &v.Client
}
func _(v actors.TaskOption) {
}
func _(v *actors.TaskPolicy) {
	var _ *int = &v.MaxAttempts
	var _ *time.Duration = &v.Backoff
	var _ *time.Duration = &v.MaxBackoff
	var _ *time.Duration = &v.Timeout
	var _ *int = &v.Concurrency
}

const _ = actors.TimerNameBytesMax
const _ = actors.TimersMax

var _ func(err error) *messages.Reply = actors.ToReply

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
func _(v actors.Turn) {
}

const _ = actors.TurnBytesMax

var _ func(d time.Duration) actors.Option = actors.TurnLimit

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
	var _ func() time.Time = v.Now
	var _ func() *math_rand_v2.Rand = v.Rand
	var _ func() actors.TaskInfo = v.Task
}

const _ = actors.UnlimitedAttempts

func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(version uint64, f func(state S) error) actors.Option = actors.Upgrade[S]
}

var _ func(key string) error = actors.ValidateKey
var _ func(kind string) error = actors.ValidateKind

const _ = actors.ValueBytesMax

var _ func(n uint64) actors.Option = actors.Version

func _[S google_golang_org_protobuf_proto.Message](v *actors.View[S]) {
	var _ *S = &v.State
	var _ func() actors.ActorID = v.Actor
	var _ func() actors.Caller = v.Caller
	var _ func() time.Time = v.Now
}

var _ func(ctx context.Context, d actors.Directory, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = actors.Watch
var _ func(filter string, values ...any) (string, error) = actors.Where
var _ func(info *actors.ReadInfo) actors.QueryOption = actors.WithReadInfo
var _ func(r *actors.Receipt) actors.CommandOption = actors.WithReceipt

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Work[Req, Rep]) {
	var _ func(tx actors.Turn, label string) = v.Cancel
	var _ func(tx actors.Turn, msg Req, done actors.Taker[Rep], options ...actors.TaskOption) = v.Go
	var _ func() string = v.Kind
	var _ func() string = v.Name
	var _ func() string = v.String
}
func _(v *actors.WorkMethod) {
	var _ *string = &v.Kind
	var _ *string = &v.Name
	var _ *google_golang_org_protobuf_reflect_protoreflect.MessageType = &v.Request
	var _ *google_golang_org_protobuf_reflect_protoreflect.MessageType = &v.Result
	var _ *actors.TaskPolicy = &v.Policy
	var _ func(do func(ctx context.Context, payload []byte) ([]byte, error)) = v.Replace
	var _ func(ctx context.Context, payload []byte) (reply []byte, err error) = v.Run
}
func _(v actors.WorkOption) {
}
