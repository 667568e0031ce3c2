// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_asynkron_protoactor_go_actor "github.com/asynkron/protoactor-go/actor"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_loop "github.com/ringmaster/ringmaster/actors/loop"
	actors_replica_turns "github.com/ringmaster/ringmaster/actors/replica/turns"
	messages "github.com/ringmaster/ringmaster/messages"
	time "time"
)

func _(v *actors_replica_turns.Config) {
	var _ **github_com_asynkron_protoactor_go_actor.ActorSystem = &v.System
	var _ **actors_loop.Loop = &v.Loop
	var _ *map[string]*actors.Behavior = &v.Behaviors
	var _ *func(kind string) bool = &v.Elsewhere
	var _ *func() *actors.Error = &v.Replies
	var _ *func() *actors.Error = &v.TaskOptions
	var _ **actors_replica_turns.Costs = &v.Costs
	var _ = &v.Watch
	var _ *actors_replica_turns.Workers = &v.Workers
	var _ = &v.Crashes
	var _ = &v.Host
	var _ func(b *actors_replica_turns.Batch, limit time.Duration) = v.CountTimeout
	var _ func(a *actors_replica_turns.Activation) = v.Passivate
	var _ func(a *actors_replica_turns.Activation, m actors_replica_turns.Message, replica *github_com_asynkron_protoactor_go_actor.PID) = v.Run
}
func _(v *actors_replica_turns.Request) {
	var _ **actors.Method = &v.Method
	var _ *[]byte = &v.Payload
	var _ *bool = &v.Erase
	var _ *bool = &v.DespiteDamage
	var _ **messages.Fired = &v.Fired
	var _ **messages.Delivery = &v.Delivery
	var _ **messages.AtomicSend = &v.Atomic
	var _ *string = &v.Caller
	var _ **messages.CallerClaims = &v.Claims
	var _ **actors.TaskInfo = &v.Task
	var _ **messages.Rejection = &v.Failure
	var _ = &v.Earlier
	var _ func() actors.ActorID = v.From
	var _ func() string = v.Name
	var _ func() bool = v.NeedsState
	var _ func() bool = v.Query
}
