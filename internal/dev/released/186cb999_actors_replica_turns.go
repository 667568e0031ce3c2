// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	actors_replica_turns "github.com/ringmaster/ringmaster/actors/replica/turns"
	messages "github.com/ringmaster/ringmaster/messages"
)

func _(v *actors_replica_turns.Request) {
	var _ **actors.Method = &v.Method
	var _ *[]byte = &v.Payload
	var _ *bool = &v.Erase
	var _ *bool = &v.DespiteDamage
	var _ *bool = &v.HasTasks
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
