// Package answers checks the answers that simulated clients got against the committed log: the
// history of each actor, stale reads, live queries, and the reported outcomes of requests. It runs
// after the simulation, when the log is complete.
package answers

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/messages"
)

// Audit collects the answers that are not part of the history, and checks all answers at the end.
type Audit struct {
	// Verdicts are those of the histories that are not linearizable.
	Verdicts []consistency.Verdict

	journal  *journal.Journal
	entries  *committed.Log
	stale    []*StaleRead
	outcomes []Outcome
	polls    []*Poll
	// values are the replies of live queries, by digest.
	values map[string]*messages.Reply
}

// New returns an Audit that compares answers with a log.
func New(j *journal.Journal, entries *committed.Log) *Audit {
	return &Audit{journal: j, entries: entries, values: map[string]*messages.Reply{}}
}

// AddStaleRead records an answered stale read.
func (a *Audit) AddStaleRead(s *StaleRead) { a.stale = append(a.stale, s) }

// AddOutcome records the answer to a question about a command's outcome.
func (a *Audit) AddOutcome(o Outcome) { a.outcomes = append(a.outcomes, o) }

// Check checks the stale reads, the polls, the outcomes and the history of each actor. paths are the
// states that the actors went through.
func (a *Audit) Check(paths map[actors.ActorID][]committed.TurnState) {
	checker := consistency.NewChecker(a.entries.Behaviors...)
	committed.SetInitialStates(checker, paths)
	a.checkStaleReads(paths)
	a.checkPolls(paths)
	a.checkOutcomes()
	for _, ops := range a.entries.History.AllByActor() {
		if err := a.checkHistory(checker, ops, paths[ops[0].Actor]); err != nil {
			a.journal.Violate("linearizable", "%v", err)
		}
		if len(a.Verdicts) >= 5 {
			return // enough to look at
		}
	}
}

// searchOps limits the histories that are also searched for an order: a search must not
// take longer than the run.
const searchOps = 250

// searchTimeMax limits the time of these searches in one run.
const searchTimeMax = 500 * time.Millisecond

// patience is the time limit for searching an order of one history.
func patience(checker *consistency.Checker, proved bool) time.Duration {
	if !proved {
		return checker.Timeout
	}
	return min(checker.Timeout, max(searchTimeMax-checker.Spent(), time.Millisecond))
}

// checkHistory checks the history of one actor against its log, if there is one, and by
// searching for any valid order.
func (a *Audit) checkHistory(checker *consistency.Checker, ops []*consistency.Op, path []committed.TurnState) error {
	actor := ops[0].Actor
	logged := !a.entries.Empty()
	var why error
	if logged {
		why = a.entries.Prove(ops, path)
	}
	internal := slices.ContainsFunc(ops, func(op *consistency.Op) bool { return op.Cause != nil })
	if !a.entries.IsSearchable(actor.Kind) || logged && internal && len(ops) > searchOps {
		return why
	}
	v, err := checker.CheckWithin(ops, patience(checker, logged && why == nil))
	switch {
	case err != nil:
		return err
	case v.OK && why == nil || v.Undecided && logged && why == nil:
		return nil
	case v.OK:
		return fmt.Errorf("%s: the history is linearizable, but does not match the log: %w", actor, why)
	case v.Undecided && why == nil:
		return fmt.Errorf("%s: checking %d operations timed out after %v", actor, v.Ops, checker.Timeout)
	}
	a.Verdicts = append(a.Verdicts, v)
	if _, odd := v.Stuck(ops); len(odd) > 0 {
		a.journal.Blame(journal.Culprit{At: time.Duration(odd[0].ReturnTime)})
	}
	if why == nil {
		return fmt.Errorf("%s: no order of its %d operations explains the clients' answers", actor, v.Ops)
	}
	return fmt.Errorf("%s: no order of its %d operations explains the clients' answers: %w", actor, v.Ops, why)
}
