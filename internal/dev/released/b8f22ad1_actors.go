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

var _ func(ctx context.Context, d actors.Directory, kind string, filter string, values ...any) (uint64, error) = actors.CountWhere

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
	var _ *[]*messages.TimerChange = &v.Timers
	var _ *[]*messages.Emitted = &v.Events
	var _ *[]*messages.Work = &v.Works
	var _ *bool = &v.DependsOnCaller
	var _ *bool = &v.DependsOnTime
	var _ *[]actors.CanceledTask = &v.Canceled
	var _ = &v.Spans
}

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

var _ func(d time.Duration) actors.Option = actors.ExpireAfter

const _ = actors.FailureError
const _ = actors.FailurePanic
const _ = actors.FailureTimeout

var _ = actors.ForLibrary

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

const _ = actors.LabelBytesMax

var _ func(label string) actors.TaskOption = actors.Labeled
var _ func(ctx context.Context, msg google_golang_org_protobuf_proto.Message) (found bool, err error) = actors.LastReport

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
func _[S google_golang_org_protobuf_proto.Message]() {
	var _ func(f func(v actors.View[S])) actors.Option = actors.OnPassivate[S]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep]) actors.TaskOption = actors.OnProgress[Req, Rep]
}

const _ = actors.PageBytesMax

var _ func(err error) error = actors.Permanent

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Query[Req, Rep]) {
	var _ func(ctx context.Context, client actors.Client, key string, msg Req, options ...actors.QueryOption) (Rep, error) = v.Call
	var _ func() string = v.Kind
	var _ func(ctx context.Context, client actors.Client, key string, msg Req) iter.Seq2[Rep, error] = v.Live
	var _ func() string = v.Name
	var _ func(tx actors.Turn, key string, msg Req, options ...actors.SendOption) = v.Send
	var _ func() string = v.String
	var _ func(ctx context.Context, client actors.Client, key string, msg Req, done func(Rep) bool) (last Rep, err error) = v.WaitUntil
}
func _[S google_golang_org_protobuf_proto.Message, Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(q actors.Query[Req, Rep], handle func(v actors.View[S], msg Req) (Rep, error)) actors.Option = actors.Read[S, Req, Rep]
}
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

var _ func(ctx context.Context) actors.TaskInfo = actors.RunningTask

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], key string, msg Req, options ...actors.SendOption) actors.Option = actors.Schedule[Req, Rep]
}
func _(v *actors.Service) {
	var _ *string = &v.Name
	var _ *string = &v.Kind
	var _ *string = &v.KeyHeader
	var _ *[]actors.ServiceMethod = &v.Methods
	var _ *[]actors.ServiceMethod = &v.Live
}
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
func _(v *actors.TaskPolicy) {
	var _ *int = &v.MaxAttempts
	var _ *time.Duration = &v.Backoff
	var _ *time.Duration = &v.MaxBackoff
	var _ *time.Duration = &v.Timeout
	var _ *int = &v.Concurrency
}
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
func _[S google_golang_org_protobuf_proto.Message](v *actors.View[S]) {
	var _ *S = &v.State
	var _ func() actors.ActorID = v.Actor
	var _ func() actors.Caller = v.Caller
	var _ func() time.Time = v.Now
}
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
