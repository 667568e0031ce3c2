package overview

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/activity"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// traffic derives rates and latencies from the nodes' counters.
type traffic struct {
	nodes map[string]*nodeTraffic
	// ok and failed count the calls since the first report.
	ok, failed uint64
	// listed are the methods, and lists the slowest lists, as of listedAt.
	lists    []apitypes.ListFigures
	listed   []Method
	listedAt time.Time
}

// nodeTraffic is what a node ran between its last two reports.
type nodeTraffic struct {
	report *apitypes.NodeReport
	at     time.Time
	// calls are the differences by method, over some seconds.
	calls   map[methodName]activity.Counts
	seconds float64
	waiting int64
	fsync   apitypes.Histogram
}

// methodName identifies a row of the methods; see Method.Source.
type methodName struct{ kind, method, source string }

// statsOf returns the figures of a node's methods, tasks and lists.
func statsOf(r *apitypes.NodeReport) map[methodName]*apitypes.CallStats {
	all := map[methodName]*apitypes.CallStats{}
	for source, list := range map[string][]apitypes.CallStats{
		"": r.Calls, sourceTask: r.Tasks, sourceCluster: r.Turns, sourceList: r.Lists, sourceQuestion: r.ListQuestions,
	} {
		for i := range list {
			all[methodName{list[i].Kind, list[i].Method, source}] = &list[i]
		}
	}
	for _, h := range r.Status.Handlers {
		if name := (methodName{h.Kind, h.Method, sourceCluster}); all[name] == nil { // the node runs an older program
			all[name] = &apitypes.CallStats{Results: map[string]uint64{resultOK: uint64(h.Turns)}}
		}
	}
	return all
}

const (
	resultOK      = "ok"
	attemptOK     = "succeeded"
	sourceCluster = "cluster"
	sourceTask    = "task"
	// methodsMax limits the listed methods, and methodsPeriod is the time between two lists.
	methodsMax    = 100
	methodsPeriod = 5 * time.Second
)

// add takes the newest reports, by node ID.
func (t *traffic) add(reports map[string]*apitypes.NodeReport, now time.Time) {
	maps.DeleteFunc(t.nodes, func(id string, _ *nodeTraffic) bool { return reports[id] == nil })
	for id, r := range reports {
		n := t.nodes[id]
		if n == nil {
			t.nodes[id] = &nodeTraffic{report: r, at: now, fsync: r.Fsync}
			continue
		}
		if n.report == r || now.Sub(n.at) < period/2 {
			continue
		}
		t.compare(n, r, now.Sub(n.at).Seconds())
		n.report, n.at = r, now
	}
}

// compare computes what happened at a node since its previous report.
func (t *traffic) compare(n *nodeTraffic, r *apitypes.NodeReport, seconds float64) {
	var before map[methodName]*apitypes.CallStats
	if n.report.Status.Started.Equal(r.Status.Started) { // else it was restarted, and counts from 0
		before = statsOf(n.report)
	}
	n.calls, n.seconds, n.waiting = map[methodName]activity.Counts{}, seconds, 0
	for name, c := range statsOf(r) {
		n.waiting += c.InFlight
		old := cmp.Or(before[name], &apitypes.CallStats{})
		rate := activity.CountsOf(c).Since(activity.CountsOf(old))
		if name.source == "" {
			t.ok += rate.OK + rate.Rejected
			t.failed += rate.Failed
		}
		if rate.Total() > 0 {
			n.calls[name] = rate
		}
	}
	if recent := activity.Minus(r.Fsync, n.report.Fsync); recent.Count > 0 {
		n.fsync = recent
	}
}

// load returns the load of the whole cluster.
func (t *traffic) load(now time.Time) *Load {
	l := &Load{Time: now.UTC().Truncate(time.Millisecond), OK: t.ok, Failed: t.failed}
	var all apitypes.Histogram
	for _, n := range t.nodes {
		l.Waiting += n.waiting
		for name, c := range n.calls {
			if name.source == sourceCluster {
				l.FailedTurnsPerSec += float64(c.Failed) / n.seconds
			}
			if name.source != "" {
				continue
			}
			l.CallsPerSec += float64(c.Total()) / n.seconds
			l.RetryablePerSec += float64(c.Retryable) / n.seconds
			l.RejectedPerSec += float64(c.Rejected) / n.seconds
			l.FailedPerSec += float64(c.Failed) / n.seconds
			all = activity.Plus(all, c.Seconds)
		}
	}
	l.CallsPerSec = activity.ThreeDigits(l.CallsPerSec)
	l.RejectedPerSec = activity.ThreeDigits(l.RejectedPerSec)
	l.FailedPerSec = activity.ThreeDigits(l.FailedPerSec)
	l.RetryablePerSec = activity.ThreeDigits(l.RetryablePerSec)
	l.FailedTurnsPerSec = activity.ThreeDigits(l.FailedTurnsPerSec)
	l.P50Millis = activity.ThreeDigits(1000 * activity.Quantile(all, 0.5))
	l.P99Millis = activity.ThreeDigits(1000 * activity.Quantile(all, 0.99))
	return l
}

