package workflow

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// redacted replaces the text of an error or a panic, which can quote a secret, in replies to end
// users. Rejections are meant for callers, so they stay.
const redacted = "the cause is hidden from end users"

// request is a command or a query. Asking for its caller stops the subscribers of a live query from
// sharing one evaluation, so the functions below ask only if there is something to hide.
type request interface{ Caller() actors.Caller }

// visibleInfo returns the status that the caller may see. It does not change info.
func visibleInfo(r request, info *runpb.Info) *runpb.Info {
	panicked := info.GetParked().GetCode() == parkedPanic
	if (!panicked && !isError(info.GetFailure()) && !slices.ContainsFunc(info.GetWaiting(), hasError)) || !r.Caller().EndUser {
		return info
	}
	info = proto.CloneOf(info)
	if panicked {
		info.Parked.Reason, info.Parked.Stack = redacted, ""
	}
	if isError(info.GetFailure()) {
		info.Failure.Message = redacted
	}
	redactSteps(r, info.GetWaiting())
	return info
}

// redactSteps removes from steps what the caller may not see.
func redactSteps(r request, steps []*runpb.Step) {
	if !slices.ContainsFunc(steps, hasError) || !r.Caller().EndUser {
		return
	}
	for _, s := range steps {
		for _, f := range []*runpb.Failure{s.GetFailure(), s.GetItems().GetFirstFailure()} {
			if isError(f) {
				f.Message = redacted
			}
		}
	}
}

func hasError(s *runpb.Step) bool {
	return isError(s.GetFailure()) || isError(s.GetItems().GetFirstFailure())
}

// isError reports whether a failure contains the text of an error. A timeout's failure quotes the task's error.
func isError(f *runpb.Failure) bool {
	return f.GetCode() == actors.FailureError || f.GetCode() == actors.FailurePanic || f.GetCode() == actors.FailureTimeout
}
