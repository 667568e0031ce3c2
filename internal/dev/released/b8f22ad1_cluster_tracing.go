// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_client "github.com/ringmaster/ringmaster/cluster/client"
	cluster_tracing "github.com/ringmaster/ringmaster/cluster/tracing"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
	net_http "net/http"
	time "time"
)

func _(v *cluster_tracing.Config) {
	var _ *string = &v.Endpoint
	var _ *float64 = &v.Sample
	var _ *bool = &v.Keys
	var _ *string = &v.NodeID
	var _ *string = &v.Name
	var _ *string = &v.Version
	var _ **log_slog.Logger = &v.Logger
	var _ func(getenv func(string) string, keepSample bool) cluster_tracing.Config = v.WithEnvironment
}
func _(v *cluster_tracing.Tracer) {
	var _ func() cluster_client.Interceptor = v.Client
	var _ func() = v.Close
	var _ func(h net_http.Header) *messages.TraceContext = v.Extract
	var _ func(c *messages.TraceContext, h net_http.Header) = v.Inject
	var _ func(caller *messages.TraceContext, id [8]byte, name string, start time.Time, end time.Time, failure string, attributes ...any) = v.RecordSpan
	var _ func(caller *messages.TraceContext, kind actors.SpanKind, name string, attributes ...any) actors.TraceSpan = v.StartSpan
}
