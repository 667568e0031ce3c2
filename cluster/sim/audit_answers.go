package sim

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
)

// Limits of the searches for an order, which must not take longer than the run.
const (
	// searchOpsMax limits the histories that include sends, timers or tasks.
	searchOpsMax = 250
	// searchTimeMax limits the time of all searches in histories that match the log.
	searchTimeMax = 500 * time.Millisecond
	// verdictsMax limits the histories in a report.
	verdictsMax = 5
)

// checkLater adds the check of an answer that is not part of the history. It runs when the log is complete.
func (env *clientEnv) checkLater(check func(*committed.Answers)) {
	env.laterChecks = append(env.laterChecks, check)
}

// checkAnswers compares all answers with the log. As an independent opinion, it also searches for any order that
// explains each history. paths are the states that the actors went through.
func (f *finalChecks) checkAnswers(paths map[actors.ActorID][]committed.TurnState) {
	log := f.committed
	answers := committed.NewAnswers(log, func(id actors.ActorID) []committed.TurnState { return paths[id] })
	for _, check := range f.clients.laterChecks {
		check(answers)
	}
	answers.Asks()
	searcher := consistency.NewChecker(log.Behaviors...)
	committed.SetInitialStates(searcher, paths)
	logged := !log.Empty() // tests of the simulator replace the engine
	for _, ops := range f.history.AllByActor() {
		matchesLog := logged && answers.History(ops)
		long := len(ops) > searchOpsMax && slices.ContainsFunc(ops, func(op *consistency.Op) bool { return op.Cause != nil })
		if log.IsSearchable(ops[0].Actor.Kind) && (!logged || !long) {
			f.searchOrder(searcher, ops, matchesLog)
		}
		if len(f.verdicts) == verdictsMax {
			return
		}
	}
}

// searchOrder checks that some order of one actor's operations explains their answers.
func (f *finalChecks) searchOrder(searcher *consistency.Checker, ops []*consistency.Op, matchesLog bool) {
	const guarantee = "linearizable"
	timeout := searcher.Timeout
	if matchesLog {
		timeout = min(timeout, max(searchTimeMax-searcher.Spent(), time.Millisecond))
	}
	switch v, err := searcher.CheckWithin(ops, timeout); {
	case err != nil:
		f.journal.Violate(guarantee, "%v", err)
	case v.Undecided && f.committed.Empty():
		f.journal.Violate(guarantee, "%s: checking %d operations timed out after %v", v.Actor, v.Ops, timeout)
	case !v.OK && !v.Undecided:
		f.verdicts = append(f.verdicts, v)
		if _, stuck := v.Stuck(ops); len(stuck) > 0 {
			f.journal.Blame(journal.Culprit{At: time.Duration(stuck[0].ReturnTime)})
		}
		f.journal.Violate(guarantee, "%s: no order of its %d operations explains the clients' answers", v.Actor, v.Ops)
	}
}
