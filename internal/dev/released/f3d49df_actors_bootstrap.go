// Code generated from the exported API of f3d49df by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_asynkron_protoactor_go_actor "github.com/asynkron/protoactor-go/actor"
	actors_bootstrap "github.com/ringmaster/ringmaster/actors/bootstrap"
	actors_fault "github.com/ringmaster/ringmaster/actors/fault"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
	time "time"
)

const _ = actors_bootstrap.Accepted

func _(v *actors_bootstrap.Config) {
	var _ **messages.Member = &v.Self
	var _ *actors_bootstrap.Ports = &v.Ports
	var _ *uint32 = &v.Expect
	var _ *uint32 = &v.Partitions
	var _ *uint32 = &v.Replication
	var _ *time.Duration = &v.Settle
	var _ *time.Duration = &v.Retry
	var _ *actors_fault.Points = &v.Faults
	var _ *func(actors_bootstrap.Event) = &v.Observe
	var _ **log_slog.Logger = &v.Logger
}
func _(v *actors_bootstrap.Event) {
	var _ *actors_bootstrap.EventKind = &v.Kind
	var _ *string = &v.ClusterID
	var _ *string = &v.Node
	var _ *int = &v.Count
	var _ *string = &v.Detail
}
func _(v *actors_bootstrap.EventKind) {
}

const _ = actors_bootstrap.Formed
const _ = actors_bootstrap.Joined

func _(v *actors_bootstrap.MemberSeen) {
	var _ **messages.Member = &v.Member
	var _ *string = &v.ClusterID
	var _ *uint32 = &v.Expect
	var _ *bool = &v.Gone
}

const _ = actors_bootstrap.Name

func _(v actors_bootstrap.Ports) {
	var _ func(plan *messages.BootstrapPlan, done func(error)) = v.Accept
	var _ func(plan *messages.BootstrapPlan, done func(error)) = v.Form
	var _ func() *messages.Identity = v.Identity
	var _ func(clusterID string, done func(error)) = v.Join
	var _ func() string = v.NewClusterID
	var _ func(done func(error)) = v.Release
	var _ actors_bootstrap.Ports = interface {
		Accept(plan *messages.BootstrapPlan, done func(error))
		Form(plan *messages.BootstrapPlan, done func(error))
		Identity() *messages.Identity
		Join(clusterID string, done func(error))
		NewClusterID() string
		Release(done func(error))
	}(nil)
}

var _ func(cfg actors_bootstrap.Config) github_com_asynkron_protoactor_go_actor.Producer = actors_bootstrap.Producer

const _ = actors_bootstrap.Proposed
const _ = actors_bootstrap.Refused
const _ = actors_bootstrap.Released
const _ = actors_bootstrap.Waiting
