package workflow

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// planFork checks a fork at its source, which only notes the new ID.
// Its verdict lasts: the steps that it accepts either can't change, or only wait.
func planFork(tx journal.Tx, m *runpb.ForkRequest) (*runpb.ForkPlan, error) {
	state := tx.State
	info := tx.State.GetInfo()
	switch err := checkMayFork(tx); {
	case err != nil:
		return nil, err
	case info == nil:
		return nil, noRun(tx.Actor())
	case info.GetForkedFrom().GetCopying():
		return nil, actors.Reject(CodeCannotFork, "%s has not copied all steps of its source; fork %q instead",
			tx.Actor(), info.GetForkedFrom().GetId())
	}
	plan := &runpb.ForkPlan{
		Nonce: state.GetNonce(), Seed: seedOf(state), Round: info.GetRound(), RoundTime: state.GetRoundTime(),
		Input: state.GetInput().GetValue(), Revision: state.GetRevision(), Attributes: inheritedAttributes(state),
		OriginId: originID(state), GuardsId: !m.GetAcceptNewId(),
	}
	j := load(tx).journal
	steps := j.FunctionSteps()
	if m.GetStep() != "" {
		steps = j.Named(m.GetStep())
		if steps < 0 {
			return nil, noStep(tx, j, m.GetStep())
		}
		plan.StepTime = j.Step(tx, steps).GetStartTime()
	}
	if position, cause := firstUncopyable(j, info.GetEnded()); position < steps {
		name := j.Step(tx, position).GetName()
		return nil, actors.Reject(CodeCannotFork, "step %q of %s cannot be copied: %s. Fork from %q instead, which runs it again",
			name, tx.Actor(), obstacle(j.Summary(cause), j.Step(tx, cause), cause != position), name)
	}
	plan.Origin = &runpb.ForkOrigin{Id: tx.Actor().Key, Step: m.GetStep(), Steps: uint32(steps)}
	if steps < j.FunctionSteps() && !m.GetRepeatItems() {
		plan.Resumed = resumable(tx, j, steps)
		plan.Origin.KeptItems = plan.GetResumed().GetDone()
	}
	plan.Origin.Warnings = forkWarnings(tx, j, plan.GetOrigin())
	if !m.GetDryRun() && actors.ValidateKey(m.GetNewId()) == nil {
		addRelated(state, tx.Actor().Kind, m.GetNewId())
	}
	return plan, nil
}

// resumable returns the items of the step at a position, if it is a map that has ended with only some of its results, and
// no compensation reverts those.
func resumable(tx journal.Tx, j *journal.Journal, position int) *runpb.Items {
	items := proto.CloneOf(j.Step(tx, position).GetItems())
	if items.GetMark() == 0 || j.Summary(position).Any(journal.IsOpen) {
		return nil
	}
	for other := range j.FunctionSteps() {
		m := j.Summary(other)
		reverts := m.Any(journal.IsCompensated) || (m.Any(journal.HasUndo) && !tx.State.GetInfo().GetEnded())
		if reverts && (other == position || !m.Any(journal.IsExternal)) {
			return nil
		}
	}
	if inherited := tx.State.GetResumed(); inherited.GetMark() == items.GetMark() {
		items.Done += inherited.GetDone()
	}
	if items.GetDone() == 0 || items.GetDone() == items.GetTotal() {
		return nil
	}
	return items
}

