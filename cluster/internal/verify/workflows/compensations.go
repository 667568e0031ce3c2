package workflows

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages/runpb"
)

// checkCompensations checks that only a run that does not complete compensates, after all its other
// steps, and that it reverts exactly those that may have had an effect.
func (r *run) checkCompensations(*change) *violation {
	first := slices.IndexFunc(r.steps, func(s *runpb.Step) bool { return s.GetCompensates() != "" })
	info := r.state.GetInfo()
	if first < 0 && (!info.GetEnded() || info.GetStatus() == Completed) {
		return nil
	} else if first < 0 {
		first = len(r.steps)
	}
	due, started := toRevert(r.steps[:first]), r.steps[first:]
	if r.state.GetOutcome() == "" || info.GetStatus() == Completed {
		return violated(guaranteeCompensations, "is %s, and compensates %q", info.GetStatus(), names(started))
	}
	for i, s := range r.steps {
		if s.GetStatus() == open && (i < len(r.steps)-1 || info.GetEnded()) {
			return violated(guaranteeCompensations, "goes on while step %q is open", s.GetName())
		}
	}
	inOrder := len(started) <= len(due) && slices.EqualFunc(started, due[:len(started)], reverts)
	if !inOrder || info.GetEnded() && len(started) < len(due) {
		return violated(guaranteeCompensations, "must revert %q, and runs %q", names(due), names(started))
	}
	return nil
}

// toRevert returns the steps whose compensations must run, in that order. A task may have had its
// effect even if it failed.
func toRevert(steps []*runpb.Step) (due []*runpb.Step) {
	for _, s := range steps {
		if s.GetType() == commit {
			due = nil
		} else if s.GetUndo() != nil && (s.GetStatus() == done || s.GetType() == Task) {
			due = append(due, s)
		}
	}
	slices.Reverse(due)
	return due
}

// reverts reports whether c is the compensation of s, and has not ended without success.
func reverts(c, s *runpb.Step) bool {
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
