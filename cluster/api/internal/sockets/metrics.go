package sockets

import "github.com/prometheus/client_golang/prometheus"

// Metrics describe the sockets of a node. Their calls and live queries are counted with all others.
type Metrics struct {
	open, members    prometheus.Gauge
	closed           *prometheus.CounterVec
	sent, deliveries prometheus.Counter
	dropped          prometheus.Counter
	unrelayed        prometheus.CounterFunc
}

// NewMetrics returns metrics that are not registered yet. relay may be nil.
func NewMetrics(relay Relay) *Metrics {
	m := &Metrics{
		open: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "ringmaster_sockets",
			Help: "Open WebSockets of clients at this node.",
		}),
		members: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "ringmaster_socket_members",
			Help: "Presence memberships of this node's WebSockets.",
		}),
		closed: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "ringmaster_sockets_closed_total",
			Help: "Closed WebSockets, by cause: client, network, silence, access, protocol, flood, unread or shutdown.",
		}, []string{"cause"}),
		sent: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_broadcasts_total",
			Help: "Broadcasts that this node's clients sent.",
		}),
		deliveries: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_broadcast_deliveries_total",
			Help: "Broadcasts that this node wrote to its clients, once for each listener.",
		}),
		dropped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_broadcasts_dropped_total",
			Help: "Broadcasts that a slow listener, or all listeners of a busy actor at this node, did not get.",
		}),
		unrelayed: prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "ringmaster_broadcasts_unrelayed_total",
			Help: "Broadcasts that this node did not send to the other nodes, because too many were waiting.",
		}, func() float64 {
			if relay == nil {
				return 0
			}
			return float64(relay.Dropped())
		}),
	}
	for _, c := range []cause{byClient, byNetwork, bySilence, byExpiry, byProtocol, byFlood, byUnread, byShutdown} {
		m.closed.WithLabelValues(c.label)
	}
	return m
}

// Collectors returns the metrics for a registry.
func (m *Metrics) Collectors() []prometheus.Collector {
	return []prometheus.Collector{m.open, m.members, m.closed, m.sent, m.deliveries, m.dropped, m.unrelayed}
}
