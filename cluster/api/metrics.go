package api

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// metrics are the metrics of the API. Kinds and methods are labels, since programs define
// a limited number of them; keys of actors never are.
type metrics struct {
	calls    *prometheus.CounterVec
	duration *prometheus.HistogramVec
	inFlight *prometheus.GaugeVec
	links    prometheus.Gauge
	watches  prometheus.Gauge
	// staleReads counts by kind; the label is empty for questions about no kind.
	staleReads *prometheus.CounterVec
}

func newMetrics(registry *prometheus.Registry) (*metrics, error) {
	m := &metrics{
		calls: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "ringmaster_calls_total",
			Help: "Calls of clients that this node answered, by result.",
		}, []string{"kind", "method", "code"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "ringmaster_call_duration_seconds",
			Help:    "Time from a client's call to its reply at this node, waiting for a master included.",
			Buckets: prometheus.ExponentialBucketsRange(0.0005, 8, 15),
		}, []string{"kind", "method"}),
		inFlight: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "ringmaster_calls_in_flight",
			Help: "Calls of clients in flight at this node.",
		}, []string{"kind", "method"}),
		links: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "ringmaster_client_links",
			Help: "Go clients connected to this node.",
		}),
		watches: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "ringmaster_watches",
			Help: "Open event streams over HTTP and gRPC.",
		}),
		staleReads: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "ringmaster_stale_reads_total",
			Help: "Reads of clients that any replica may answer, from a state of limited age.",
		}, []string{"kind"}),
	}
	for _, c := range []prometheus.Collector{m.calls, m.duration, m.inFlight, m.links, m.watches, m.staleReads} {
		if err := registry.Register(c); err != nil {
			return nil, fmt.Errorf("metrics of the api: %w", err)
		}
	}
	return m, nil
}

// method resolves the metrics of a method once, so that counting needs no look-up. All
// result codes appear in the output from the start.
func (m *metrics) method(am *actors.Method) *method {
	out := &method{
		Method:   am,
		duration: m.duration.WithLabelValues(am.Kind, am.Name),
		inFlight: m.inFlight.WithLabelValues(am.Kind, am.Name),
	}
	m.staleReads.WithLabelValues(am.Kind)
	for code := range out.calls {
		out.calls[code] = m.calls.WithLabelValues(am.Kind, am.Name, codeLabel(code))
	}
	return out
}

// codeLabel is the label of a result code.
func codeLabel(code int) string {
	if _, known := messages.Code_name[int32(code)]; known {
		return actors.CodeName(messages.Code(code))
	}
	return "unspecified"
}

// stale counts a call if any replica may answer it. The kind must exist: it is a label.
func (m *metrics) stale(c *messages.Call) {
	if c.GetMaxLagMs() == 0 {
		return
	}
	kind := c.GetKind()
	switch q := c.GetQuestion().GetQuestion().(type) {
	case *messages.Question_List:
		kind = q.List.GetKind()
	case *messages.Question_Find:
		kind = q.Find.GetKind()
	case *messages.Question_Indexes:
		kind = q.Indexes.GetKind()
	case *messages.Question_Read:
		kind = q.Read.GetKind()
	case *messages.Question_Watch:
		kind = q.Watch.GetKind()
	}
	m.staleReads.WithLabelValues(kind).Inc()
}
