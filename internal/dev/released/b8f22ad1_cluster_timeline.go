// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster_access "github.com/ringmaster/ringmaster/cluster/access"
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
	cluster_timeline "github.com/ringmaster/ringmaster/cluster/timeline"
	log_slog "log/slog"
	net_http "net/http"
	time "time"
)

func _(v *cluster_timeline.Change) {
}
func _(v *cluster_timeline.Journal) {
	var _ func(o cluster_timeline.Observation) = v.Add
	var _ func() = v.Close
	var _ func() (node string, at time.Time) = v.LastLoss
	var _ func() []cluster_timeline.Observation = v.List
	var _ func(file string, logger *log_slog.Logger) = v.Load
	var _ func() uint64 = v.Revision
}

const _ = cluster_timeline.LinkDown
const _ = cluster_timeline.LinkUp

func _(v *cluster_timeline.Observation) {
	var _ *time.Time = &v.Time
	var _ *cluster_timeline.Change = &v.Change
	var _ *string = &v.Node
	var _ *uint64 = &v.Boot
	var _ *string = &v.Version
}
func _(v *cluster_timeline.Reader) {
	var _ *func() *cluster_timeline.Report = &v.Own
	var _ *func() []cluster_api.MastershipChange = &v.Masterships
	var _ *func() map[string]string = &v.Others
	var _ *func(ctx context.Context, address string, path string, into any) error = &v.Get
	var _ func(ctx context.Context, q cluster_api.TimelineQuery) (events []cluster_api.TimelineEvent, missing []string) = v.Events
}
func _(v *cluster_timeline.Report) {
	var _ *string = &v.Node
	var _ *time.Time = &v.Started
	var _ *[]cluster_timeline.Observation = &v.Observations
	var _ *[]cluster_access.Entry = &v.Actions
}

var _ func(own func() *cluster_timeline.Report) map[string]net_http.Handler = cluster_timeline.Routes

const _ = cluster_timeline.Started
const _ = cluster_timeline.Stopped