// forkWarnings describes where a fork may differ from a continuation of its source.
func forkWarnings(tx journal.Tx, j *journal.Journal, origin *runpb.ForkOrigin) (warnings []string) {
	copiesEffects := tx.State.GetInfo().GetRound() > 1
	var repeated, maps, children int
	for position := range j.FunctionSteps() {
		switch m := j.Summary(position); {
		case position < int(origin.GetSteps()):
			copiesEffects = copiesEffects || m.Any(journal.IsExternal)
		case m.Any(journal.IsChild):
			children++
		case m.Any(journal.IsCompensated), position == int(origin.GetSteps()) && origin.GetKeptItems() > 0:
		case m.Any(journal.HasResults):
			maps++
		case position > int(origin.GetSteps()) && m.Any(journal.IsExternal) && m.Any(journal.IsDone):
			repeated++
		}
	}
	warnIf := func(holds bool, format string, args ...any) {
		if holds {
			warnings = append(warnings, fmt.Sprintf(format, args...))
		}
	}
	warnIf(copiesEffects && !tx.State.GetIdUnread(), "earlier steps may have used r.ID(), which is no longer %q in the fork; "+
		"a function that names an order or an actor after its run needs r.OriginID()", origin.GetId())
	warnIf(maps > 0, "the fork repeats the finished items of %s, with new task IDs", english.Count(maps, "map"))
	warnIf(repeated > 0, "the fork repeats %s that the source has finished and not compensated", english.Count(repeated, "later step"))
	warnIf(children > 0, "the fork starts %s again; with the same ID, a new child replaces one that has ended, "+
		"and fails while the old one is open", english.Count(children, "child run"))
	return warnings
}

// noStep rejects an unknown step. It looks for a similar name among as many of the last steps as a turn may read.
func noStep(tx journal.Tx, j *journal.Journal, name string) error {
	var names []string
	left := journal.SliceBytes
	for position := j.FunctionSteps() - 1; position >= 0 && left > 0; position-- {
		s := j.Step(tx, position)
		names = append(names, s.GetName())
		left = left - journal.ReadBytes - journal.Size(s)
	}
	advice := "To fork at a step that has not started, copy all steps"
	if near := actors.Nearest(name, names); near != "" {
		advice = fmt.Sprintf("Did you mean %q?", near)
	}
	return actors.Reject(CodeCannotFork, "the function of %s has started no step %.120q. %s", tx.Actor(), name, advice)
}

// firstUncopyable returns the position of the first step whose effect a fork cannot rely on, or the number of steps.
// cause is that position too, or else that of a step from [Run.Compensate]. Such a step doesn't say what it
// reverts, so it counts against all external steps since the commit before it.
func firstUncopyable(j *journal.Journal, ended bool) (first, cause int) {
	lastCommit := j.FunctionSteps() - 1
	for lastCommit >= 0 && !j.Summary(lastCommit).Any(journal.IsCommit) {
		lastCommit--
	}
	first = j.FunctionSteps()
	firstExternal := -1
	for position := range j.FunctionSteps() {
		m := j.Summary(position)
		if m.Any(journal.IsCommit) {
			firstExternal = -1
		} else if m.Any(journal.IsExternal) && firstExternal < 0 {
			firstExternal = position
		}
		mayRevert := !ended && position > lastCommit && m.Any(journal.HasUndo) && m.Any(journal.RunsTasks|journal.IsDone)
		if !m.Any(journal.IsCompensated) && !mayRevert && !unfinished(m) {
			continue
		}
		affected := position
		if !m.Any(journal.IsExternal) && firstExternal >= 0 {
			affected = firstExternal
		}
		if affected < first {
			first, cause = affected, position
		}
	}
	return first, cause
}

// unfinished reports whether an external step is open, was interrupted, or was skipped.
func unfinished(m journal.Summary) bool {
	return m.Any(journal.IsExternal) && (!m.Ended() || !m.Any(journal.IsDone|journal.IsCanceled|journal.HasFailure))
}

// obstacle describes the cause from firstUncopyable. indirect is set if the cause is a later step.
func obstacle(m journal.Summary, s *runpb.Step, indirect bool) string {
	switch compensated := m.Any(journal.IsCompensated); {
	case indirect && compensated:
		return fmt.Sprintf("the compensation of step %q may have reverted it", s.GetName())
	case indirect:
		return fmt.Sprintf("the run is open, and the compensation of step %q may still revert it", s.GetName())
	case compensated:
		return "the run has compensated it"
	case unfinished(m):
		return fmt.Sprintf("it is %s, so its effect is unknown", s.GetStatus())
	}
	return "the run is open, and may still compensate it"
}
