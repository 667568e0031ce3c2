package sim

import (
	"slices"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
)

// fewerRequests repeats the failing run from a script of its requests, and omits as many as
// possible.
func (s *shrinker) fewerRequests() {
	cfg, best := s.cfg, s.best
	s.reduceScript()
	if s.cfg.script == nil {
		s.cfg, s.best = cfg, best
	}
	s.cfg.unscripted = cfg.repeat()
}

func (s *shrinker) reduceScript() {
	own := slices.ContainsFunc(s.best.script, func(step journal.ScriptStep) bool { return step.Number > 0 })
	if own && !s.cfg.stableChoices {
		stable := s.cfg
		stable.stableChoices = true
		if !s.fails(stable) {
			return
		}
	}
	steps, culprit := s.best.script, s.best.culprit
	involved := s.best.involved()
	fails := func(steps []journal.ScriptStep) bool {
		c := s.cfg
		c.script = steps
		return s.failsOnce(c)
	}
	if fails([]journal.ScriptStep{}) {
		if own { // the test's own checks don't tolerate refused requests
			s.cfg.script = nil
		}
		return
	}
	for _, unneeded := range []func(journal.ScriptStep) bool{
		func(step journal.ScriptStep) bool { return step.At > culprit.At },
		func(step journal.ScriptStep) bool { return step.Jump == 0 && !slices.Contains(involved, step.Actor()) },
	} {
		if rest := slices.DeleteFunc(slices.Clone(steps), unneeded); len(rest) > 0 && len(rest) < len(steps) && fails(rest) {
			steps = rest
		}
	}
	journal.ReduceScript(steps, fails)
}
