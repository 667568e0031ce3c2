package dispatch

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// codesMax exceeds the highest number of a Code.
const codesMax = 16

// Metrics are the metrics of calls and lists. Kinds, methods and indexes are labels, since programs define
// a limited number of them; keys of actors and filters never are.
type Metrics struct {
	calls    *prometheus.CounterVec
	duration *prometheus.HistogramVec
	inFlight *prometheus.GaugeVec
	// staleReads counts by kind; the label is empty for questions about no kind.
	staleReads *prometheus.CounterVec
	// Go clients merge the answers of the groups themselves, so a node sees only the questions of their lists.
	lists, listQuestions *listMetrics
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
		lists: newListMetrics(prometheus.CounterOpts{
			Name: "ringmaster_lists_total",
			Help: "Pages and counts of lists that this node served over HTTP and gRPC, by index and result. It omits Go clients.",
		}, prometheus.HistogramOpts{
			Name: "ringmaster_list_duration_seconds",
			Help: "Time for this node to collect a page or count for HTTP and gRPC, waiting behind other lists included.",
		}),
		listQuestions: newListMetrics(prometheus.CounterOpts{
			Name: "ringmaster_list_questions_total",
			Help: "Questions of Go clients' lists that this node answered, by index and result. " +
				"A page takes at least one for each group that it reads.",
		}, prometheus.HistogramOpts{
			Name: "ringmaster_list_question_duration_seconds",
			Help: "Time from one question of a Go client's list to its answer at this node. A page takes at least as long as its slowest.",
		}),
	}
}

// Collectors returns the metrics for a registry.
func (m *Metrics) Collectors() []prometheus.Collector {
	return []prometheus.Collector{
		m.calls, m.duration, m.inFlight, m.staleReads, m.lists.total, m.lists.duration, m.listQuestions.total, m.listQuestions.duration,
	}
}

// declareLists allows a kind and its indexes as labels of lists.
func (m *Metrics) declareLists(b *actors.Behavior) {
	var indexes []string
	for _, x := range b.Indexes() {
		indexes = append(indexes, x.Name)
	}
	m.lists.declare(b.Kind(), indexes)
	m.listQuestions.declare(b.Kind(), indexes)
}

// count records a result and its duration.
func (m *Method) count(code messages.Code, took time.Duration) {
	if code < 0 || int(code) >= codesMax {
		code = 0
	}
	m.duration.Observe(took.Seconds())
	m.calls[code].Inc()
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
	if m.inFlight != nil && m.inFlight.Write(&read) == nil {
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
