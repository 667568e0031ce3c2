package sim

import (
	"flag"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// EachSeed runs test as a subtest for each of n seeds, or for one with -short. The Config
// has the seed and random faults; test adds what it needs, at least the Behaviors, and
// passes the Config to [Test].
//
// Every test binary that imports this package has the flags -sim.seeds, to run more seeds,
// -sim.seed, to repeat one, and the others of [Flags].
func EachSeed(t *testing.T, n int, test func(t *testing.T, cfg Config)) {
	t.Helper()
	if testing.Short() {
		n = 1
	}
	all := &seedsCoverage{report: coverage.New()}
	t.Cleanup(func() { all.log(t) })
	for _, seed := range testFlags.List(1, n) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			t.Helper()
			test(t, Config{Seed: seed, Faults: Swarm(), seeds: all})
		})
	}
}

// TestScenario runs a scenario with a minute of faults for each of n seeds. For other settings, use
// [EachSeed] and [Config].Scenario.
func TestScenario(t *testing.T, n int, s scenario.Scenario, behaviors ...*actors.Behavior) {
	t.Helper()
	if _, err := scenarios.Trial(s, behaviors); err != nil {
		t.Fatal(err)
	}
	EachSeed(t, n, func(t *testing.T, cfg Config) {
		t.Helper()
		cfg.Scenario = &s
		cfg.Behaviors = scenarios.Behaviors(s, behaviors)
		cfg.Duration = time.Minute
		Test(t, cfg, nil)
	})
}

// seedsCoverage is the coverage of several seeds, which may run as parallel tests.
type seedsCoverage struct {
	mu     sync.Mutex
	report *coverage.Report
	strict bool
}

func (s *seedsCoverage) add(r *Result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.report.Add(r.Coverage)
	s.strict = s.strict || r.cfg.Strict
}

// log reports the verdict of a test that has not failed.
func (s *seedsCoverage) log(t testing.TB) {
	t.Helper()
	parts := []string{s.report.Scope()}
	for _, lines := range [][]string{s.report.Table(), s.report.Basis(), s.report.Findings()} {
		if len(lines) > 0 {
			parts = append(parts, strings.Join(lines, "\n"))
		}
	}
	text := strings.Join(parts, "\n\n")
	switch {
	case t.Failed() || len(s.report.Methods) == 0:
	case len(s.report.Missing()) == 0:
		t.Logf("SOUND  %s", text)
	case s.strict:
		t.Errorf("INCOMPLETE  %s", text)
	default:
		t.Logf("INCOMPLETE  %s", text)
	}
}

// testFlags are the flags of the test binary; a program that is no test has none of them.
var testFlags = registerTestFlags()

func registerTestFlags() *Flags {
	f := &Flags{}
	if testing.Testing() {
		f.Register(flag.CommandLine)
	}
	return f
}
