// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	actors_scenario "github.com/ringmaster/ringmaster/actors/scenario"
	cluster_chaos "github.com/ringmaster/ringmaster/cluster/chaos"
	time "time"
)

func _(v *cluster_chaos.Config) {
	var _ *cluster_chaos.Target = &v.Target
	var _ *[]*actors.Behavior = &v.Behaviors
	var _ *time.Duration = &v.Duration
	var _ *uint64 = &v.Seed
	var _ *[]string = &v.Workloads
	var _ *[]string = &v.Hints
	var _ *[]actors_scenario.Scenario = &v.Scenarios
	var _ *bool = &v.OnlyScenarios
	var _ *bool = &v.Tasks
	var _ *[]string = &v.Faults
	var _ *int = &v.Clients
	var _ *time.Duration = &v.Thinking
	var _ *int = &v.Actors
	var _ *int = &v.OpsPerActor
	var _ *time.Duration = &v.CallTimeout
	var _ *time.Duration = &v.Patience
	var _ *func(actors.Receipt) = &v.Receipt
	var _ *func(cluster_chaos.Event) = &v.Report
	var _ *bool = &v.Wide
}
