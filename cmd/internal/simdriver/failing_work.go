package simdriver

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/coverage"
)

// requireWorkSucceeds fails if a timer, send or task result needed an operator, and its handler completed in no run.
// Work that fails only for some inputs is a warning.
func (s *Summary) requireWorkSucceeds() {
	if s.Failure != nil || s.Unfinished != nil {
		return
	}
	for _, w := range s.Coverage.WarningDetails {
		if w.Code != "failing_work" || !neverCompleted(s.Coverage, w.Kind, w.Handler) {
			continue
		}
		same := func(other coverage.Warning) bool { return other.Text == w.Text }
		for _, name := range s.Scenarios {
			if r := s.traces[runID{w.Seed, name}]; r != nil && slices.ContainsFunc(r.Coverage.WarningDetails, same) {
				s.Failure = failureOf(r, fmt.Sprintf("%s, and it succeeded in no run. %s: %s. %s", w.Text, w.Actor, w.Detail, w.Fix))
				s.Failure.ofAllRuns = true
				return
			}
		}
	}
}

// neverCompleted reports whether a handler has failed for all of its timers, or for all of its inputs.
func neverCompleted(c *coverage.Report, kind, handler string) bool {
	if fired, isTimer := c.Effects[coverage.Timer(kind, handler)]; isTimer {
		return fired == 0
	}
	for task := range c.MadeUp {
		if strings.HasPrefix(task, kind+".") {
			return false // the handler may be right to fail for a random result
		}
	}
	m := c.Methods[kind+"."+handler]
	return m != nil && m.Succeeded+m.Discarded == 0 && len(m.Rejected) == 0
}
