package workflow

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// planFork checks a fork at its source, which only notes the new ID.
// Its verdict lasts: the steps that it accepts either can't change, or only wait.
func planFork(tx journal.Tx, m *runpb.ForkRequest) (*runpb.ForkPlan, error) {
	state, info := tx.State, tx.State.GetInfo()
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
	if actors.ValidateKey(m.GetNewId()) == nil {
		addRelated(state, tx.Actor().Kind, m.GetNewId())
	}
	return plan, nil
}

// noStep rejects an unknown step. It looks for a similar name among as many of the last steps as a turn may read.
func noStep(tx journal.Tx, j *journal.Journal, name string) error {
	var names []string
	for position, left := j.FunctionSteps()-1, journal.SliceBytes; position >= 0 && left > 0; position-- {
		s := j.Step(tx, position)
		names, left = append(names, s.GetName()), left-journal.ReadBytes-journal.Size(s)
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
