// Code generated from the exported API of f3d49df by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
	iter "iter"
	math_rand_v2 "math/rand/v2"
	time "time"
)

func _(v *actors.Activation) {
	var _ func(in actors.Input) (actors.Effects, error) = v.Command
	var _ func() actors.Effects = v.Delete
	var _ func() actors.ActorID = v.ID
	var _ func() = v.Passivate
	var _ func(in actors.Input) (actors.Effects, error) = v.Query
	var _ func() = v.Taken
}
func _(v *actors.ActorID) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ func() string = v.String
}

var _ = &actors.All
var _ func(t time.Time) actors.SendOption = actors.At

func _(v *actors.Behavior) {
	var _ func(id actors.ActorID, stored actors.Stored, buckets actors.Buckets) (*actors.Activation, error) = v.Activate
	var _ func() time.Duration = v.IdleAfter
	var _ func() string = v.Kind
	var _ func(name string) (*actors.Method, bool) = v.Method
	var _ func() []*actors.Method = v.Methods
	var _ func() google_golang_org_protobuf_reflect_protoreflect.MessageType = v.State
	var _ func() time.Duration = v.TurnLimit
	var _ func() uint64 = v.Version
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
func _(v actors.Client) {
	var _ func(ctx context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ actors.Client = interface {
		Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error)
	}(nil)
}

var _ func(code messages.Code) string = actors.CodeName
var _ func(err error) messages.Code = actors.CodeOf

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Command[Req, Rep]) {
	var _ func(ctx context.Context, client actors.Client, key string, msg Req, options ...actors.CommandOption) (Rep, error) = v.Call
	var _ func() string = v.Kind
	var _ func() string = v.Name
	var _ func(ctx context.Context, d actors.Directory, r *actors.Request) (Rep, error) = v.Outcome
	var _ func(tx actors.Turn, key string, msg Req, options ...actors.SendOption) = v.Send
	var _ func() string = v.String
}
func _(v *actors.CommandOption) {
}

var _ func(ctx context.Context, d actors.Directory, kind string, prefix string) (uint64, error) = actors.Count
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
	var _ func(w actors.Work[Req, Rep], do func(ctx context.Context, msg Req) (Rep, error)) actors.Option = actors.Do[Req, Rep]
}
func _(v *actors.DowntimePolicy) {
}
func _(v *actors.Effects) {
	var _ *[]byte = &v.Reply
	var _ **messages.Rejection = &v.Rejection
	var _ *bool = &v.Changed
	var _ *[]byte = &v.State
	var _ *bool = &v.Deleted
	var _ *[]*messages.BucketWrite = &v.Buckets
	var _ *[]*messages.Send = &v.Sends
	var _ *[]*messages.TimerChange = &v.Timers
	var _ *[]*messages.Emitted = &v.Events
	var _ *[]*messages.Work = &v.Works
	var _ *bool = &v.Stale
}

const _ = actors.EffectsBytesMax

func _(v *actors.Error) {
	var _ *messages.Code = &v.Code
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
var _ = &actors.FireOnce

const _ = actors.FromNow

var _ func(r *messages.Reply) error = actors.FromReply

const _ = actors.FromStart

var _ func(key string) actors.CommandOption = actors.IdempotencyKey
var _ func(d time.Duration) actors.Option = actors.IdleAfter

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], msg Req) actors.WorkOption = actors.IfFailed[Req, Rep]
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(c actors.Command[Req, Rep], msg Req) actors.SendOption = actors.IfRejected[Req, Rep]
}

var _ func(d time.Duration) actors.SendOption = actors.In

func _(v *actors.Input) {
	var _ **actors.Method = &v.Method
	var _ *[]byte = &v.Payload
	var _ *time.Time = &v.Now
	var _ *uint64 = &v.Seed
	var _ *actors.ActorID = &v.From
	var _ **messages.Fired = &v.Fired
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
}

const _ = actors.KeyBytesMax

var _ func(key string) uint64 = actors.KeyNumber

