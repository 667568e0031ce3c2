// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
	cluster_overview "github.com/ringmaster/ringmaster/cluster/overview"
	log_slog "log/slog"
	time "time"
)

func _(v *cluster_overview.Config) {
	var _ = &v.Status
	var _ = &v.Usage
	var _ = &v.Calls
	var _ = &v.Tasks
	var _ = &v.Masterships
	var _ = &v.Events
	var _ = &v.Timeline
	var _ *func() uint64 = &v.Revision
	var _ *func() (node string, at time.Time) = &v.LastLoss
	var _ *cluster_api.Peers = &v.Others
	var _ *bool = &v.Chaos
	var _ **log_slog.Logger = &v.Logger
}
func _(v *cluster_overview.Failing) {
	var _ = &v.FailingActor
	var _ *string = &v.Node
}
func _(v *cluster_overview.Feed) {
	var _ func() = v.Changed
	var _ func() = v.Close
	var _ func(ctx context.Context) *cluster_overview.Health = v.Health
	var _ func(nodeID string, up bool) = v.LinkChanged
	var _ = v.Report
	var _ func(lastEventID string) (messages <-chan []byte, stop func()) = v.Watch
}
func _(v *cluster_overview.Health) {
	var _ = &v.Verdict
	var _ *string = &v.Headline
	var _ *int = &v.NodesUp
	var _ *int = &v.Nodes
	var _ *int = &v.WithMaster
	var _ *int = &v.FullyCopied
	var _ *int = &v.MovesRunning
	var _ = &v.OpenStates
	var _ = &v.Alerts
	var _ = &v.Backup
}
func _(v *cluster_overview.History) {
	var _ *uint64 = &v.Revision
	var _ = &v.Events
}
func _(v *cluster_overview.Load) {
	var _ *time.Time = &v.Time
	var _ *float64 = &v.CallsPerSec
	var _ *float64 = &v.FailedPerSec
	var _ *float64 = &v.RejectedPerSec
	var _ *float64 = &v.RetryablePerSec
	var _ *int64 = &v.Waiting
	var _ *float64 = &v.P50Millis
	var _ *float64 = &v.P99Millis
	var _ *uint64 = &v.OK
	var _ *uint64 = &v.Failed
}
func _(v *cluster_overview.Method) {
	var _ *string = &v.Kind
	var _ *string = &v.Method
	var _ *bool = &v.Query
	var _ *string = &v.Source
	var _ *uint64 = &v.Calls
	var _ *uint64 = &v.Failed
	var _ *map[string]uint64 = &v.Errors
	var _ *float64 = &v.CallsPerSec
	var _ *float64 = &v.FailedPerSec
	var _ *float64 = &v.MeanMillis
	var _ *float64 = &v.P50Millis
	var _ *float64 = &v.P99Millis
	var _ *float64 = &v.HandlerMillis
}
