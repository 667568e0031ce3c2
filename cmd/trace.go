package cmd

import (
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cluster"
)

// traceFlags adds the flags for traces of requests. sample is the default share.
func traceFlags(f *pflag.FlagSet, c *cluster.Config, sample float64) {
	f.StringVar(&c.TraceEndpoint, "trace-endpoint", "", "OpenTelemetry collector for traces, OTLP over HTTP, such as http://127.0.0.1:4318; default: $OTEL_EXPORTER_OTLP_ENDPOINT")
	f.Float64Var(&c.TraceSample, "trace-sample", sample, "share of requests to trace, from 0 to 1; a caller's own decision takes precedence")
	f.BoolVar(&c.TraceKeys, "trace-keys", false, "include the keys of actors in traces")
}

// completeTracing lets the standard variables of OpenTelemetry apply where no flag is set.
func (a *app) completeTracing(c *cluster.Config) {
	c.TraceFromEnvironment = true
	// In a Config, a share of 0 means that none is set.
	if sampler, _ := a.getenv("OTEL_TRACES_SAMPLER"); sampler != "" && a.sources["trace-sample"] == "" {
		c.TraceSample = 0
	} else if c.TraceSample == 0 {
		c.TraceSample = -1
	}
}
