package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/committed"
)

// checkHistories checks the history of each actor.
func (w *World) checkHistories() {
	checker := consistency.NewChecker(w.cfg.Behaviors...)
	if w.points["replica.deliver"] > w.committed.Sends() {
		w.probe(probeRedelivered)
	}
	paths := w.committed.Replay()
	if w.explorer != nil && !w.cfg.AllowOverflow {
		w.committed.CheckOverflows(paths)
	}
	for _, kind := range w.cfg.Unjudged {
		w.committed.Coverage.Unchecked[kind] = "Config.Unjudged names the kind"
	}
	committed.SetInitialStates(checker, paths)
	w.checkStaleReads(paths)
	w.checkOutcomes()
	for _, ops := range w.history.AllByActor() {
		if err := w.checkHistory(checker, ops, paths[ops[0].Actor]); err != nil {
			w.violate("linearizable", "%v", err)
		}
		if len(w.verdicts) >= 5 {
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
func (w *World) patience(checker *consistency.Checker, proved bool) time.Duration {
	if !proved {
		return checker.Timeout
	}
	return min(checker.Timeout, max(searchTimeMax-checker.Spent(), time.Millisecond))
}

// checkHistory checks the history of one actor against its log, if there is one, and by
// searching for any valid order.
func (w *World) checkHistory(checker *consistency.Checker, ops []*consistency.Op, path []committed.TurnState) error {
	actor := ops[0].Actor
	logged := !w.committed.Empty()
	var why error
	if logged {
		why = w.committed.Prove(ops, path)
	}
	internal := slices.ContainsFunc(ops, func(op *consistency.Op) bool { return op.Cause != nil })
	if !w.committed.IsSearchable(actor.Kind) || logged && internal && len(ops) > searchOps {
		return why
	}
	v, err := checker.CheckWithin(ops, w.patience(checker, logged && why == nil))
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
	w.verdicts = append(w.verdicts, v)
	if _, odd := v.Stuck(ops); len(odd) > 0 {
		w.blame(culprit{at: time.Duration(odd[0].ReturnTime)})
	}
	if why == nil {
		return fmt.Errorf("%s: no order of its %d operations explains the clients' answers", actor, v.Ops)
	}
	return fmt.Errorf("%s: no order of its %d operations explains the clients' answers: %w", actor, v.Ops, why)
}
