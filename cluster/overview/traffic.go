package overview

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// traffic derives rates and latencies from the nodes' counters.
type traffic struct {
	nodes map[string]*nodeTraffic
	// ok and failed count the calls since the first report.
	ok, failed uint64
	// listed are the methods, as of listedAt.
	listed   []Method
	listedAt time.Time
}

// nodeTraffic is what a node ran between its last two reports.
type nodeTraffic struct {
	report *apitypes.NodeReport
	at     time.Time
	// calls are the differences by method, over some seconds.
	calls   map[methodName]callRate
	seconds float64
	waiting int64
	fsync   apitypes.Histogram
}

// methodName identifies a row of the methods; see Method.Source.
type methodName struct{ kind, method, source string }

type callRate struct {
	ok, rejected, retryable, failed uint64
	seconds                         apitypes.Histogram
}

func (c *callRate) add(result string, count uint64) {
	switch result {
	case resultOK, attemptOK:
		c.ok += count
	case resultRejected:
		c.rejected += count
	case "unavailable", "overloaded", "not_master", "outcome_unknown": // the Go client retries these
		c.retryable += count
	default:
		c.failed += count
	}
}

func (c *callRate) total() uint64 { return c.ok + c.rejected + c.retryable + c.failed }

// statsOf returns the figures of a node's methods and tasks.
func statsOf(r *apitypes.NodeReport) map[methodName]*apitypes.CallStats {
	all := map[methodName]*apitypes.CallStats{}
	for source, list := range map[string][]apitypes.CallStats{"": r.Calls, sourceTask: r.Tasks} {
		for i := range list {
			all[methodName{list[i].Kind, list[i].Method, source}] = &list[i]
		}
	}
	for _, h := range r.Status.Handlers {
		all[methodName{h.Kind, h.Method, sourceCluster}] = &apitypes.CallStats{Results: map[string]uint64{resultOK: uint64(h.Turns)}}
	}
	return all
}

const (
	resultOK       = "ok"
	resultRejected = "rejected"
	attemptOK      = "succeeded"
	sourceCluster  = "cluster"
	sourceTask     = "task"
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
	n.calls, n.seconds, n.waiting = map[methodName]callRate{}, seconds, 0
	for name, c := range statsOf(r) {
		n.waiting += c.InFlight
		old := cmp.Or(before[name], &apitypes.CallStats{})
		rate := callRate{seconds: minus(c.Seconds, old.Seconds)}
		for result, count := range c.Results {
			rate.add(result, count-min(count, old.Results[result]))
		}
		if name.source == "" {
			t.ok += rate.ok + rate.rejected
			t.failed += rate.failed
		}
		if rate.total() > 0 {
			n.calls[name] = rate
		}
	}
	if recent := minus(r.Fsync, n.report.Fsync); recent.Count > 0 {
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
			if name.source != "" {
				continue
			}
			l.CallsPerSec += float64(c.total()) / n.seconds
			l.RetryablePerSec += float64(c.retryable) / n.seconds
			l.RejectedPerSec += float64(c.rejected) / n.seconds
			l.FailedPerSec += float64(c.failed) / n.seconds
			all = plus(all, c.seconds)
		}
	}
	l.CallsPerSec = threeDigits(l.CallsPerSec)
	l.RejectedPerSec = threeDigits(l.RejectedPerSec)
	l.FailedPerSec = threeDigits(l.FailedPerSec)
	l.RetryablePerSec = threeDigits(l.RetryablePerSec)
	l.P50Millis = threeDigits(1000 * quantile(all, 0.5))
	l.P99Millis = threeDigits(1000 * quantile(all, 0.99))
	return l
}

// fsync returns a quantile of a node's recent fsync times, in milliseconds.
func (t *traffic) fsync(nodeID string, q float64) float64 {
	if n := t.nodes[nodeID]; n != nil {
		return 1000 * quantile(n.fsync, q)
	}
	return 0
}

