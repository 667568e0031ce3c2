package sim

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// backupPoints are passed by backups, restores and recoveries, which are tested in
// actors/node and cluster/backup.
var backupPoints = []string{
	"replica.afterRecover", "replica.beforeRecover", "replica.hold", "replica.holdView", "replica.reconcile", "replica.restoreStep",
}

// The lists match the code.
func TestPointsAndProbesAreListed(t *testing.T) {
	points := named(t, regexp.MustCompile(`(?:fault\.(?:Here|Fails)\([^"\n]*|\.At\(|\.[fF]ails\()"([^"]+)"`))
	listed := slices.Concat(Points(), backupPoints)
	for _, prefix := range points {
		// The steps of a change of a group's members have their names after a prefix.
		if strings.HasSuffix(prefix, "-") {
			listed = slices.DeleteFunc(listed, func(name string) bool {
				return strings.HasPrefix(name, prefix) && name != "replica.before-transfer"
			})
		}
	}
	points = slices.DeleteFunc(points, func(name string) bool { return strings.HasSuffix(name, "-") })
	compareNames(t, "fault point", listed, points)
	if n := len(Points()); n < 60 {
		t.Errorf("only %d fault points", n)
	}

	states := named(t, regexp.MustCompile(`(?:fault\.Reached\([^"\n]*|\b[rR]eached(?:If)?\([^"\n]*|\.Probe\()"([^"]+[^ ])"`))
	var names []string
	for _, p := range Probes() {
		names = append(names, p.Name)
	}
	for _, state := range states {
		if !slices.Contains(names, state) {
			t.Errorf("the state %q is in the code but not in the list", state)
		}
	}
	if !slices.IsSorted(names) || !slices.IsSorted(Points()) {
		t.Error("the lists are not sorted by name")
	}
	if len(names) < 100 {
		t.Errorf("only %d states", len(names))
	}
}

// reach collects the states and points that runs reached.
type reach struct {
	probes, points, crashed, failed map[string]int
	// runs counts them, and first has the one in which each state and point was first met.
	runs  int
	first map[string]int
}

func newReach() *reach {
	return &reach{
		probes: map[string]int{}, points: map[string]int{}, crashed: map[string]int{}, failed: map[string]int{}, first: map[string]int{},
	}
}

func (s *reach) add(r *Result) {
	s.runs++
	for _, met := range []map[string]int{r.Probes, r.Points} {
		for name := range met {
			if s.first[name] == 0 {
				s.first[name] = s.runs
			}
		}
	}
	addUp(s.probes, r.Probes)
	addUp(s.points, r.Points)
	addUp(s.failed, r.Failed)
	for _, f := range r.Schedule {
		if _, point, there := strings.Cut(f.What, "crash at "); there && f.Class == FaultCrashPoint {
			s.crashed[point]++
		}
	}
}

// missing returns what was not reached.
func (s *reach) missing() []string {
	var list []string
	for _, p := range Probes() {
		if s.probes[p.Name] == 0 {
			list = append(list, "state never reached: "+p.Name)
		}
	}
	for _, p := range Points() {
		if s.points[p] == 0 {
			list = append(list, "fault point never passed: "+p)
		}
	}
	return list
}

// suites are the runs of a seed: first those that lead to rare states.
func suites(seed uint64) []func() *Result {
	var runs []func() *Result
	for _, r := range rare {
		runs = append(runs, func() *Result { return Run(r.stage(seed)) })
	}
	for _, name := range slices.Sorted(maps.Keys(stages)) {
		runs = append(runs, func() *Result { return Run(stages[name](seed)) })
	}
	runs = append(runs, func() *Result { return Run(moving(seed), nil) }, func() *Result { return Run(swarm(seed), nil) })
	runs = append(runs, func() *Result { return Run(stageMissedSplit(false)(seed)) }, func() *Result { return Run(swarm(seed), fillDisks) })
	runs = append(runs, func() *Result { return Run(stageTransactions(seed)) }, func() *Result { return Run(stageHalls(seed)) })
	runs = append(runs, func() *Result { return Run(stageCircle(seed)) }, func() *Result { return Run(stageLateDeals(seed)) })
	for _, tr := range trials() {
		runs = append(runs, func() *Result { return Run(tr.config(seed), tr.body) })
	}
	return runs
}

// Runs every suite with more and more seeds until each state was reached and each fault
// point passed.
func TestEverythingIsReached(t *testing.T) {
	if *long == 0 {
		t.Skip("takes a long run: make reach")
	}
	sum := newReach()
	began := time.Now()
	enough := func() bool { return len(sum.missing()) == 0 || time.Since(began) > *long }
	for _, seed := range testFlags.List(1, 1000) {
		for _, run := range suites(seed) {
			if enough() {
				break
			}
			before := len(sum.missing())
			r := run()
			sum.add(r)
			if !r.OK() {
				t.Errorf("%s", r)
			}
			if left := sum.missing(); len(left) < before {
				t.Logf("run %d, seed %d: %d still to be reached, such as %q", sum.runs, seed, len(left), left[:min(len(left), 10)])
			}
		}
	}
	t.Logf("%d runs; %d states, %d fault points", sum.runs, len(sum.probes), len(sum.points))
	for _, name := range slices.Sorted(maps.Keys(sum.probes)) {
		t.Logf("%8d %s, first in run %d", sum.probes[name], name, sum.first[name])
	}
	for _, p := range Points() {
		t.Logf("%8d passed %s, first in run %d, %d crashes, %d failures", sum.points[p], p, sum.first[p], sum.crashed[p], sum.failed[p])
	}
	for _, what := range sum.missing() {
		t.Error(what)
	}
}
