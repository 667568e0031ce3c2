// Package warnings finds likely mistakes of a program in the committed turns of a run. It needs no
// code from the user, and nothing but the log, so simulations and chaos runs share it.
//
// Most checks are heuristics. They record suspicions, and the facts that refute them; package coverage
// decides once it has all runs. When in doubt, a check stays silent: users stop reading warnings that
// correct code causes. docs/guides/simulate.md lists the warnings.
package warnings

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// The codes of warnings, which are part of the JSON output.
const (
	codeChangedRetry  = "changed_retry"
	codeStaleTimer    = "stale_timer"
	codeEndlessRun    = "endless_run"
	codeLostRejection = "unhandled_rejection"
	codeLostFailure   = "unhandled_failure"
	codeFailingWork   = "failing_work"
	codeParkedRun     = "parked_run"
	codeEmptyChild    = "empty_child"
	codeGrowth        = "unbounded_growth"
)

// casesMin is the number of cases that a suspicion needs if one could be a coincidence.
const casesMin = 3

// checker collects the evidence of one run.
type checker struct {
	coverage.Evidence
	log       *committed.Log
	seed      uint64
	behaviors map[string]*actors.Behavior
}

// check adds what f finds to the log's coverage.
func check(log *committed.Log, seed uint64, f func(c *checker)) {
	c := &checker{log: log, seed: seed, behaviors: log.BehaviorsOf(committed.NewRelease)}
	f(c)
	log.Coverage.Warn(c.Evidence)
}

// Check adds the warnings of a run to the log's coverage. Call it once, after the run has settled.
// The seed is for the examples; pass 0 if the run has none.
func Check(log *committed.Log, seed uint64) {
	check(log, seed, func(c *checker) {
		c.checkUnhandled()
		c.checkRetries()
		c.checkTimers()
		c.checkWatches()
		c.checkRuns(log.Actors())
	})
}

// Discarded warns about work that an operator had to discard. A send with IfRejected would have ended by itself.
func Discarded(log *committed.Log, seed uint64, f *messages.FailingWork) {
	actor := actors.ActorID{Kind: f.GetKind(), Key: f.GetKey()}
	if log.EndsByItself(f) {
		return
	}
	check(log, seed, func(c *checker) {
		c.warn(actor, coverage.Warning{
			Code: codeFailingWork, Handler: f.GetMethod(), Detail: schema.Clip(f.GetReason(), detailMax),
			Text: fmt.Sprintf("%s.%s kept failing for a timer, send or task, which needs an operator", f.GetKind(), f.GetMethod()),
			Fix:  "Fix the handler, or return actors.Reject to drop the work.",
		})
	})
}

// warn records a case that nothing can refute.
func (c *checker) warn(example actors.ActorID, w coverage.Warning) { c.suspect(example, w, 0) }

// suspect records a case of a warning that needs this many, and that each of the facts refutes.
func (c *checker) suspect(example actors.ActorID, w coverage.Warning, needs int, unless ...string) {
	w.Kind = example.Kind
	w.Actor = example.String()
	w.Seed = c.seed
	c.Suspect(coverage.Suspicion{Warning: w, Needs: needs, Unless: unless})
}
