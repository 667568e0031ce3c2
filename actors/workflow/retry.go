package workflow

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func (h handlers) retry(tx journal.Tx, m *runpb.RetryRequest) (*runpb.Info, error) {
	if tx.State.GetInfo() == nil {
		return nil, noRun(tx.Actor())
	}
	if m.GetSkip() && tx.Caller().EndUser {
		return nil, actors.Reject(CodeOperatorsOnly, "end users cannot skip a step of %s", tx.Actor())
	}
	position, err := retried(tx, m)
	if err != nil {
		return nil, err
	}
	takeTurn(h.definition, tx, func(t *turn) {
		switch {
		case position < 0:
		case m.GetSkip():
			t.steps.cancel(position, journal.Skipped, false)
		default:
			t.steps.restart(position)
		}
	})
	return h.reply(tx)
}

// retried returns the position of the step that a retry is about, or -1 if it is about the code of
// a parked run, or about a timer that an operator has discarded.
func retried(tx journal.Tx, m *runpb.RetryRequest) (position int, err error) {
	info := tx.State.GetInfo()
	if info.GetEnded() {
		return 0, actors.Reject(CodeNothingToRetry, "%s has ended as %s; to run it again, fork it, or start a run with another ID",
			tx.Actor(), info.GetStatus())
	}
	if info.GetParked() != nil && m.GetStep() == "" && !m.GetSkip() {
		return -1, nil
	}
	j := load(tx).journal
	if position := openStep(tx, j, m.GetStep()); position >= 0 {
		return position, checkRetry(j.Step(tx, position), m.GetSkip(), tx.State.GetForced())
	}
	switch {
	case m.GetStep() != "":
		return 0, actors.Reject(CodeNothingToRetry, "%s has no open step %.120q", tx.Actor(), m.GetStep())
	case m.GetSkip():
		return 0, actors.Reject(CodeNothingToRetry, "%s has no open compensation", tx.Actor())
	case tx.State.GetWake() != 0 && tx.State.GetWake() <= tx.Now().UnixNano():
		return -1, nil
	}
	return 0, actors.Reject(CodeNothingToRetry, "%s is not parked and has no open compensation; to retry a task, name its step", tx.Actor())
}

// openStep returns the position of the open step with this name, or -1. An empty name means the open compensation.
func openStep(tx journal.Tx, j *journal.Journal, name string) int {
	if position := j.Named(name); position >= 0 && j.Summary(position).Any(journal.IsOpen) {
		return position
	}
	last := j.Len() - 1
	if last >= j.FunctionSteps() && j.Summary(last).Any(journal.IsOpen) && (name == "" || j.Step(tx, last).GetName() == name) {
		return last
	}
	return -1
}

// checkRetry returns why an open step cannot be retried or skipped, or nil.
func checkRetry(s *runpb.Step, skip, forced bool) error {
	switch compensation := s.GetCompensates() != ""; {
	case skip && !compensation && s.GetType() == journal.Call && !forced:
		return actors.Reject(CodeNothingToRetry, "step %q is a call, so it can be skipped only after a forced cancellation", s.GetName())
	case skip && !compensation && s.GetType() != journal.Call:
		return actors.Reject(CodeNothingToRetry, "step %q is not a compensation, so it cannot be skipped", s.GetName())
	case s.GetCancelSent():
		return actors.Reject(CodeNothingToRetry, "step %q was canceled, and the run only waits until it has stopped", s.GetName())
	case skip, s.GetType() == journal.Task, compensation && s.GetDueTime() != nil:
		return nil
	}
	return actors.Reject(CodeNothingToRetry, "step %q is an open %s; only tasks and failed compensations can be retried",
		s.GetName(), s.GetType())
}
