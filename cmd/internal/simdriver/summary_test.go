package simdriver

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

func TestLowestFailingSeedIsReported(t *testing.T) {
	s := newSummary(4, nil, t.Logf)
	next := s.take([]runID{{seed: 1}, {seed: 2}, {seed: 3}, {seed: 4}})
	for _, seed := range []uint64{3, 1, 2} {
		next()
		r := &result{Seed: seed, Coverage: coverage.New()}
		if seed > 1 {
			r.Violations = []string{"lost"}
		}
		s.add(r)
	}
	if id, more := next(); more {
		t.Errorf("seed %d starts after a failure", id.seed)
	}
	s.end(time.Second)
	if s.Verdict != "broken" || s.Failure.Seed != 2 {
		t.Errorf("verdict %s, failure %+v; want seed 2", s.Verdict, s.Failure)
	}
}

func TestFailureFollowsTheVerdict(t *testing.T) {
	s := newSummary(1, nil, t.Logf)
	s.add(&result{Seed: 1, Coverage: coverage.New(), Violations: []string{"lost"}})
	s.end(time.Second)
	for _, wide := range []bool{false, true} {
		p := new(term.Terminal).Page()
		p.Wide = wide
		s.Print(p)
		lines := strings.Split(p.String(), "\n")
		if !strings.HasPrefix(lines[0], "BROKEN") || lines[2] != "seed 1: lost" || strings.Contains(p.String(), "speed") != wide {
			t.Errorf("with wide %t, the output is\n%s", wide, p)
		}
	}
}

func TestRepeatedSeedMustHaveTheSameTrace(t *testing.T) {
	for trace, broken := range map[uint64]bool{7: false, 8: true} {
		s := newSummary(1, nil, t.Logf)
		s.compare(&result{Seed: 1, Trace: trace}) // the second run may finish first
		s.add(&result{Seed: 1, Trace: 7, Coverage: coverage.New()})
		if s.Repeated != 1 || (s.Failure != nil) != broken {
			t.Errorf("traces 7 and %d: %d repeated, failure %+v", trace, s.Repeated, s.Failure)
		}
	}
}
