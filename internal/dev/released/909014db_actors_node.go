// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	actors_bootstrap "github.com/ringmaster/ringmaster/actors/bootstrap"
	actors_coordinator "github.com/ringmaster/ringmaster/actors/coordinator"
	actors_node "github.com/ringmaster/ringmaster/actors/node"
	actors_replica "github.com/ringmaster/ringmaster/actors/replica"
	actors_ringowner "github.com/ringmaster/ringmaster/actors/ringowner"
	actors_supervisor "github.com/ringmaster/ringmaster/actors/supervisor"
	messages "github.com/ringmaster/ringmaster/messages"
	time "time"
)

func _(v *actors_node.Observer) {
	var _ *func(actors_replica.Event) = &v.Replica
	var _ *func(partition uint64, index uint64, term uint64, data []byte) = &v.Applied
	var _ *func(key string) = &v.Subscription
	var _ *func(kind string, name string, outcome string, took time.Duration) = &v.TaskAttempt
	var _ *func(*messages.Broadcast) = &v.Broadcast
	var _ = &v.Turns
	var _ *func(id actors.ActorID, stack []byte) = &v.Panicked
	var _ *func(actors_coordinator.Event) = &v.Coordinator
	var _ *func(actors_ringowner.Event) = &v.RingOwner
	var _ *func(actors_bootstrap.Event) = &v.Bootstrap
	var _ *func(actors_supervisor.Event) = &v.Supervisor
}
