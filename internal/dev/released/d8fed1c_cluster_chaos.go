// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster "github.com/ringmaster/ringmaster/cluster"
	cluster_chaos "github.com/ringmaster/ringmaster/cluster/chaos"
	cluster_coverage "github.com/ringmaster/ringmaster/cluster/coverage"
	io "io"
	time "time"
)

func _(v *cluster_chaos.Processes) {
	var _ func() []string = v.Addresses
	var _ func() error = v.Close
	var _ func() cluster_chaos.Control = v.Control
	var _ func(ctx context.Context, node string, u cluster.InjectedFaults) error = v.Disturb
	var _ func(ctx context.Context) (string, error) = v.Grow
	var _ func(node string) error = v.Kill
	var _ func() float64 = v.Largest
	var _ func() []string = v.Nodes
	var _ func(node string) int = v.PID
	var _ func(node string) error = v.Pause
	var _ func(ctx context.Context, node string) bool = v.Ready
	var _ func(node string) error = v.Resume
	var _ func(node string) error = v.Save
	var _ func(node string) error = v.SetBack
	var _ func(ctx context.Context, node string) error = v.Shrink
	var _ func(_ context.Context, node string) error = v.Start
	var _ func(ctx context.Context, node string) error = v.Stop
	var _ func(ctx context.Context) bool = v.Whole
	var _ func(node string) error = v.Wipe
}
func _(v *cluster_chaos.Remote) {
	var _ func() []string = v.Addresses
	var _ func() cluster_chaos.Control = v.Control
	var _ func(ctx context.Context, node string, u cluster.InjectedFaults) error = v.Disturb
	var _ func() []string = v.Nodes
	var _ func(ctx context.Context, node string) bool = v.Ready
	var _ func(ctx context.Context) bool = v.Whole
}
func _(v *cluster_chaos.Result) {
	var _ *uint64 = &v.Seed
	var _ *time.Duration = &v.Duration
	var _ *int = &v.Nodes
	var _ *[]string = &v.Workloads
	var _ *int = &v.Clients
	var _ *bool = &v.Sound
	var _ *string = &v.NoVerdict
	var _ *[]string = &v.Violations
	var _ *[]string = &v.Undecided
	var _ **cluster_coverage.Report = &v.Coverage
	var _ *[]string = &v.Missing
	var _ *int = &v.Acked
	var _ *int = &v.Refused
	var _ *int = &v.Unknown
	var _ *int = &v.Judged
	var _ *int = &v.JudgedOps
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
func _(v cluster_chaos.Target) {
	var _ func() []string = v.Addresses
	var _ func() cluster_chaos.Control = v.Control
	var _ func(ctx context.Context, node string, u cluster.InjectedFaults) error = v.Disturb
	var _ func() []string = v.Nodes
	var _ func(ctx context.Context, node string) bool = v.Ready
	var _ func(ctx context.Context) bool = v.Whole
	var _ cluster_chaos.Target = interface {
		Addresses() []string
		Control() cluster_chaos.Control
		Disturb(ctx context.Context, node string, u cluster.InjectedFaults) error
		Nodes() []string
		Ready(ctx context.Context, node string) bool
		Whole(ctx context.Context) bool
	}(nil)
}
