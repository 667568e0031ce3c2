package workflows

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// checkCompensations checks that a run compensates after all its other steps, one step at a time. A run that does not
// complete reverts exactly the steps that may have had an effect. Any other round reverts only losers.
func (r *run) checkCompensations(c *change) *violation {
	info := r.state.GetInfo()
	first := slices.IndexFunc(r.steps, func(s *runpb.Step) bool { return s.GetCompensates() != "" })
	ends := info.GetEnded() && !c.before.GetInfo().GetEnded()
	if first < 0 && !ends {
		return nil
	} else if first < 0 {
		first = len(r.steps)
	}
	for i, s := range r.steps {
		if s.GetStatus() == open && (i < len(r.steps)-1 || info.GetEnded()) {
			return violated(guaranteeCompensations, "goes on while step %q is open", s.GetName())
		}
	}
	all := toRevert(r.steps[:first])
	started := r.steps[first:]
	due := slices.Clone(all)
	reverts := r.state.GetFunctionEnded() && info.GetStatus() != Completed
	last := -1 // the index in all of the step that was reverted last
	for n, s := range started {
		i := slices.IndexFunc(due, func(step *runpb.Step) bool { return compensates(s, step) })
		switch isNew := first+n >= len(c.steps); {
		case i < 0, isNew && reverts && i > 0, isNew && !reverts && slices.Index(all, due[i]) < last:
			return violated(guaranteeCompensations, "must revert %q, and runs %q", names(all), names(started))
		case isNew && reverts && r.state.GetOutcome() == "", isNew && !reverts && !r.mayHaveLost(due[i]):
			return violated(guaranteeCompensations, "is %s, and compensates %q", info.GetStatus(), s.GetCompensates())
		}
		last = slices.Index(all, due[i])
		due = slices.Delete(due, i, i+1)
	}
	if ends && !reverts {
		due = slices.DeleteFunc(due, func(s *runpb.Step) bool { return !r.mustBeReverted(s) })
	}
	if ends && len(due) > 0 {
		return violated(guaranteeCompensations, "ends as %s, and has not reverted %q", info.GetStatus(), names(due))
	}
	return nil
}

// mayHaveLost reports whether a step can be a loser. The journal does not show that the function has canceled a step
// after its end, or has read the result of a step that has lost a race.
func (r *run) mayHaveLost(s *runpb.Step) bool {
	won := slices.ContainsFunc(r.steps, func(race *runpb.Step) bool { return race.GetWinner() == s.GetName() })
	return feature.Losers.InRun(r.state) && isExternal(s) && (!won || s.GetStatus() == canceled)
}

// mustBeReverted reports whether a step is certainly a loser whose compensation is not also that of a winner.
func (r *run) mustBeReverted(s *runpb.Step) bool {
	undo := func(s *runpb.Step) *runpb.Action {
		u := s.GetUndo()
		request := &anypb.Any{Value: protocol.CanonicalUntyped(u.GetRequest().GetValue())}
		return &runpb.Action{Kind: u.GetKind(), Key: u.GetKey(), Method: u.GetMethod(), Request: request}
	}
	return feature.Losers.InRun(r.state) && s.GetStatus() == canceled &&
		!slices.ContainsFunc(r.steps, func(other *runpb.Step) bool {
			return other.GetStatus() == done && proto.Equal(undo(other), undo(s))
		})
}

// checkAbandoned checks a task or map whose step a turn ends while its functions may still run. If a compensation of
// the run or its parent can follow, the run must first have told the step to stop, and have waited until its due time.
// s is nil if its round has ended.
func (r *run) checkAbandoned(c *change, s *runpb.Step) *violation {
	if s == nil || s.GetStatus() == open || s.GetCompensates() != "" || !feature.StoppedTasks.InRun(r.state) || r.state.GetForced() {
		return nil
	}
	hasUndo := func(s *runpb.Step) bool { return s.GetUndo() != nil }
	others := r.state.GetInfo().GetParent() != "" || slices.ContainsFunc(c.steps, hasUndo)
	if !hasUndo(s) && (s.GetStatus() == canceled || !others) { // a round that succeeds reverts only the losers themselves
		return nil
	}
	if i := slices.IndexFunc(c.steps, isStopping(s.GetId())); i >= 0 && !s.GetEndTime().AsTime().Before(c.steps[i].GetDueTime().AsTime()) {
		return nil
	}
	return violated(guaranteeStopped, "ends step %q as %s in %s, although its %s has not answered, and a compensation can follow",
		s.GetName(), s.GetStatus(), c.Method, s.GetType())
}

// toRevert returns the steps whose compensations must run, in that order. A task or map may have had its
// effect even if it failed.
func toRevert(steps []*runpb.Step) (due []*runpb.Step) {
	for _, s := range steps {
		if s.GetType() == commit {
			due = nil
		} else if s.GetUndo() != nil && (s.GetStatus() == done || runsTasks(s)) {
			due = append(due, s)
		}
	}
	slices.Reverse(due)
	return due
}

// compensates reports whether c is the compensation of s, and has not ended without success.
func compensates(c, s *runpb.Step) bool {
	undo := s.GetUndo()
	return c.GetCompensates() == s.GetName() && slices.Contains([]string{open, done, skipped}, c.GetStatus()) &&
		c.GetKind() == undo.GetKind() && c.GetKey() == undo.GetKey() &&
		c.GetMethod() == undo.GetMethod() && proto.Equal(c.GetRequest(), undo.GetRequest())
}

func names(steps []*runpb.Step) (list []string) {
	for _, s := range steps {
		list = append(list, s.GetName())
	}
	return list
}
