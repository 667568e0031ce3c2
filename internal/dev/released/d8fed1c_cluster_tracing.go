// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_client "github.com/ringmaster/ringmaster/cluster/client"
	cluster_tracing "github.com/ringmaster/ringmaster/cluster/tracing"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
	net_http "net/http"
)

func _(v *cluster_tracing.Config) {
	var _ *string = &v.Endpoint
	var _ *float64 = &v.Sample
	var _ *bool = &v.Keys
	var _ *string = &v.NodeID
	var _ *string = &v.Name
	var _ *string = &v.Version
	var _ **log_slog.Logger = &v.Logger
}

var _ func(endpoint string) (string, error) = cluster_tracing.ParseEndpoint
var _ func(ctx context.Context, cfg cluster_tracing.Config) (*cluster_tracing.Tracer, error) = cluster_tracing.Start

func _(v *cluster_tracing.Tracer) {
	var _ func() cluster_client.Interceptor = v.Client
	var _ func() = v.Close
	var _ func(h net_http.Header) *messages.TraceContext = v.Extract
	var _ func(c *messages.TraceContext, h net_http.Header) = v.Inject
	var _ func(caller *messages.TraceContext, kind actors.SpanKind, name string, attributes ...any) actors.TraceSpan = v.StartSpan
}
