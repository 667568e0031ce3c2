// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster_client "github.com/ringmaster/ringmaster/cluster/client"
	cluster_tracing_clienttrace "github.com/ringmaster/ringmaster/cluster/tracing/clienttrace"
	messages "github.com/ringmaster/ringmaster/messages"
	go_opentelemetry_io_otel_trace "go.opentelemetry.io/otel/trace"
)

var _ func(ctx context.Context) *messages.TraceContext = cluster_tracing_clienttrace.Context
var _ func(opts ...cluster_tracing_clienttrace.Option) cluster_client.Interceptor = cluster_tracing_clienttrace.Interceptor

func _(v *cluster_tracing_clienttrace.Option) {
}

var _ func(p go_opentelemetry_io_otel_trace.TracerProvider) cluster_tracing_clienttrace.Option = cluster_tracing_clienttrace.WithTracerProvider