// methods lists the methods with the most failures, then the slowest.
func (t *traffic) methods(merged *operator.ClusterStatus, now time.Time) []Method {
	if t.listed != nil && now.Sub(t.listedAt) < methodsPeriod {
		return t.listed
	}
	t.listedAt = now
	found := map[methodName]*Method{}
	seconds := map[methodName]apitypes.Histogram{}
	for _, n := range t.nodes {
		for name, c := range statsOf(n.report) {
			m := found[name]
			if m == nil {
				m = &Method{Kind: name.kind, Method: name.method, Source: name.source, Query: c.Query, Errors: map[string]uint64{}}
				found[name] = m
			}
			m.add(c, n.calls[name], n.seconds)
			seconds[name] = plus(seconds[name], c.Seconds)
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
		h := seconds[name]
		m.MeanMillis = threeDigits(1000 * h.Sum / float64(max(h.Count, 1)))
		m.P50Millis = threeDigits(1000 * quantile(h, 0.5))
		m.P99Millis = threeDigits(1000 * quantile(h, 0.99))
		m.HandlerMillis = threeDigits(handlers[name])
		m.CallsPerSec = threeDigits(m.CallsPerSec)
		m.FailedPerSec = threeDigits(m.FailedPerSec)
		t.listed = append(t.listed, *m)
	}
	slices.SortFunc(t.listed, func(a, b Method) int {
		return cmp.Or(cmp.Compare(b.FailedPerSec, a.FailedPerSec), cmp.Compare(b.Failed, a.Failed), cmp.Compare(a.rank(), b.rank()),
			cmp.Compare(b.P99Millis, a.P99Millis), cmp.Compare(b.HandlerMillis, a.HandlerMillis),
			cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Method, b.Method), cmp.Compare(a.Source, b.Source))
	})
	t.listed = t.listed[:min(len(t.listed), methodsMax)]
	return t.listed
}

// add counts the calls at one node. rate counts that node's calls in the last seconds.
func (m *Method) add(c *apitypes.CallStats, rate callRate, seconds float64) {
	var all callRate
	for result, count := range c.Results {
		all.add(result, count)
		if result != resultOK && result != attemptOK {
			m.Errors[result] += count
		}
	}
	m.Calls += all.total()
	if seconds > 0 {
		m.CallsPerSec += float64(rate.total()) / seconds
	}
	if m.Source == sourceTask { // a failed attempt may be retried
		return
	}
	m.Failed += all.failed
	if seconds > 0 {
		m.FailedPerSec += float64(rate.failed) / seconds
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

// minus returns the values that a histogram gained since an earlier state.
func minus(now, before apitypes.Histogram) apitypes.Histogram {
	if len(before.Counts) != len(now.Counts) || before.Count > now.Count {
		return now
	}
	out := apitypes.Histogram{
		Bounds: now.Bounds, Counts: slices.Clone(now.Counts), Count: now.Count - before.Count, Sum: now.Sum - before.Sum,
	}
	for i := range out.Counts {
		out.Counts[i] -= min(before.Counts[i], out.Counts[i])
	}
	return out
}

// plus adds two histograms with the same bounds.
func plus(a, b apitypes.Histogram) apitypes.Histogram {
	if len(a.Counts) != len(b.Counts) {
		if len(a.Counts) == 0 {
			return b
		}
		return a
	}
	out := apitypes.Histogram{Bounds: a.Bounds, Counts: slices.Clone(a.Counts), Count: a.Count + b.Count, Sum: a.Sum + b.Sum}
	for i := range out.Counts {
		out.Counts[i] += b.Counts[i]
	}
	return out
}

// quantile estimates a quantile: it assumes that values are spread evenly within a bucket.
func quantile(h apitypes.Histogram, q float64) float64 {
	if h.Count == 0 || len(h.Bounds) == 0 {
		return 0
	}
	rank := q * float64(h.Count)
	below, low := 0.0, 0.0
	for i, bound := range h.Bounds {
		if count := float64(h.Counts[i]); count >= rank && count > below {
			return low + (bound-low)*(rank-below)/(count-below)
		}
		below, low = float64(h.Counts[i]), bound
	}
	return low // above the highest bound
}
