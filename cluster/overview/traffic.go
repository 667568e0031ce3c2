package overview

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/operator"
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

// nodeTraffic is what a node's clients called between its last two reports.
type nodeTraffic struct {
	report *api.NodeReport
	at     time.Time
	// calls are the differences by method, over some seconds.
	calls   map[methodName]callRate
	seconds float64
	waiting int64
	fsync   api.Histogram
}

type methodName struct{ kind, method string }

type callRate struct {
	ok, rejected, failed uint64
	seconds              api.Histogram
}

const (
	resultOK       = "ok"
	resultRejected = "rejected"
	// methodsMax limits the listed methods, and methodsPeriod is the time between two lists.
	methodsMax    = 100
	methodsPeriod = 5 * time.Second
)

// add takes the newest reports, by node ID.
func (t *traffic) add(reports map[string]*api.NodeReport, now time.Time) {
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
func (t *traffic) compare(n *nodeTraffic, r *api.NodeReport, seconds float64) {
	before := map[methodName]*api.CallStats{}
	if n.report.Status.Started.Equal(r.Status.Started) { // else it was restarted, and counts from 0
		for i := range n.report.Calls {
			c := &n.report.Calls[i]
			before[methodName{c.Kind, c.Method}] = c
		}
	}
	n.calls, n.seconds, n.waiting = map[methodName]callRate{}, seconds, 0
	for i := range r.Calls {
		c := &r.Calls[i]
		n.waiting += c.InFlight
		old := before[methodName{c.Kind, c.Method}]
		if old == nil {
			old = &api.CallStats{}
		}
		rate := callRate{seconds: minus(c.Seconds, old.Seconds)}
		for result, count := range c.Results {
			count -= min(count, old.Results[result])
			switch result {
			case resultOK:
				rate.ok += count
			case resultRejected:
				rate.rejected += count
			default:
				rate.failed += count
			}
		}
		t.ok += rate.ok + rate.rejected
		t.failed += rate.failed
		if rate.seconds.Count > 0 {
			n.calls[methodName{c.Kind, c.Method}] = rate
		}
	}
	if recent := minus(r.Fsync, n.report.Fsync); recent.Count > 0 {
		n.fsync = recent
	}
}

// load returns the load of the whole cluster.
func (t *traffic) load(now time.Time) *Load {
	l := &Load{Time: now.UTC().Truncate(time.Millisecond), OK: t.ok, Failed: t.failed}
	var all api.Histogram
	for _, n := range t.nodes {
		l.Waiting += n.waiting
		for _, c := range n.calls {
			l.CallsPerSec += float64(c.ok+c.rejected+c.failed) / n.seconds
			l.RejectedPerSec += float64(c.rejected) / n.seconds
			l.FailedPerSec += float64(c.failed) / n.seconds
			all = plus(all, c.seconds)
		}
	}
	l.CallsPerSec, l.RejectedPerSec, l.FailedPerSec = threeDigits(l.CallsPerSec), threeDigits(l.RejectedPerSec), threeDigits(l.FailedPerSec)
	l.P50Millis, l.P99Millis = threeDigits(1000*quantile(all, 0.5)), threeDigits(1000*quantile(all, 0.99))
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
	seconds := map[methodName]api.Histogram{}
	for _, n := range t.nodes {
		for i := range n.report.Calls {
			c := &n.report.Calls[i]
			name := methodName{c.Kind, c.Method}
			m := found[name]
			if m == nil {
				m = &Method{Kind: c.Kind, Method: c.Method, Query: c.Query, Errors: map[string]uint64{}}
				found[name] = m
			}
			for result, count := range c.Results {
				m.Calls += count
				if result != resultOK {
					m.Errors[result] += count
				}
			}
			seconds[name] = plus(seconds[name], c.Seconds)
			if rate := n.calls[name]; n.seconds > 0 {
				m.CallsPerSec += float64(rate.ok+rate.rejected+rate.failed) / n.seconds
				m.FailedPerSec += float64(rate.failed) / n.seconds
			}
		}
	}
	handlers := map[methodName]float64{}
	for _, h := range merged.Handlers {
		handlers[methodName{h.Kind, h.Method}] = h.MeanMillis
	}
	t.listed = []Method{}
	for name, m := range found {
		for result, count := range m.Errors {
			if result != resultRejected {
				m.Failed += count
			}
		}
		h := seconds[name]
		m.MeanMillis, m.P50Millis, m.P99Millis = threeDigits(1000*h.Sum/float64(max(h.Count, 1))), threeDigits(1000*quantile(h, 0.5)), threeDigits(1000*quantile(h, 0.99))
		m.HandlerMillis, m.CallsPerSec, m.FailedPerSec = threeDigits(handlers[name]), threeDigits(m.CallsPerSec), threeDigits(m.FailedPerSec)
		t.listed = append(t.listed, *m)
	}
	slices.SortFunc(t.listed, func(a, b Method) int {
		return cmp.Or(cmp.Compare(b.FailedPerSec, a.FailedPerSec), cmp.Compare(b.Failed, a.Failed), cmp.Compare(b.P99Millis, a.P99Millis),
			cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Method, b.Method))
	})
	t.listed = t.listed[:min(len(t.listed), methodsMax)]
	return t.listed
}

// minus returns the values that a histogram gained since an earlier state.
func minus(now, before api.Histogram) api.Histogram {
	if len(before.Counts) != len(now.Counts) || before.Count > now.Count {
		return now
	}
	out := api.Histogram{Bounds: now.Bounds, Counts: slices.Clone(now.Counts), Count: now.Count - before.Count, Sum: now.Sum - before.Sum}
	for i := range out.Counts {
		out.Counts[i] -= min(before.Counts[i], out.Counts[i])
	}
	return out
}

// plus adds two histograms with the same bounds.
func plus(a, b api.Histogram) api.Histogram {
	if len(a.Counts) != len(b.Counts) {
		if len(a.Counts) == 0 {
			return b
		}
		return a
	}
	out := api.Histogram{Bounds: a.Bounds, Counts: slices.Clone(a.Counts), Count: a.Count + b.Count, Sum: a.Sum + b.Sum}
	for i := range out.Counts {
		out.Counts[i] += b.Counts[i]
	}
	return out
}

// quantile estimates a quantile: it assumes that values are spread evenly within a bucket.
func quantile(h api.Histogram, q float64) float64 {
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
