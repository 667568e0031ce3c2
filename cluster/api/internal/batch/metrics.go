package batch

import "github.com/prometheus/client_golang/prometheus"

// Metrics describe batches and streams. Their calls are counted with all others.
type Metrics struct {
	streams prometheus.Gauge
	size    prometheus.Histogram
	dropped prometheus.Counter
}

// NewMetrics returns metrics that are not registered yet.
func NewMetrics() *Metrics {
	return &Metrics{
		streams: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "ringmaster_call_streams",
			Help: "Open streams of calls.",
		}),
		size: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "ringmaster_batch_calls",
			Help:    "Calls in one batch, or in one message of a stream.",
			Buckets: prometheus.ExponentialBuckets(1, 4, 6),
		}),
		dropped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_batch_replies_dropped_total",
			Help: "Replies that a batch or stream dropped because its unsent replies were at their limit.",
		}),
	}
}

// Collectors returns the metrics for a registry.
func (m *Metrics) Collectors() []prometheus.Collector {
	return []prometheus.Collector{m.streams, m.size, m.dropped}
}
