package attempt

import (
	"cmp"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/messages"
)

// Logged reports whether the log records every step of a task. For a task that was created before
// feature level 3, the log records only the end.
func Logged(row *messages.Work) bool { return row.GetUid() != "" }

// TaskOf returns the ID of the task that caused a turn, or 0.
func TaskOf(c *messages.Cause) uint64 {
	return cmp.Or(c.GetWork().GetId(), c.GetReport().GetId(), c.GetUpdate().GetId())
}

// After returns the row of a task after a turn that the task caused, or nil if that turn ends it.
// rejection is the turn's rejection, if any. The result shares memory with row, which does not change.
func After(row *messages.Work, cause *messages.Cause, rejection *messages.Rejection) *messages.Work {
	if cause.GetWork() != nil {
		return nil
	}
	before := row.GetState()
	var state *messages.TaskState
	if u := cause.GetUpdate(); u != nil {
		state = &messages.TaskState{
			Attempt: u.GetAttempt(), Node: u.GetNode(), Failures: u.GetFailures(), RetryAt: u.GetRetryAt(), LastError: u.GetLastError(),
			Checkpoint: before.GetCheckpoint(),
		}
	} else {
		state = shallowCopy(before, &messages.TaskState{})
		state.Reports = cause.GetReport().GetNumber()
		state.ReportRejection = rejection
		if rejection == nil {
			state.Checkpoint = append([]byte{}, cause.GetReport().GetPayload()...) // an empty report is not nil
		}
	}
	next := shallowCopy(row, &messages.Work{})
	next.State = state
	return next
}

// Stopped returns a task's row after a turn has stopped the task. It does not change the row.
func Stopped(row *messages.Work) *messages.Work {
	next := shallowCopy(row, &messages.Work{})
	next.Stopped = true
	return next
}

// shallowCopy is cheaper than proto.Clone, which would copy the task's request at each report.
func shallowCopy[M protoreflect.ProtoMessage](from, to M) M {
	from.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		to.ProtoReflect().Set(field, value)
		return true
	})
	return to
}
