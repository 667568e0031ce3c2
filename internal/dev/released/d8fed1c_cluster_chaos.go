// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster "github.com/ringmaster/ringmaster/cluster"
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
func _(v cluster_chaos.Control) {
	var _ func(ctx context.Context) (string, error) = v.Grow
	var _ func(node string) error = v.Kill
	var _ func(node string) error = v.Pause
	var _ func(node string) error = v.Resume
	var _ func(node string) error = v.Save
	var _ func(node string) error = v.SetBack
	var _ func(ctx context.Context, node string) error = v.Shrink
	var _ func(ctx context.Context, node string) error = v.Start
	var _ func(ctx context.Context, node string) error = v.Stop
	var _ func(node string) error = v.Wipe
	var _ cluster_chaos.Control = interface {
		Grow(ctx context.Context) (string, error)
		Kill(node string) error
		Pause(node string) error
		Resume(node string) error
		Save(node string) error
		SetBack(node string) error
		Shrink(ctx context.Context, node string) error
		Start(ctx context.Context, node string) error
		Stop(ctx context.Context, node string) error
		Wipe(node string) error
	}(nil)
}

var _ func(router string, hosts int) *cluster_chaos.Namespaces = cluster_chaos.EnterNamespaces

func _(v *cluster_chaos.Event) {
	var _ *time.Duration = &v.At
	var _ *time.Duration = &v.For
	var _ *string = &v.Kind
	var _ *string = &v.Text
	var _ *time.Duration = &v.Outage
	var _ func() string = v.String
}
func _(v *cluster_chaos.Excerpt) {
	var _ *string = &v.Actor
	var _ *string = &v.Why
	var _ *[]cluster_chaos.Shown = &v.Ops
}

var _ func() map[string]string = cluster_chaos.Faults
var _ func(hosts int) (*cluster_chaos.Namespaces, error) = cluster_chaos.MakeNamespaces

func _(v *cluster_chaos.Namespaces) {
	var _ func(program string, args []string, env []string) error = v.Become
	var _ func() error = v.Remove
	var _ func() string = v.Router
}

var _ func(ctx context.Context, addresses []string) (*cluster_chaos.Remote, error) = cluster_chaos.NewRemote

func _(v *cluster_chaos.Outage) {
	var _ *string = &v.Actor
	var _ *time.Duration = &v.From
	var _ *time.Duration = &v.For
}
func _(v *cluster_chaos.ProcessConfig) {
	var _ *string = &v.Program
	var _ *string = &v.Dir
	var _ *int = &v.Nodes
	var _ *int = &v.Partitions
	var _ *int = &v.Replicas
	var _ *[]string = &v.Flags
	var _ **cluster_chaos.Namespaces = &v.Namespaces
}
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

var _ func(ctx context.Context, cfg cluster_chaos.Config) (*cluster_chaos.Result, error) = cluster_chaos.Run

func _(v *cluster_chaos.Second) {
	var _ *int = &v.Acked
	var _ *int = &v.Refused
	var _ *int = &v.Unknown
	var _ *float64 = &v.P50Ms
	var _ *float64 = &v.P99Ms
	var _ *float64 = &v.MaxMs
	var _ **cluster_chaos.Outage = &v.Outage
	var _ *float64 = &v.NodeMB
	var _ *float64 = &v.OwnMB
}
func _(v *cluster_chaos.Shown) {
	var _ *string = &v.Text
	var _ *string = &v.Class
	var _ *float64 = &v.From
	var _ *float64 = &v.To
	var _ *float64 = &v.Took
}

var _ func(ctx context.Context, cfg cluster_chaos.ProcessConfig) (*cluster_chaos.Processes, error) = cluster_chaos.StartProcesses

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

var _ func() map[string]string = cluster_chaos.Workloads
