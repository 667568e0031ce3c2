// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_prometheus_client_golang_prometheus "github.com/prometheus/client_golang/prometheus"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_delivery "github.com/ringmaster/ringmaster/cluster/delivery"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
	net_http "net/http"
	time "time"
)

func _(v *cluster_delivery.CreateRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.URL
	var _ *string = &v.From
	var _ *string = &v.Secret
}
func _(v *cluster_delivery.Definition) {
	var _ *string = &v.Name
	var _ *string = &v.Kind
	var _ *string = &v.URL
	var _ *bool = &v.Paused
	var _ *string = &v.Secret
}
func _(v cluster_delivery.Engine) {
	var _ func() []*actors.Behavior = v.Kinds
	var _ func() *messages.Route = v.Route
	var _ func(c *messages.Call, done func(*messages.Reply)) = v.Submit
	var _ func() *messages.Table = v.Table
	var _ cluster_delivery.Engine = interface {
		Kinds() []*actors.Behavior
		Route() *messages.Route
		Submit(c *messages.Call, done func(*messages.Reply))
		Table() *messages.Table
	}(nil)
}
func _(v *cluster_delivery.List) {
	var _ *[]*cluster_delivery.Status = &v.Subscriptions
}

var _ func(engine cluster_delivery.Engine, logger *log_slog.Logger) *cluster_delivery.Service = cluster_delivery.New

const _ = cluster_delivery.Path

func _(v *cluster_delivery.Selected) {
	var _ *uint64 = &v.Events
}
func _(v *cluster_delivery.Service) {
	var _ func() = v.Close
	var _ func(ch chan<- github_com_prometheus_client_golang_prometheus.Metric) = v.Collect
	var _ func(ch chan<- *github_com_prometheus_client_golang_prometheus.Desc) = v.Describe
	var _ func() map[string]net_http.Handler = v.Routes
	var _ func(key string) = v.Wake
}

const _ = cluster_delivery.StateActive
const _ = cluster_delivery.StateFailing
const _ = cluster_delivery.StatePaused
const _ = cluster_delivery.StateStalled
const _ = cluster_delivery.StateUnknown

func _(v *cluster_delivery.Status) {
	var _ *cluster_delivery.Definition = &v.Definition
	var _ *string = &v.State
	var _ *uint64 = &v.Delivered
	var _ *uint64 = &v.Queued
	var _ *uint64 = &v.Failing
	var _ *uint64 = &v.Skipped
	var _ *uint64 = &v.Gaps
	var _ *time.Time = &v.LastGap
	var _ *[]uint64 = &v.Unavailable
	var _ *[]cluster_delivery.Undelivered = &v.Events
}
func _(v *cluster_delivery.Undelivered) {
	var _ *string = &v.ID
	var _ *string = &v.Key
	var _ *string = &v.Type
	var _ *time.Time = &v.Time
	var _ *bool = &v.Skipped
	var _ *uint32 = &v.Attempts
	var _ *string = &v.Error
	var _ *time.Time = &v.NextAttempt
	var _ *uint64 = &v.Blocked
}
func _(v *cluster_delivery.UpdateRequest) {
	var _ *string = &v.URL
	var _ *string = &v.Secret
	var _ *bool = &v.NewSecret
}
