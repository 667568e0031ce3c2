// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	actors_scenario "github.com/ringmaster/ringmaster/actors/scenario"
	cluster_chaos "github.com/ringmaster/ringmaster/cluster/chaos"
	cluster_coverage "github.com/ringmaster/ringmaster/cluster/coverage"
	io "io"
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
}
func _(v *cluster_chaos.Failure) {
	var _ *string = &v.Scenario
	var _ *string = &v.Rule
	var _ *string = &v.Error
	var _ *[]string = &v.Actors
}
func _(v *cluster_chaos.ProcessConfig) {
	var _ *string = &v.Program
	var _ *[]string = &v.Prefix
	var _ *string = &v.Dir
	var _ *int = &v.Nodes
	var _ *int = &v.Partitions
	var _ *int = &v.Replicas
	var _ *[]string = &v.Flags
	var _ *bool = &v.Record
	var _ *bool = &v.ForwardTasks
	var _ **cluster_chaos.Namespaces = &v.Namespaces
}
func _(v *cluster_chaos.Result) {
	var _ *uint64 = &v.Seed
	var _ *time.Duration = &v.Duration
	var _ *int = &v.Nodes
	var _ *[]string = &v.Workloads
	var _ *int = &v.Clients
	var _ *[]string = &v.Scenarios
	var _ *[]string = &v.Invariants
	var _ *[]string = &v.Skipped
	var _ *bool = &v.Sound
	var _ *string = &v.NoVerdict
	var _ *[]string = &v.Violations
	var _ *[]string = &v.Undecided
	var _ *[]cluster_chaos.Failure = &v.Failures
	var _ **cluster_coverage.Report = &v.Coverage
	var _ *[]string = &v.Missing
	var _ *int = &v.Acked
	var _ *int = &v.Refused
	var _ *int = &v.Unknown
	var _ *int = &v.Judged
	var _ *int = &v.JudgedOps
	var _ *int = &v.Replayed
	var _ *int = &v.LiveUpdates
	var _ *int = &v.StoredStates
	var _ *float64 = &v.P50Ms
	var _ *float64 = &v.P99Ms
	var _ *float64 = &v.MaxMs
	var _ *map[string]int = &v.Faults
	var _ *[]cluster_chaos.Event = &v.Events
	var _ *[]cluster_chaos.Second = &v.Seconds
	var _ *[]cluster_chaos.Outage = &v.Outages
	var _ *map[string]string = &v.Samples
	var _ *[]cluster_chaos.Excerpt = &v.Excerpts
	var _ func(dir string) ([]string, error) = v.Draw
	var _ func() string = v.Verdict
	var _ func(w io.Writer, command string, pictures []string) error = v.WriteReport
}
