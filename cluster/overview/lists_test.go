package overview

import (
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestSlowestListsComeFirst(t *testing.T) {
	tr := traffic{nodes: map[string]*nodeTraffic{}}
	now := time.Unix(1000, 0)
	for n := range uint64(2) {
		within := func(index string, seconds float64) apitypes.CallStats {
			return apitypes.CallStats{
				Kind: "user", Method: index, Results: map[string]uint64{"ok": 9 * n, "unavailable": n},
				Seconds: apitypes.Histogram{Bounds: []float64{seconds}, Counts: []uint64{10 * n}, Count: 10 * n},
			}
		}
		now = now.Add(time.Second)
		tr.add(map[string]*apitypes.NodeReport{
			"n1": {Status: &apitypes.Status{}, Lists: []apitypes.CallStats{within("email", 0.001), within("age", 1)}},
			"n2": {
				Status: &apitypes.Status{}, Lists: []apitypes.CallStats{within("age", 1)},
				ListQuestions: []apitypes.CallStats{within("age", 0.1)},
			},
		}, now)
	}
	if methods := tr.methods(&operator.ClusterStatus{}, now); len(methods) > 0 || tr.load(now).CallsPerSec > 0 {
		t.Errorf("lists count as calls: %+v", methods)
	}
	want := []apitypes.ListFigures{
		{Kind: "user", Index: "age", Count: 20, Failed: 2, PerSec: 20, P50Millis: 500, P99Millis: 990},
		{Kind: "user", Index: "age", Questions: true, Count: 10, Failed: 1, PerSec: 10, P50Millis: 50, P99Millis: 99},
		{Kind: "user", Index: "email", Count: 10, Failed: 1, PerSec: 10, P50Millis: 0.5, P99Millis: 0.99},
	}
	if !slices.Equal(tr.lists, want) {
		t.Errorf("got %+v\nwant %+v", tr.lists, want)
	}
}

func TestMistypedFiltersAreNoLists(t *testing.T) {
	tr := traffic{nodes: map[string]*nodeTraffic{}}
	tr.add(map[string]*apitypes.NodeReport{"n1": {Status: &apitypes.Status{}, Lists: []apitypes.CallStats{
		{Kind: "room", Method: "(unknown)", Results: map[string]uint64{"invalid": 3}},
		{Kind: "user", Method: "(unknown)", Results: map[string]uint64{"invalid": 3, "unavailable": 1}},
	}}}, time.Unix(1000, 0))
	want := []apitypes.ListFigures{{Kind: "user", Index: "(unknown)", Count: 1, Failed: 1}}
	if got := tr.slowestLists(); !slices.Equal(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}
