package overview

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestMethodsIncludeWhatOnlyTheClusterRuns(t *testing.T) {
	tr := traffic{nodes: map[string]*nodeTraffic{}}
	now := time.Unix(1000, 0)
	var handlers []apitypes.HandlerStatus
	for n := range uint64(2) {
		handlers = []apitypes.HandlerStatus{
			{Kind: "order", Method: "Place", Turns: int64(n * 7)}, {Kind: "order", Method: "Charged", Turns: int64(n * 5)},
		}
		now = now.Add(time.Second)
		tr.add(map[string]*apitypes.NodeReport{"n1": {
			Status: &apitypes.Status{Handlers: handlers},
			Calls: []apitypes.CallStats{{
				Kind: "order", Method: "Place", Seconds: apitypes.Histogram{Count: n * 11},
				Results: map[string]uint64{"ok": n * 7, "overloaded": n * 2, "not_master": n, "failed": n},
			}},
			Tasks: []apitypes.CallStats{{
				Kind: "order", Method: "Place", Seconds: apitypes.Histogram{Count: n * 9},
				Results: map[string]uint64{"succeeded": n * 5, "failed": n * 4},
			}},
		}}, now)
	}
	var got []string
	for _, m := range tr.methods(&operator.ClusterStatus{Handlers: handlers}, now) {
		got = append(got, fmt.Sprintf("%s %q %d %v/s, failed %d, %v", m.Method, m.Source, m.Calls, m.CallsPerSec, m.Failed, m.Errors))
	}
	want := []string{
		`Place "" 11 11/s, failed 1, map[failed:1 not_master:1 overloaded:2]`,
		`Place "task" 9 9/s, failed 0, map[failed:4]`,
		`Charged "cluster" 5 5/s, failed 0, map[]`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("methods:\n%q, want\n%q", got, want)
	}
	if l := tr.load(now); l.CallsPerSec != 11 || l.OK != 7 || l.Failed != 1 || l.RetryablePerSec != 3 {
		t.Errorf("load: %+v, want only the calls of clients, of which one failed", l)
	}
}

func TestLoadsReachBackAnHour(t *testing.T) {
	var h loads
	start := time.Unix(1_000_000, 0)
	for i := range 2 * 3600 {
		h.add(Load{Time: start.Add(time.Duration(i) * time.Second), CallsPerSec: float64(i % 2 * 100), P99Millis: float64(i % 10)})
	}
	all := h.all()
	first, last := all[0], all[len(all)-1]
	if span := last.Time.Sub(first.Time); span < 59*time.Minute || span > time.Hour || len(all) > 500 {
		t.Errorf("%d loads cover %v", len(all), span)
	}
	if first.CallsPerSec < 49 || first.CallsPerSec > 51 || first.P99Millis != 9 {
		t.Errorf("the oldest load is %+v, want the mean rate and the highest latency", first)
	}
	h.add(Load{Time: last.Time.Add(24 * time.Hour), CallsPerSec: 3})
	if got := h.all(); len(got) != 2 || got[0].CallsPerSec != 3 || got[1].Time.Sub(got[0].Time) != time.Hour {
		t.Errorf("after a day without viewers: %+v, want a flat line", got)
	}
}
