// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	actors_coordinator "github.com/ringmaster/ringmaster/actors/coordinator"
	actors_replica "github.com/ringmaster/ringmaster/actors/replica"
	actors_ringowner "github.com/ringmaster/ringmaster/actors/ringowner"
	actors_scenario "github.com/ringmaster/ringmaster/actors/scenario"
	cluster_sim "github.com/ringmaster/ringmaster/cluster/sim"
	log_slog "log/slog"
	time "time"
)

func _(v *cluster_sim.Config) {
	var _ *uint64 = &v.Seed
	var _ *uint64 = &v.Shuffle
	var _ *int = &v.Nodes
	var _ *int = &v.Expect
	var _ *int = &v.Partitions
	var _ *bool = &v.SeparateLogs
	var _ *bool = &v.SharedLogs
	var _ *int = &v.Replicas
	var _ *time.Duration = &v.Duration
	var _ *int = &v.Clients
	var _ *int = &v.Actors
	var _ *[]*actors.Behavior = &v.Behaviors
	var _ *[]*actors.Behavior = &v.Previous
	var _ *[]cluster_sim.Plan = &v.Plans
	var _ *[]string = &v.Unjudged
	var _ *func(c *cluster_sim.Client) = &v.Workload
	var _ **actors_scenario.Scenario = &v.Scenario
	var _ *bool = &v.PretendTasks
	var _ *[]string = &v.Hints
	var _ *bool = &v.SimpleRequests
	var _ *bool = &v.AllowOverflow
	var _ *bool = &v.Strict
	var _ *string = &v.Requests
	var _ *cluster_sim.Faults = &v.Faults
	var _ *bool = &v.Moves
	var _ *[]string = &v.Plant
	var _ *actors_replica.Limits = &v.Limits
	var _ *actors_coordinator.Limits = &v.CoordinatorLimits
	var _ *actors_ringowner.Limits = &v.OwnerLimits
	var _ *cluster_sim.Backup = &v.Backup
	var _ *bool = &v.Manual
	var _ *func(node int) (cluster_sim.Engine, error) = &v.Engine
	var _ *time.Duration = &v.Tick
	var _ *int = &v.OpsMax
	var _ *time.Duration = &v.Deadline
	var _ *string = &v.Dir
	var _ **log_slog.Logger = &v.Logger
	var _ *func(line string) = &v.Trace
	var _ *func(virtual time.Duration, ended bool) = &v.Progress
	var _ func() error = v.Validate
}
