package api

import (
	"context"
	"net/http"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"
)

// Dashboard computes what the dashboard shows. Its methods are safe for concurrent use.
type Dashboard interface {
	// Watch returns the messages of a stream, each a server-sent event that is ready to be
	// written. They continue after the event with the given ID if it is known, else they
	// begin with a snapshot. The channel is closed if its reader is too slow, and when the
	// node stops. The caller calls stop at the end.
	Watch(lastEventID string) (messages <-chan []byte, stop func())
	// Report returns what this node adds to the dashboards of other nodes.
	Report(ctx context.Context) (*NodeReport, error)
}

// NodeReport is the response of GET /v1/dashboard/node: what a node adds to the dashboards
// of other nodes. Its figures count from the start of the node.
type NodeReport struct {
	// Status has only the partitions that this node has a replica of, and of its members
	// only whether they are linked.
	Status *Status `json:"status"`
	// Calls are the methods that clients have called at this node.
	Calls []CallStats `json:"calls"`
	// Fsync has the times of the fsyncs of its store.
	Fsync       Histogram `json:"fsync"`
	MemoryBytes uint64    `json:"memory_bytes"`
	// Revision changes whenever the node records something for the history.
	Revision uint64 `json:"revision"`
}

// CallStats counts the calls of one method at one node.
type CallStats struct {
	Kind   string `json:"kind"`
	Method string `json:"method"`
	Query  bool   `json:"query,omitempty"`
	// Results counts the calls by result, such as "ok" or "rejected".
	Results  map[string]uint64 `json:"results"`
	InFlight int64             `json:"in_flight,omitempty"`
	// Seconds has the times from call to reply.
	Seconds Histogram `json:"seconds"`
}

// Histogram counts values by size.
type Histogram struct {
	// Bounds are the upper limits of the buckets, in ascending order. Counts has the number
	// of values up to each bound, including smaller ones.
	Bounds []float64 `json:"bounds,omitempty"`
	Counts []uint64  `json:"counts,omitempty"`
	Count  uint64    `json:"count"`
	Sum    float64   `json:"sum"`
}

const (
	dashboardPath = "/v1/dashboard"
	// DashboardNodePath is the path of a NodeReport.
	DashboardNodePath = dashboardPath + "/node"
	// dashboardBeat is the interval of keepalives on a stream without other messages. A page
	// that receives nothing for longer assumes that the node is down.
	dashboardBeat = 2 * time.Second
)

// CallStats returns the calls of each method that clients have called at this node.
func (s *Server) CallStats() []CallStats {
	var list []CallStats
	for _, name := range s.methods.names {
		k := s.methods.kinds[name]
		list = k.deletion.stats(list)
		for _, m := range k.behavior.Methods() {
			list = k.methods[m.Name].stats(list)
		}
	}
	return list
}

// stats appends the method's figures unless nobody has called it.
func (m *method) stats(list []CallStats) []CallStats {
	c := CallStats{Kind: m.Kind, Method: m.Name, Query: m.Query, Results: map[string]uint64{}, Seconds: histogramOf(m.duration)}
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
func histogramOf(metric any) Histogram {
	var read dto.Metric
	h := Histogram{}
	if m, ok := metric.(interface{ Write(out *dto.Metric) error }); !ok || m.Write(&read) != nil {
		return h
	}
	from := read.GetHistogram()
	h.Count, h.Sum = from.GetSampleCount(), from.GetSampleSum()
	for _, b := range from.GetBucket() {
		h.Bounds = append(h.Bounds, b.GetUpperBound())
		h.Counts = append(h.Counts, b.GetCumulativeCount())
	}
	return h
}

// serveDashboardNode answers GET /v1/dashboard/node.
func (s *Server) serveDashboardNode(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), s.cfg.Limits.StatusTimeout)
	defer cancel()
	report, err := s.cfg.Dashboard.Report(ctx)
	if err != nil {
		notReady(err.Error()).write(w)
		return
	}
	s.redactStatus(r.Context(), report.Status)
	writeJSON(w, http.StatusOK, report)
}

// serveDashboardWatch answers GET /v1/dashboard/watch with server-sent events: a snapshot of
// the cluster, then its changes.
func (s *Server) serveDashboardWatch(w http.ResponseWriter, r *http.Request) {
	ctx, release, p := s.beginWatch(r.Context())
	if p != nil {
		p.write(w)
		return
	}
	defer release()
	updates, stop := s.cfg.Dashboard.Watch(r.Header.Get(HeaderLastEventID))
	defer stop()
	stream := &sseStream{out: s.streamWriter(w)}
	stream.begin()
	beat := time.NewTicker(dashboardBeat)
	defer beat.Stop()
	for stream.flush() == nil {
		select {
		case update, ok := <-updates:
			update, err := s.redactUpdate(ctx, update)
			if !ok || err != nil {
				return
			}
			stream.buf.Write(update)
			beat.Reset(dashboardBeat)
		case <-beat.C:
			stream.comment("alive")
		case <-ctx.Done():
			return
		}
	}
}

// MayView reports whether the client of a page may see the state of the cluster.
func (s *Server) MayView(r *http.Request) bool { return s.seesDetails(r) }

// wantsPage reports whether a browser requests a page of the dashboard. Deep links have
// paths that the API does not know.
func (s *Server) wantsPage(r *http.Request) bool {
	if s.cfg.Pages == nil || r.Method != http.MethodGet && r.Method != http.MethodHead {
		return false
	}
	path := r.URL.Path
	if strings.HasPrefix(path, "/assets/") {
		return true
	}
	_, api := s.endpoints[path]
	return (path == "/" || !api && !strings.HasPrefix(path, "/v1/")) && strings.Contains(r.Header.Get("Accept"), "text/html")
}
