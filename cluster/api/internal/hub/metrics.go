package hub

import "github.com/prometheus/client_golang/prometheus"

// Metrics are the metrics of a hub.
type Metrics struct {
	subscribers, variants      prometheus.Gauge
	changes, retries, rejected prometheus.Counter
}

// NewMetrics returns metrics that are not registered yet.
func NewMetrics() *Metrics {
	return &Metrics{
		subscribers: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "ringmaster_live_queries",
			Help: "Open live queries and waits of clients at this node.",
		}),
		variants: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "ringmaster_live_feeds",
			Help: "Distinct live queries that this node follows at the masters; clients with the same query share one.",
		}),
		changes: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_live_changes_total",
			Help: "New values that this node received for its live queries, before it passed them to the clients.",
		}),
		retries: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_live_retries_total",
			Help: "Calls for live queries that found no master, or an overloaded one.",
		}),
		rejected: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_live_rejected_total",
			Help: "Live queries and waits that this node rejected at its limit.",
		}),
	}
}

// Collectors returns the metrics for a registry.
func (m *Metrics) Collectors() []prometheus.Collector {
	return []prometheus.Collector{m.subscribers, m.variants, m.changes, m.retries, m.rejected}
}
