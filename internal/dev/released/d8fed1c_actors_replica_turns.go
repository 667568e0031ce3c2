// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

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
	var _ func(b *actors_replica_turns.Batch, tick uint64) uint64 = v.Ran
	var _ func() = v.Stop
}
func _(v *actors_replica_turns.Backoff) {
	var _ func(now uint64, tick time.Duration, free int) = v.Failed
	var _ func() int = v.Failures
	var _ func(now uint64) uint64 = v.Left
}
func _(v *actors_replica_turns.Batch) {
	var _ **actors_replica_turns.Start = &v.Start
	var _ *time.Time = &v.Now
	var _ *uint64 = &v.Seed
	var _ *[]actors_replica_turns.Turn = &v.Turns
	var _ *bool = &v.Detached
	var _ *bool = &v.NotActivated
	var _ *bool = &v.OnWorker
	var _ func() bool = v.Begun
	var _ func() int = v.Current
	var _ func(n int) = v.Make
}
func _(v *actors_replica_turns.Config) {
	var _ **github_com_asynkron_protoactor_go_actor.ActorSystem = &v.System
	var _ **actors_loop.Loop = &v.Loop
	var _ *map[string]*actors.Behavior = &v.Behaviors
	var _ *func(kind string) bool = &v.Elsewhere
	var _ *func() *actors.Error = &v.Replies
	var _ **actors_replica_turns.Costs = &v.Costs
	var _ *actors_replica_turns.Workers = &v.Workers
	var _ func(a *actors_replica_turns.Activation) = v.Passivate
	var _ func(a *actors_replica_turns.Activation, m actors_replica_turns.Message, replica *github_com_asynkron_protoactor_go_actor.PID) = v.Run
}
func _(v *actors_replica_turns.Cost) {
	var _ *string = &v.Kind
	var _ *string = &v.Method
	var _ func() (count int64, total time.Duration) = v.Times
}
func _(v *actors_replica_turns.Costs) {
	var _ func(visit func(*actors_replica_turns.Cost)) = v.Each
}

var _ = &actors_replica_turns.ErrActorChanged

func _(v *actors_replica_turns.Failures) {
	var _ *time.Duration = &v.Tick
	var _ *int = &v.QuarantineAfter
	var _ func(now uint64, id actors.ActorID, timeout bool, reason string) = v.Add
	var _ func(now uint64, id actors.ActorID, digest uint64) = v.AddRequest
	var _ func() bool = v.Any
	var _ func(now uint64, digest uint64) int = v.Quarantined
	var _ func(now uint64, pause func(actors.ActorID) uint64) []*messages.TroubledActor = v.Report
}

var _ func(b actors.Buckets) *actors_replica_turns.GuardedBuckets = actors_replica_turns.Guard

func _(v *actors_replica_turns.GuardedBuckets) {
	var _ func() = v.Close
	var _ func() bool = v.Closed
	var _ func(bucket string, key []byte) ([]byte, bool, error) = v.Get
	var _ func(bucket string, from []byte, to []byte, reverse bool, visit func(key []byte, value []byte) bool) error = v.Scan
	var _ func() bool = v.Stale
}
func _(v *actors_replica_turns.Job) {
	var _ *string = &v.Kind
	var _ *func() = &v.Run
	var _ *func() = &v.Done
}

var _ func(b *actors.Behavior, tick time.Duration, def uint64) uint64 = actors_replica_turns.LimitTicks

func _(v actors_replica_turns.Message) {
}

var _ func(behaviors map[string]*actors.Behavior, clock func() int64) *actors_replica_turns.Costs = actors_replica_turns.NewCosts

func _(v *actors_replica_turns.Panic) {
	var _ *any = &v.Value
	var _ *[]byte = &v.Stack
}
func _[A actors_replica_turns.Member](v *actors_replica_turns.Pool[A]) {
	var _ func(a A) = v.Add
	var _ func(a A) = v.End
	var _ func(now int64, idleAfter time.Duration, looks int) []A = v.Expired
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

const _ = actors_replica_turns.QuarantineTime
const _ = actors_replica_turns.ReasonBytes
const _ = actors_replica_turns.ReportedMax

func _(v *actors_replica_turns.Request) {
	var _ **actors.Method = &v.Method
	var _ *[]byte = &v.Payload
	var _ **messages.Fired = &v.Fired
	var _ **messages.Delivery = &v.Delivery
	var _ func() actors.ActorID = v.From
	var _ func() string = v.Name
	var _ func() bool = v.Query
}
func _(v *actors_replica_turns.Runner) {
	var _ **actors.Behavior = &v.Behavior
	var _ *actors.ActorID = &v.ID
	var _ *map[string]*actors.Behavior = &v.Behaviors
	var _ *func(kind string) bool = &v.Elsewhere
	var _ *func() *actors.Error = &v.Replies
	var _ **actors_replica_turns.Costs = &v.Costs
	var _ func() = v.Passivate
	var _ func(b *actors_replica_turns.Batch) = v.Run
}
func _(v *actors_replica_turns.Start) {
	var _ *actors.Stored = &v.Stored
	var _ *actors.Buckets = &v.Buckets
}
func _(v *actors_replica_turns.Tasks) {
	var _ func(spawn func(func()), method *actors.WorkMethod, payload []byte, span actors.TraceSpan, done func(reply []byte, err error)) = v.Run
	var _ func() = v.Stop
}

var _ func(after uint64) *messages.Reply = actors_replica_turns.TooEarly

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
	var _ func() bool = v.Query
}
func _(v actors_replica_turns.Workers) {
	var _ func() int = v.Backlog
	var _ func(j *actors_replica_turns.Job) bool = v.Start
	var _ func(slow bool) bool = v.Wants
	var _ actors_replica_turns.Workers = interface {
		Backlog() int
		Start(j *actors_replica_turns.Job) bool
		Wants(slow bool) bool
	}(nil)
}
