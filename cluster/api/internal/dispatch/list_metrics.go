package dispatch

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// The labels of lists without an index or kind of this node. No index or kind can have these names.
const (
	// byKeyName is the index of lists that go by the actors' keys.
	byKeyName = "(key)"
	// unknownName is the index of a list that failed before an answer named it. It also replaces the kinds and indexes
	// that this node's program lacks, so that neither clients nor other nodes can add labels.
	unknownName = "(unknown)"
)

// listMetrics count either whole lists or the questions of lists, by kind and index.
type listMetrics struct {
	total    *prometheus.CounterVec
	duration *prometheus.HistogramVec
	// kinds does not change once the server runs.
	kinds map[string]*listedKind
}

// listedKind has the series of one kind, by the label of the index.
type listedKind struct {
	name    string
	indexes map[string]*listSeries
}

// listSeries counts the lists of one index. It has no metrics until its first list, because most kinds are never listed.
type listSeries struct {
	index string
	open  func() *Method
	used  atomic.Bool
}

func newListMetrics(total prometheus.CounterOpts, duration prometheus.HistogramOpts) *listMetrics {
	duration.Buckets = prometheus.ExponentialBuckets(0.000125, 2, 17) // a lookup can be much faster than a call
	m := &listMetrics{
		total:    prometheus.NewCounterVec(total, []string{"kind", "index", "code"}),
		duration: prometheus.NewHistogramVec(duration, []string{"kind", "index"}),
		kinds:    map[string]*listedKind{},
	}
	m.declare(unknownName, nil)
	return m
}

// declare allows the labels of a kind and its indexes.
func (m *listMetrics) declare(kind string, indexes []string) {
	k := &listedKind{name: kind, indexes: map[string]*listSeries{}}
	for _, index := range slices.Concat(indexes, []string{byKeyName, unknownName}) {
		s := &listSeries{index: index}
		s.open = sync.OnceValue(func() *Method {
			defer s.used.Store(true)
			counted := &Method{
				Method: &actors.Method{Kind: kind, Name: index, Query: true}, duration: m.duration.WithLabelValues(kind, index),
			}
			for code := range counted.calls {
				counted.calls[code] = m.total.WithLabelValues(kind, index, codeLabel(code))
			}
			return counted
		})
		k.indexes[index] = s
	}
	m.kinds[kind] = k
}

func (m *listMetrics) kind(name string) *listedKind {
	if k := m.kinds[name]; k != nil {
		return k
	}
	return m.kinds[unknownName]
}

func (k *listedKind) series(index []byte) *listSeries {
	if s := k.indexes[string(index)]; s != nil {
		return s
	}
	return k.indexes[unknownName]
}

// stats returns the figures of each index that has been listed. Their Method is the index.
func (m *listMetrics) stats() (list []apitypes.CallStats) {
	for _, kind := range slices.Sorted(maps.Keys(m.kinds)) {
		indexes := m.kinds[kind].indexes
		for _, index := range slices.Sorted(maps.Keys(indexes)) {
			if s := indexes[index]; s.used.Load() {
				list = s.open().stats(list)
			}
		}
	}
	return list
}

// ListStats returns the lists that this node has served as a whole, and the questions of Go clients' lists.
func (ks *Kinds) ListStats() (lists, questions []apitypes.CallStats) {
	return ks.metrics.lists.stats(), ks.metrics.listQuestions.stats()
}

type unmeasuredKey struct{}

// ListContext returns the context for the lists of a request. Those that the dashboard repeats by itself get no metrics and
// no spans. It marks them in the header Accept, which every release accepts, also from another origin.
func ListContext(r *http.Request) context.Context {
	if strings.HasSuffix(r.Header.Get("Accept"), ";poll=dashboard") {
		return context.WithValue(r.Context(), unmeasuredKey{}, true)
	}
	return r.Context()
}

// runningList is a list, or one of its questions, in flight.
type runningList struct {
	kind    *listedKind
	started time.Time
	span    actors.TraceSpan
}

// end records the result. Neither the metrics nor the span get the reply's message, which can quote a filter.
func (r runningList) end(index []byte, reply *messages.Reply) {
	s := r.kind.series(index)
	s.open().count(reply.GetCode(), time.Since(r.started))
	if r.span != nil {
		r.span.Set("list.index", s.index)
		actors.EndSpan(r.span, reply)
	}
}

// The numbers of FoundActors.index and IndexStatus.name.
const foundIndexField, indexNameField = 1, 2

// indexOf returns the name of the index that answered a question of a list; nil if it is unknown. It decodes nothing else.
func indexOf(byKey bool, reply *messages.Reply) []byte {
	if byKey {
		return []byte(byKeyName)
	}
	return bytesField(bytesField(reply.GetPayload(), foundIndexField), indexNameField)
}

// bytesField returns the first value of a field in an encoded message; nil if it has none, or is malformed.
func bytesField(message []byte, field protowire.Number) []byte {
	for len(message) > 0 {
		number, wireType, size := protowire.ConsumeField(message)
		if size < 0 {
			return nil
		}
		if number == field && wireType == protowire.BytesType {
			value, _ := protowire.ConsumeBytes(message[protowire.SizeTag(number):size])
			return value
		}
		message = message[size:]
	}
	return nil
}
