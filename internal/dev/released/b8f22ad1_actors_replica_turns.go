// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_asynkron_protoactor_go_actor "github.com/asynkron/protoactor-go/actor"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_loop "github.com/ringmaster/ringmaster/actors/loop"
	actors_replica_turns "github.com/ringmaster/ringmaster/actors/replica/turns"
	messages "github.com/ringmaster/ringmaster/messages"
	time "time"
)

func _(v *actors_replica_turns.Activation) {
	var _ *actors.ActorID = &v.ID
	var _ **actors.Behavior = &v.Behavior
	var _ *uint64 = &v.Started
	var _ func() int64 = v.IdleSince
	var _ func(b *actors_replica_turns.Batch, tick uint64) uint64 = v.Ran
	var _ func() = v.Stop
}
func _(v *actors_replica_turns.Batch) {
	var _ **actors_replica_turns.Start = &v.Start
	var _ *time.Time = &v.Now
	var _ *uint64 = &v.Seed
	var _ *[]actors_replica_turns.Turn = &v.Turns
	var _ *bool = &v.Detached
	var _ *bool = &v.NotActivated
	var _ *bool = &v.OnWorker
	var _ *int = &v.CacheBytes
	var _ func() bool = v.Begun
	var _ func() int = v.Current
	var _ func(n int) = v.Make
	var _ func() = v.Yield
}
func _(v *actors_replica_turns.Config) {
	var _ **github_com_asynkron_protoactor_go_actor.ActorSystem = &v.System
	var _ **actors_loop.Loop = &v.Loop
	var _ *map[string]*actors.Behavior = &v.Behaviors
	var _ *func(kind string) bool = &v.Elsewhere
	var _ *func() *actors.Error = &v.Replies
	var _ *func() *actors.Error = &v.TaskOptions
	var _ **actors_replica_turns.Costs = &v.Costs
	var _ *actors_replica_turns.Workers = &v.Workers
	var _ func(a *actors_replica_turns.Activation) = v.Passivate
	var _ func(a *actors_replica_turns.Activation, m actors_replica_turns.Message, replica *github_com_asynkron_protoactor_go_actor.PID) = v.Run
}
func _(v *actors_replica_turns.Failures) {
	var _ *time.Duration = &v.Tick
	var _ *int = &v.QuarantineAfter
	var _ func(now uint64, id actors.ActorID, timeout bool, reason string) = v.Add
	var _ func(now uint64, id actors.ActorID, digest uint64) = v.AddRequest
	var _ func() bool = v.Any
	var _ func(id actors.ActorID) = v.Erase
	var _ func(now uint64, digest uint64) int = v.Quarantined
	var _ func(now uint64, pause func(actors.ActorID) uint64) []*messages.TroubledActor = v.Report
}
func _[A actors_replica_turns.Member](v *actors_replica_turns.Pool[A]) {
	var _ func(a A) = v.Add
	var _ func(a A) = v.End
	var _ func(now int64, idleAfter time.Duration, limit int) []A = v.Expired
	var _ func(id actors.ActorID) A = v.Get
	var _ func(a A, now int64) bool = v.Idle
	var _ func() (a A, ok bool) = v.LeastRecent
	var _ func() int = v.Len
	var _ func(a A) = v.Remove
	var _ func() []A = v.Running
	var _ func() []A = v.Sorted
	var _ func(a A, tick uint64) = v.Start
	var _ func(a A) = v.Use
}
func _(v *actors_replica_turns.Request) {
	var _ **actors.Method = &v.Method
	var _ *[]byte = &v.Payload
	var _ *bool = &v.Erase
	var _ **messages.Fired = &v.Fired
	var _ **messages.Delivery = &v.Delivery
	var _ *string = &v.Caller
	var _ **messages.CallerClaims = &v.Claims
	var _ **actors.TaskInfo = &v.Task
	var _ **messages.Rejection = &v.Failure
	var _ func() actors.ActorID = v.From
	var _ func() string = v.Name
	var _ func() bool = v.NeedsState
	var _ func() bool = v.Query
}
func _(v *actors_replica_turns.Runner) {
	var _ **actors.Behavior = &v.Behavior
	var _ *actors.ActorID = &v.ID
	var _ *map[string]*actors.Behavior = &v.Behaviors
	var _ *func(kind string) bool = &v.Elsewhere
	var _ *func() *actors.Error = &v.Replies
	var _ *func() *actors.Error = &v.TaskOptions
	var _ **actors_replica_turns.Costs = &v.Costs
	var _ func() = v.Passivate
	var _ func(b *actors_replica_turns.Batch) = v.Run
}
func _(v *actors_replica_turns.Start) {
	var _ *actors.Stored = &v.Stored
	var _ *actors.Buckets = &v.Buckets
	var _ *bool = &v.Unreadable
}
func _(v *actors_replica_turns.Turn) {
	var _ *actors_replica_turns.Request = &v.Request
	var _ *actors.TraceSpan = &v.Span
	var _ *bool = &v.Ran
	var _ *actors.Effects = &v.Effects
	var _ *error = &v.Err
	var _ **actors_replica_turns.Panic = &v.Panic
	var _ *time.Duration = &v.Took
	var _ func() actors.ActorID = v.From
	var _ func() string = v.Name
	var _ func() bool = v.NeedsState
	var _ func() bool = v.Query
}
