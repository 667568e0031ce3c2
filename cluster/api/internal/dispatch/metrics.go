package dispatch

import (
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// codesMax exceeds the highest number of a Code.
const codesMax = 16

// Metrics are the metrics of calls. Kinds and methods are labels, since programs define
// a limited number of them; keys of actors never are.
type Metrics struct {
	calls    *prometheus.CounterVec
	duration *prometheus.HistogramVec
	inFlight *prometheus.GaugeVec
	// staleReads counts by kind; the label is empty for questions about no kind.
	staleReads *prometheus.CounterVec
}

// NewMetrics returns metrics that are not registered yet.
func NewMetrics() *Metrics {
	return &Metrics{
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
		staleReads: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "ringmaster_stale_reads_total",
			Help: "Reads of clients that any replica may answer, from a state of limited age.",
		}, []string{"kind"}),
	}
}

// Collectors returns the metrics for a registry.
func (m *Metrics) Collectors() []prometheus.Collector {
	return []prometheus.Collector{m.calls, m.duration, m.inFlight, m.staleReads}
}

// method resolves the metrics of a method once, so that counting needs no look-up. All
// result codes appear in the output from the start.
func (m *Metrics) method(am *actors.Method) *Method {
	out := &Method{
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

// CountStale counts a call if any replica may answer it. The kind must exist: it is a label.
func (m *Metrics) CountStale(c *messages.Call) {
	if c.GetMaxLagMs() == 0 {
		return
	}
	kind, _, ok := ActorOf(c.GetQuestion())
	if !ok {
		kind = c.GetKind()
	}
	m.staleReads.WithLabelValues(kind).Inc()
}

// CallStats returns the calls of each method that clients have called at this node.
func (ks *Kinds) CallStats() []apitypes.CallStats {
	var list []apitypes.CallStats
	for _, name := range ks.Names() {
		k := ks.Get(name)
		list = k.Deletion.stats(list)
		for _, m := range k.Behavior.Methods() {
			list = k.Methods[m.Name].stats(list)
		}
	}
	return list
}

// stats appends the method's figures unless the method was never called.
func (m *Method) stats(list []apitypes.CallStats) []apitypes.CallStats {
	c := apitypes.CallStats{Kind: m.Kind, Method: m.Name, Query: m.Query, Results: map[string]uint64{}, Seconds: histogramOf(m.duration)}
	var read dto.Metric
	if m.inFlight.Write(&read) == nil {
		c.InFlight = int64(read.GetGauge().GetValue())
	}
	if c.Seconds.Count == 0 && c.InFlight == 0 {
		return list
	}
	for code, counter := range m.calls {
		read.Reset()
		if counter.Write(&read) == nil && read.GetCounter().GetValue() > 0 {
			c.Results[codeLabel(code)] += uint64(read.GetCounter().GetValue())
		}
	}
	return append(list, c)
}

// histogramOf reads a metric back.
func histogramOf(metric any) apitypes.Histogram {
	var read dto.Metric
	h := apitypes.Histogram{}
	if m, ok := metric.(interface{ Write(out *dto.Metric) error }); !ok || m.Write(&read) != nil {
		return h
	}
	from := read.GetHistogram()
	h.Count = from.GetSampleCount()
	h.Sum = from.GetSampleSum()
	for _, b := range from.GetBucket() {
		h.Bounds = append(h.Bounds, b.GetUpperBound())
		h.Counts = append(h.Counts, b.GetCumulativeCount())
	}
	return h
}
