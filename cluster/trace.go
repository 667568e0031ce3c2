package cluster

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"

	"github.com/ringmaster/ringmaster/cluster/tracing"
)

// DefaultTraceSample is the default of Config.TraceSample.
const DefaultTraceSample = 0.01

// startTracing starts the export of traces, if there is a collector.
func (p *parts) startTracing(ctx context.Context) error {
	cfg := tracing.Config{
		Endpoint: p.cfg.TraceEndpoint, Sample: max(cmp.Or(p.cfg.TraceSample, DefaultTraceSample), 0), Keys: p.cfg.TraceKeys,
		NodeID: p.self.GetNodeId(), Name: p.self.GetName(), Version: p.cfg.Version, Logger: p.logger,
	}
	if p.cfg.TraceFromEnvironment {
		cfg = cfg.WithEnvironment(os.Getenv, p.cfg.TraceSample != 0)
	}
	if cfg.Endpoint == "" {
		return nil
	}
	tracer, err := tracing.Start(ctx, cfg)
	p.tracer = tracer
	return err
}

// checkTracing checks the settings for traces.
func (c Config) checkTracing() error {
	if c.TraceSample > 1 || math.IsNaN(c.TraceSample) {
		return fmt.Errorf("TraceSample (--trace-sample) is %v; it is the share of requests to trace, at most 1", c.TraceSample)
	}
	if c.TraceEndpoint == "" {
		return nil
	}
	if _, err := tracing.ParseEndpoint(c.TraceEndpoint); err != nil {
		return fmt.Errorf("TraceEndpoint (--trace-endpoint): %w", err)
	}
	return nil
}
