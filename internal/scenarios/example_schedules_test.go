package scenarios

import "testing"

func TestRunsThatPoliciesAllow(t *testing.T) {
	all := schedule{missed: "all"}
	limited := schedule{missed: "all", missedMax: 2}
	once := schedule{missed: "fire_once"}
	skip := schedule{missed: "skip"}
	for name, c := range map[string]struct {
		schedule
		right, wrong []scheduleRun
	}{
		"repeated":        {all, []scheduleRun{{1000, 0}, {2000, 0}}, []scheduleRun{{1000, 0}, {1000, 900}}},
		"lost":            {all, []scheduleRun{{1000, 2500}, {2000, 1500}}, []scheduleRun{{1000, 2500}, {4000, 0}}},
		"over the limit":  {limited, []scheduleRun{{1000, 1999}}, []scheduleRun{{1000, 2000}}},
		"under the limit": {limited, []scheduleRun{{1000, 0}, {5000, 1500}}, []scheduleRun{{1000, 0}, {6000, 500}}},
		"more than once":  {once, []scheduleRun{{1000, 2500}, {4000, 0}}, []scheduleRun{{1000, 2500}, {2000, 1500}}},
		"not skipped":     {skip, []scheduleRun{{1000, 0}, {5000, 10}}, []scheduleRun{{1000, 0}, {2000, 2500}}},
	} {
		if !c.allows(c.right) || c.allows(c.wrong) {
			t.Errorf("%s: want %v allowed and %v not", name, c.right, c.wrong)
		}
	}
}
