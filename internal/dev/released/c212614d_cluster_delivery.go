// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_prometheus_client_golang_prometheus "github.com/prometheus/client_golang/prometheus"
	cluster_delivery "github.com/ringmaster/ringmaster/cluster/delivery"
	net_http "net/http"
	time "time"
)

func _(v *cluster_delivery.CreateRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.URL
	var _ *string = &v.From
	var _ *string = &v.Secret
	var _ *bool = &v.Changes
	var _ *int = &v.BacklogBytesMax
}
func _(v *cluster_delivery.Definition) {
	var _ *string = &v.Name
	var _ *string = &v.Kind
	var _ *string = &v.URL
	var _ *bool = &v.Paused
	var _ *bool = &v.Gone
	var _ *bool = &v.AllPaused
	var _ *bool = &v.Changes
	var _ *uint64 = &v.BacklogBytesMax
	var _ *string = &v.Secret
}
func _(v *cluster_delivery.Selected) {
	var _ *uint64 = &v.Events
	var _ *bool = &v.Changes
}
func _(v *cluster_delivery.Service) {
	var _ = v.Alerts
	var _ func() = v.Close
	var _ func(ch chan<- github_com_prometheus_client_golang_prometheus.Metric) = v.Collect
	var _ func(ch chan<- *github_com_prometheus_client_golang_prometheus.Desc) = v.Describe
	var _ func() map[string]net_http.Handler = v.Routes
	var _ func(key string) = v.Wake
}
func _(v *cluster_delivery.Status) {
	var _ *cluster_delivery.Definition = &v.Definition
	var _ *string = &v.State
	var _ *uint64 = &v.Delivered
	var _ *uint64 = &v.Queued
	var _ *uint64 = &v.Failing
	var _ *uint64 = &v.Skipped
	var _ *uint64 = &v.Copying
	var _ *uint64 = &v.BacklogBytes
	var _ *uint64 = &v.Gaps
	var _ *time.Time = &v.LastGap
	var _ *time.Time = &v.OldestPending
	var _ *string = &v.Error
	var _ *[]uint64 = &v.Unavailable
	var _ *[]cluster_delivery.Undelivered = &v.Events
}
