// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_asynkron_protoactor_go_actor "github.com/asynkron/protoactor-go/actor"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_coordinator "github.com/ringmaster/ringmaster/actors/coordinator"
	actors_fault "github.com/ringmaster/ringmaster/actors/fault"
	messages "github.com/ringmaster/ringmaster/messages"
	time "time"
)

const _ = actors_coordinator.CallsName

func _(v *actors_coordinator.Config) {
	var _ *uint64 = &v.Partition
	var _ *string = &v.Self
	var _ *[16]byte = &v.ClientID
	var _ *actors_coordinator.Limits = &v.Limits
	var _ *func(node string) string = &v.Names
	var _ *func(partition uint64) []string = &v.Missing
	var _ *func(partition uint64) uint64 = &v.GroupOf
	var _ **bool = &v.Idle
	var _ = &v.Tick
	var _ *actors_fault.Points = &v.Faults
	var _ *func(actors_coordinator.Event) = &v.Observe
	var _ *actors.Tracer = &v.Tracer
}

const _ = actors_coordinator.Copied

func _(v *actors_coordinator.Event) {
	var _ *actors_coordinator.EventKind = &v.Kind
	var _ *uint64 = &v.Partition
	var _ *uint64 = &v.Request
	var _ *string = &v.Node
	var _ *uint64 = &v.Term
	var _ *int = &v.Attempt
	var _ *int = &v.Count
	var _ *messages.Code = &v.Code
}
func _(v *actors_coordinator.EventKind) {
	var _ func() string = v.String
}

const _ = actors_coordinator.GaveUp
const _ = actors_coordinator.Held

func _(v *actors_coordinator.Limits) {
	var _ *int = &v.MaxHeld
	var _ *int = &v.MaxHeldBytes
	var _ *time.Duration = &v.HoldFor
	var _ *time.Duration = &v.HoldBriefly
	var _ *int = &v.MaxInFlight
	var _ *int = &v.MaxNumbered
	var _ *time.Duration = &v.Timeout
	var _ *time.Duration = &v.TimeoutMax
}

const _ = actors_coordinator.MasterLearned
const _ = actors_coordinator.MasterLost

var _ func(partition uint64) string = actors_coordinator.Name

const _ = actors_coordinator.Probed

var _ func(cfg actors_coordinator.Config) github_com_asynkron_protoactor_go_actor.Producer = actors_coordinator.Producer
var _ func(cfg actors_coordinator.Config, opts ...github_com_asynkron_protoactor_go_actor.PropsOption) *github_com_asynkron_protoactor_go_actor.Props = actors_coordinator.Props

const _ = actors_coordinator.Refused

var _ func(group uint64) string = actors_coordinator.ReplicaName

const _ = actors_coordinator.Routed
const _ = actors_coordinator.TakenBack
