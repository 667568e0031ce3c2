package cluster

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/tracing"
)

// DefaultTraceSample is the default of Config.TraceSample.
const DefaultTraceSample = 0.01

// startTracing starts the export of traces, if there is a collector.
func (n *Node) startTracing(ctx context.Context) error {
	cfg := tracing.Config{
		Endpoint: n.cfg.TraceEndpoint, Sample: max(cmp.Or(n.cfg.TraceSample, DefaultTraceSample), 0), Keys: n.cfg.TraceKeys,
		NodeID: n.ID(), Name: n.Name(), Version: n.cfg.Version, Logger: n.logger,
	}
	if n.cfg.TraceFromEnvironment {
		cfg = cfg.WithEnvironment(os.Getenv, n.cfg.TraceSample != 0)
	}
	if cfg.Endpoint == "" {
		return nil
	}
	tracer, err := tracing.Start(ctx, cfg)
	n.tracer = tracer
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

// engineTracer and apiTracer return the tracer of the node's parts: a nil interface without one.
func (n *Node) engineTracer() actors.Tracer {
	if n.tracer == nil {
		return nil
	}
	return n.tracer
}

func (n *Node) apiTracer() api.Tracer {
	if n.tracer == nil {
		return nil
	}
	return n.tracer
}

// clientOptions are the options of the client in the node's process.
func (n *Node) clientOptions() []client.Option {
	if n.tracer == nil {
		return nil
	}
	return []client.Option{client.WithInterceptor(n.tracer.Client())}
}
