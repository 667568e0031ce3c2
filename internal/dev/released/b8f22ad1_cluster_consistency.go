// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_anishathalye_porcupine "github.com/anishathalye/porcupine"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_consistency "github.com/ringmaster/ringmaster/cluster/consistency"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
	math_rand_v2 "math/rand/v2"
	time "time"
)

const _ = cluster_consistency.Acked

func _(v *cluster_consistency.ActorState) {
	var _ *[]byte = &v.State
	var _ *uint64 = &v.Version
	var _ *[]*messages.TimerChange = &v.Timers
	var _ func(t *messages.Turn) bool = v.Apply
	var _ func(visit func(bucket string, key []byte, value []byte)) = v.Buckets
	var _ func() *cluster_consistency.ActorState = v.Clone
	var _ func(bucket string, key []byte) ([]byte, bool, error) = v.Get
	var _ func(b *actors.Behavior, actor actors.ActorID, op *cluster_consistency.Op) (result cluster_consistency.Step) = v.Run
	var _ func(bucket string, from []byte, to []byte, reverse bool, visit func(key []byte, value []byte) bool) error = v.Scan
	var _ func(b *actors.Behavior) actors.Stored = v.Stored
}

var _ func(cause *messages.Cause) string = cluster_consistency.CauseText

func _(v *cluster_consistency.Checker) {
	var _ *time.Duration = &v.Timeout
	var _ func(ops []*cluster_consistency.Op) (cluster_consistency.Verdict, error) = v.Check
	var _ func(ops []*cluster_consistency.Op, timeout time.Duration) (cluster_consistency.Verdict, error) = v.CheckWithin
	var _ func(actor actors.ActorID, state *cluster_consistency.ActorState) = v.SetInitial
	var _ func() time.Duration = v.Spent
}
func _(v *cluster_consistency.History) {
	var _ func(op *cluster_consistency.Op) = v.AddInternal
	var _ func() [][]*cluster_consistency.Op = v.AllByActor
	var _ func(client int, actor actors.ActorID, m *actors.Method, payload []byte, now int64) *cluster_consistency.Op = v.Begin
	var _ func() [][]*cluster_consistency.Op = v.ByActor
	var _ func(op *cluster_consistency.Op, outcome cluster_consistency.Outcome, now int64) = v.End
	var _ func() []*cluster_consistency.Op = v.Internal
	var _ func() []*cluster_consistency.Op = v.Ops
	var _ func(kind string, method string, amount func(op *cluster_consistency.Op) int64) map[actors.ActorID]cluster_consistency.Range = v.Sum
	var _ func() int64 = v.Tick
}

var _ func(t google_golang_org_protobuf_reflect_protoreflect.MessageType, encoded []byte) string = cluster_consistency.MessageText
var _ func(behaviors ...*actors.Behavior) *cluster_consistency.Checker = cluster_consistency.NewChecker
var _ func(b *actors.Behavior, seed uint64) (reason string) = cluster_consistency.NotCheckable

func _(v *cluster_consistency.Op) {
	var _ *int = &v.Client
	var _ *actors.ActorID = &v.Actor
	var _ **actors.Method = &v.Method
	var _ *[]byte = &v.Payload
	var _ *int64 = &v.Call
	var _ *int64 = &v.Return
	var _ *int64 = &v.CallTime
	var _ *int64 = &v.ReturnTime
	var _ *cluster_consistency.Outcome = &v.Outcome
	var _ *[]byte = &v.Reply
	var _ **messages.Rejection = &v.Rejection
	var _ *bool = &v.Failed
	var _ *int = &v.Attempts
	var _ *uint64 = &v.Partition
	var _ *uint64 = &v.Term
	var _ *uint64 = &v.Index
	var _ **messages.Cause = &v.Cause
	var _ *[]*messages.RequestID = &v.Requests
	var _ *bool = &v.Deletes
	var _ *string = &v.Caller
	var _ **messages.CallerClaims = &v.Claims
	var _ func() string = v.Answer
	var _ func() uint64 = v.Digest
	var _ func() actors.Input = v.Input
	var _ func(s cluster_consistency.Step) bool = v.Matches
	var _ func() string = v.MethodName
	var _ func() string = v.String
}
func _(v *cluster_consistency.Outcome) {
	var _ func() string = v.String
}

var _ func(r *math_rand_v2.Rand, t google_golang_org_protobuf_reflect_protoreflect.MessageType) ([]byte, error) = cluster_consistency.RandomMessage

func _(v *cluster_consistency.Range) {
	var _ *int64 = &v.Least
	var _ *int64 = &v.Most
}

const _ = cluster_consistency.Refused

func _(v *cluster_consistency.Step) {
	var _ *[]byte = &v.Reply
	var _ *string = &v.Rejected
	var _ *bool = &v.Failed
}

const _ = cluster_consistency.Unknown

func _(v *cluster_consistency.Verdict) {
	var _ *actors.ActorID = &v.Actor
	var _ *bool = &v.OK
	var _ *bool = &v.Undecided
	var _ *int = &v.Ops
	var _ *github_com_anishathalye_porcupine.LinearizationInfo = &v.Info
	var _ func(path string) error = v.Draw
	var _ func(ops []*cluster_consistency.Op) (last *cluster_consistency.Op, unexplained []*cluster_consistency.Op) = v.Stuck
}
