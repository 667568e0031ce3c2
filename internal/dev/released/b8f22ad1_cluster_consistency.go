// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_consistency "github.com/ringmaster/ringmaster/cluster/consistency"
	messages "github.com/ringmaster/ringmaster/messages"
)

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
