// Code generated from the exported API of f3d49df by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_asynkron_protoactor_go_actor "github.com/asynkron/protoactor-go/actor"
	actors_supervisor "github.com/ringmaster/ringmaster/actors/supervisor"
	time "time"
)

const _ = actors_supervisor.Abandoned
const _ = actors_supervisor.Allowed

func _(v *actors_supervisor.Budget) {
	var _ func() int = v.Attempt
	var _ func(now int64) actors_supervisor.Verdict = v.Record
	var _ func() = v.Reset
}

const _ = actors_supervisor.ChildFailed

func _(v *actors_supervisor.Children) {
	var _ func(ctx github_com_asynkron_protoactor_go_actor.Context) bool = v.Handle
	var _ func(system *github_com_asynkron_protoactor_go_actor.ActorSystem, parent github_com_asynkron_protoactor_go_actor.Supervisor, who *github_com_asynkron_protoactor_go_actor.PID, rs *github_com_asynkron_protoactor_go_actor.RestartStatistics, reason any, message any) = v.HandleFailure
	var _ func(name string) (*github_com_asynkron_protoactor_go_actor.PID, bool) = v.PID
	var _ func(ctx github_com_asynkron_protoactor_go_actor.Context, name string, reason string) error = v.Quarantine
	var _ func(name string) error = v.Release
	var _ func(ctx github_com_asynkron_protoactor_go_actor.Context, name string, props *github_com_asynkron_protoactor_go_actor.Props) (*github_com_asynkron_protoactor_go_actor.PID, error) = v.Spawn
	var _ func() []actors_supervisor.Status = v.Statuses
	var _ func(ctx github_com_asynkron_protoactor_go_actor.Context, name string) error = v.Stop
}
func _(v *actors_supervisor.Config) {
	var _ *actors_supervisor.Policy = &v.Policy
	var _ *actors_supervisor.Decider = &v.Decide
	var _ *func() float64 = &v.Draw
	var _ **github_com_asynkron_protoactor_go_actor.PID = &v.ReportTo
	var _ *func(actors_supervisor.Event) = &v.Observe
}

var _ func(count func(who *github_com_asynkron_protoactor_go_actor.PID, message any)) github_com_asynkron_protoactor_go_actor.ReceiverMiddleware = actors_supervisor.CountMiddleware

func _(v *actors_supervisor.Decider) {
}
func _(v *actors_supervisor.Directive) {
}

var _ = &actors_supervisor.ErrName

func _(v *actors_supervisor.Event) {
	var _ *actors_supervisor.EventKind = &v.Kind
	var _ *string = &v.Who
	var _ *string = &v.Why
	var _ *int64 = &v.When
	var _ *int = &v.Attempt
	var _ *int64 = &v.RestartAt
}
func _(v *actors_supervisor.EventKind) {
	var _ func() string = v.String
}

const _ = actors_supervisor.Exhausted

func _(v *actors_supervisor.Failed) {
	var _ **github_com_asynkron_protoactor_go_actor.PID = &v.PID
	var _ *any = &v.Reason
	var _ *int = &v.Attempt
	var _ *int64 = &v.RestartAtNanos
	var _ *bool = &v.GiveUp
}

const _ = actors_supervisor.GaveUp

var _ func(produce github_com_asynkron_protoactor_go_actor.Producer, report func(who *github_com_asynkron_protoactor_go_actor.PID, reason any)) github_com_asynkron_protoactor_go_actor.Producer = actors_supervisor.Guard
var _ func(report func(who *github_com_asynkron_protoactor_go_actor.PID, reason any)) github_com_asynkron_protoactor_go_actor.ReceiverMiddleware = actors_supervisor.GuardMiddleware

const _ = actors_supervisor.InQuarantine
const _ = actors_supervisor.Leaving

var _ func(cfg actors_supervisor.Config) actors_supervisor.Children = actors_supervisor.NewChildren
var _ func(p actors_supervisor.Policy, decide actors_supervisor.Decider, draw func() float64) *actors_supervisor.Strategy = actors_supervisor.NewStrategy

func _(v *actors_supervisor.Policy) {
	var _ *int = &v.Intensity
	var _ *time.Duration = &v.Period
	var _ *time.Duration = &v.BackoffMin
	var _ *time.Duration = &v.BackoffMax
	var _ *float64 = &v.Jitter
	var _ *time.Duration = &v.StopWithin
	var _ func(attempt int, draw func() float64) time.Duration = v.Backoff
	var _ func() *actors_supervisor.Budget = v.NewBudget
	var _ func() actors_supervisor.Policy = v.WithDefaults
}

const _ = actors_supervisor.Quarantined

func _(v *actors_supervisor.Report) {
	var _ *string = &v.Name
	var _ **github_com_asynkron_protoactor_go_actor.PID = &v.PID
	var _ *any = &v.Reason
	var _ *int = &v.Failures
	var _ *int64 = &v.When
}

const _ = actors_supervisor.RestartHere
const _ = actors_supervisor.Restarted
const _ = actors_supervisor.Running

func _(v *actors_supervisor.State) {
	var _ func() string = v.String
}
func _(v *actors_supervisor.Status) {
	var _ *string = &v.Name
	var _ *actors_supervisor.State = &v.State
	var _ *int = &v.Restarts
	var _ *string = &v.Why
}

const _ = actors_supervisor.StopAndReport

func _(v *actors_supervisor.Strategy) {
	var _ func(now int64) = v.Advance
	var _ func(pid *github_com_asynkron_protoactor_go_actor.PID) = v.Forget
	var _ func(system *github_com_asynkron_protoactor_go_actor.ActorSystem, parent github_com_asynkron_protoactor_go_actor.Supervisor, child *github_com_asynkron_protoactor_go_actor.PID, _ *github_com_asynkron_protoactor_go_actor.RestartStatistics, reason any, _ any) = v.HandleFailure
}
func _(v *actors_supervisor.Verdict) {
}

const _ = actors_supervisor.Waiting
