package sim

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
)

// shrinkRuns and shrinkTime limit the search for a smaller failing run, so that a failure is
// reported promptly.
const (
	shrinkRuns = 200
	shrinkTime = 30 * time.Second
)

// Limits of a failed test's log.
const (
	actorsLogged = 8
	linesLogged  = 80
)

// shrunkBefore: the process has already shrunk a failure. One is enough, because it takes
// as long as many runs.
var shrunkBefore atomic.Bool

// Test runs one simulation as a test. The test fails when a guarantee was violated, and
// prints the command that repeats the run. The first failure of a test binary is shrunk:
// Test runs the body again with fewer and fewer faults and requests, so each run must start
// from the same state. The log shows the events of the smallest failing run, and a page for
// a browser draws its history.
//
// Otherwise, it logs the coverage; see [Config].Strict. [EachSeed] calls a test with many seeds.
// A nil body runs generated requests; see [Run].
func Test(t *testing.T, cfg Config, body func(w *World)) *Result {
	t.Helper()
	cfg = testFlags.Apply(cfg)
	if err := cfg.Validate(); err != nil {
		t.Fatal(err)
	}
	r := Run(cfg, body)
	if r.OK() {
		t.Log(r)
		if cfg.seeds != nil {
			cfg.seeds.add(r)
		} else {
			(&seedsCoverage{report: r.Coverage, strict: cfg.Strict}).log(t)
		}
		return r
	}
	if r.Events == 0 { // the cluster has not started, so there is nothing to shrink or show
		t.Error(strings.Join(r.Violations, "\n"))
		return r
	}
	again := func(r *Result) string { return fmt.Sprintf("go test -run '^%s$' %s", t.Name(), r.Repeat) }
	t.Errorf("%s\nrepeat with: %s", r, again(r))
	small := r
	if !shrunkBefore.Swap(true) {
		var why string
		small, why = smallest(cfg, body, r)
		if why != "" {
			t.Logf("not shrunk: %s", why)
		}
	}
	if cfg.Dir == "" {
		cfg.Dir = filepath.Join(os.TempDir(), "ringmaster-sim", strings.Map(causes.FileRune, t.Name()))
	}
	path, err := small.Write(cfg.Dir)
	if small != r {
		t.Logf("smallest failing run, with %s faults and %s requests: %s\nrepeat with: %s",
			reduced(len(small.faultNames()), len(r.faultNames())),
			reduced(small.Requests, r.Requests), small.Violations[0], again(small))
	}
	if names := small.Involved(); len(names) > 0 {
		if more := len(names) - actorsLogged; more > 1 {
			names = append(names[:actorsLogged], fmt.Sprintf("and %d more", more))
		}
		t.Logf("actors involved: %s", strings.Join(names, ", "))
	}
	if lines := small.ChangedBy(); len(lines) > 0 {
		t.Logf("changed by:\n%s", strings.Join(lines, "\n"))
	}
	t.Logf("timeline:\n%s", strings.Join(small.Excerpt(linesLogged), "\n"))
	if err != nil {
		t.Errorf("write the report: %v", err)
		return r
	}
	t.Logf("more in %s", filepath.Join(path, small.Picture()))
	return r
}

// reduced counts what a smaller run has left. It may also have more: without faults, clients get
// through more requests.
func reduced(now, before int) string {
	if now > before {
		return fmt.Sprint(now)
	}
	return fmt.Sprintf("%d of %d", now, before)
}

// smallest shrinks a failed run if it can be repeated.
func smallest(cfg Config, body func(w *World), failed *Result) (small *Result, why string) {
	second := Run(cfg, body)
	switch {
	case second.Trace != failed.Trace:
		return failed, "the same seed gave another run, so the test is not deterministic: see docs/guides/simulate.md"
	case len(second.violated) != len(failed.violated):
		return failed, "a second run violates other guarantees: the test's body keeps state between runs"
	}
	_, small = shrink(cfg, body, shrinkRuns, launchNode, shrinkTime)
	if small.OK() {
		return failed, "the smaller run fails only sometimes"
	}
	return small, ""
}