const _ = actors.KindBytesMax

var _ func(ctx context.Context, d actors.Directory, kind string, prefix string) iter.Seq2[*messages.ListedActor, error] = actors.List

func _(v *actors.ListPage) {
	var _ *[]*messages.ListedActor = &v.Actors
	var _ *string = &v.Next
}
func _(v *actors.ListQuery) {
	var _ *string = &v.Kind
	var _ *string = &v.Prefix
	var _ *string = &v.After
	var _ *int = &v.Limit
}

var _ func(bytes int) actors.Option = actors.MaxEffects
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
	var _ func(data []byte) ([]byte, error) = v.DecodeJSON
	var _ func(reply []byte) ([]byte, error) = v.EncodeJSON
	var _ func() string = v.String
}

var _ func(name string) actors.SendOption = actors.Named
var _ func(name string, among []string) string = actors.Nearest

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
	var _ func(kind string, name string) actors.Work[Req, Rep] = actors.NewWork[Req, Rep]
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
func _(v actors.Option) {
}

var _ func(n uint64) string = actors.OrderedKey
var _ func(o *messages.OutcomeOf) error = actors.OutcomeError

func _(v *actors.Position) {
}
func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Query[Req, Rep]) {
	var _ func(ctx context.Context, client actors.Client, key string, msg Req, options ...actors.QueryOption) (Rep, error) = v.Call
	var _ func() string = v.Kind
	var _ func() string = v.Name
	var _ func() string = v.String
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

func _(v *actors.Request) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *string = &v.Method
	var _ *[]byte = &v.Client
	var _ *uint64 = &v.Sequence
	var _ *uint64 = &v.LowWater
	var _ *time.Time = &v.Made
	var _ func() *messages.RequestID = v.Number
}
func _(v actors.SendOption) {
}

const _ = actors.SendsMax

var _ = &actors.Skip
var _ func(maxLag time.Duration, info *actors.ReadInfo) actors.QueryOption = actors.Stale

const _ = actors.StateBytesMax
const _ = actors.StateBytesWarn

func _(v *actors.Stored) {
	var _ *[]byte = &v.State
	var _ *uint64 = &v.Version
	var _ *[]*messages.TimerChange = &v.Timers
}

const _ = actors.SystemKind

func _[M google_golang_org_protobuf_proto.Message](v actors.Taker[M]) {
}

const _ = actors.TimerNameBytesMax
const _ = actors.TimersMax

var _ func(err error) *messages.Reply = actors.ToReply

func _(v actors.Turn) {
}

var _ func(d time.Duration) actors.Option = actors.TurnLimit

func _[S google_golang_org_protobuf_proto.Message](v *actors.Tx[S]) {
	var _ *S = &v.State
	var _ func() actors.ActorID = v.Actor
	var _ func(name string) bool = v.Cancel
	var _ func() = v.Delete
	var _ func(event google_golang_org_protobuf_proto.Message) = v.Emit
	var _ func() actors.ActorID = v.From
	var _ func() time.Time = v.Now
	var _ func() *math_rand_v2.Rand = v.Rand
}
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
	var _ func() time.Time = v.Now
}

var _ func(ctx context.Context, d actors.Directory, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = actors.Watch
var _ func(r *actors.Receipt) actors.CommandOption = actors.WithReceipt

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message](v *actors.Work[Req, Rep]) {
	var _ func(tx actors.Turn, msg Req, done actors.Taker[Rep], options ...actors.WorkOption) = v.Go
	var _ func() string = v.String
}
func _(v *actors.WorkMethod) {
	var _ *string = &v.Kind
	var _ *string = &v.Name
	var _ *google_golang_org_protobuf_reflect_protoreflect.MessageType = &v.Result
	var _ func(do func(ctx context.Context, payload []byte) ([]byte, error)) = v.Replace
	var _ func(ctx context.Context, payload []byte) (reply []byte, err error) = v.Run
}
func _(v actors.WorkOption) {
}