// fsync returns a quantile of a node's recent fsync times, in milliseconds.
func (t *traffic) fsync(nodeID string, q float64) float64 {
	if n := t.nodes[nodeID]; n != nil {
		return 1000 * activity.Quantile(n.fsync, q)
	}
	return 0
}

// methods lists the methods with the most failures, then the slowest. It also updates t.lists.
func (t *traffic) methods(merged *operator.ClusterStatus, now time.Time) []Method {
	if t.listed != nil && now.Sub(t.listedAt) < methodsPeriod {
		return t.listed
	}
	t.listedAt = now
	t.lists = t.slowestLists()
	found := map[methodName]*Method{}
	seconds := map[methodName]apitypes.Histogram{}
	for _, n := range t.nodes {
		for name, c := range statsOf(n.report) {
			if name.isList() {
				continue
			}
			m := found[name]
			if m == nil {
				m = &Method{Kind: name.kind, Method: name.method, Source: name.source, Query: c.Query, Errors: map[string]uint64{}}
				found[name] = m
			}
			m.add(c, n.calls[name], n.seconds)
			seconds[name] = activity.Plus(seconds[name], c.Seconds)
		}
	}
	handlers := map[methodName]float64{}
	for _, h := range merged.Handlers {
		handlers[methodName{h.Kind, h.Method, ""}], handlers[methodName{h.Kind, h.Method, sourceCluster}] = h.MeanMillis, h.MeanMillis
	}
	t.listed = []Method{}
	for name, m := range found {
		if name.source == sourceCluster && found[methodName{name.kind, name.method, ""}] != nil {
			continue // its turns include those of clients
		}
		if turns := found[methodName{name.kind, name.method, sourceCluster}]; turns != nil && name.source == "" {
			m.FailedTurns = turns.FailedTurns
		}
		h := seconds[name]
		m.MeanMillis = activity.ThreeDigits(1000 * h.Sum / float64(max(h.Count, 1)))
		m.P50Millis = activity.ThreeDigits(1000 * activity.Quantile(h, 0.5))
		m.P99Millis = activity.ThreeDigits(1000 * activity.Quantile(h, 0.99))
		m.HandlerMillis = activity.ThreeDigits(handlers[name])
		m.CallsPerSec = activity.ThreeDigits(m.CallsPerSec)
		m.FailedPerSec = activity.ThreeDigits(m.FailedPerSec)
		t.listed = append(t.listed, *m)
	}
	slices.SortStableFunc(t.listed, func(a, b Method) int {
		return cmp.Or(cmp.Compare(b.FailedPerSec, a.FailedPerSec), cmp.Compare(max(b.Failed, b.FailedTurns), max(a.Failed, a.FailedTurns)),
			cmp.Compare(a.rank(), b.rank()), cmp.Compare(b.P99Millis, a.P99Millis), cmp.Compare(b.HandlerMillis, a.HandlerMillis),
			cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Method, b.Method), cmp.Compare(a.Source, b.Source))
	})
	t.listed = t.listed[:min(len(t.listed), methodsMax)]
	return t.listed
}

// add counts the calls at one node. rate counts that node's calls in the last seconds.
func (m *Method) add(c *apitypes.CallStats, rate activity.Counts, seconds float64) {
	all := activity.CountsOf(c)
	for result, count := range c.Results {
		if result != resultOK && result != attemptOK {
			m.Errors[result] += count
		}
	}
	m.Calls += all.Total()
	if seconds > 0 {
		m.CallsPerSec += float64(rate.Total()) / seconds
	}
	if m.Source == sourceCluster {
		m.FailedTurns += all.Failed
	}
	if m.Source != "" {
		return
	}
	m.Failed += all.Failed
	if seconds > 0 {
		m.FailedPerSec += float64(rate.Failed) / seconds
	}
}

// rank puts tasks after the calls of clients, since they are meant to be slow, unless attempts have failed.
func (m *Method) rank() int {
	switch {
	case m.Source == sourceTask && m.Errors["failed"]+m.Errors["timed_out"] > 0:
		return 0
	case m.Source == "":
		return 1
	}
	return 2
}
