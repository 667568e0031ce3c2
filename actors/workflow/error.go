package workflow

import (
	"errors"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// The statuses of a run.
const (
	// StatusRunning means that the function waits for a step.
	StatusRunning = "running"
	// StatusParked means that the program cannot continue the run; see [runpb.Parked].
	StatusParked = "parked"
	// StatusCompensating means that the run has failed, was canceled or timed out, and is ending. It is also the
	// status while the compensation of a loser fails; see [Future].
	StatusCompensating = "compensating"
	// StatusCompleted means that the function has returned a result.
	StatusCompleted = "completed"
	// StatusFailed means that the function has returned an error, and the compensations have run.
	StatusFailed = "failed"
	// StatusCanceled means that the run was canceled, and the compensations have run.
	StatusCanceled = "canceled"
	// StatusTimedOut means that the [Deadline] has passed, and the compensations have run.
	StatusTimedOut = "timed_out"
)

// The codes of rejections and of [Error], besides the codes of tasks and called actors.
const (
	// CodeNoRun means that no run has this ID, or that its [Retention] is over.
	CodeNoRun = "no_run"
	// CodeAlreadyStarted means that a run with this ID was started with another input or, for a child,
	// already exists.
	CodeAlreadyStarted = "already_started"
	// CodeEnded means that the run takes no signals: its function has returned, or it is compensating or past its deadline.
	CodeEnded = "ended"
	// CodeNotEnded means that the run must end first.
	CodeNotEnded = "not_ended"
	// CodeTooLarge means that a message exceeds [MessageBytesMax], or a run another limit.
	CodeTooLarge = "too_large"
	// CodeTooManySignals means that [SignalsMax] signals already wait for a step.
	CodeTooManySignals = "too_many_signals"
	// CodeNothingToRetry means that the run has nothing that a retry could start.
	CodeNothingToRetry = "nothing_to_retry"
	// CodeCannotFork means that a run cannot be forked at this step. In the failure of a fork, it means that the
	// source was deleted or started a new round during the copy.
	CodeCannotFork = "cannot_fork"
	// CodeOperatorsOnly means that an end user has tried something that only backends and operators may do.
	CodeOperatorsOnly = "operators_only"
	// CodeCanceled means that the step or run was canceled.
	CodeCanceled = "canceled"
	// CodeTimedOut means that the run's [Deadline] has passed.
	CodeTimedOut = "timed_out"
)

// The codes of a parked run, besides CodeTooLarge.
const (
	parkedMismatch  = "mismatch"
	parkedVersion   = "unknown_version"
	parkedPanic     = "panic"
	parkedDuplicate = "duplicate_step"
	parkedInvalid   = "invalid"
)

// Error is the failure of a step or a run. [actors.RejectionOf] returns its code and message.
type Error struct {
	// Status is how the run has ended. It is empty in the error of a step.
	Status string
	// Step is the name of the step that failed, if any.
	Step string
	// Code is the code of the rejection or of the task's failure, or a code of this package.
	Code    string
	Message string
}

// Error returns the step, the message, and the code unless it only says that something failed.
func (e *Error) Error() string {
	text := e.Message
	if e.Code != actors.FailureError {
		text = e.Code + ": " + text
	}
	if e.Step != "" {
		text = fmt.Sprintf("%s %q: %s", errtext.Step, e.Step, text)
	}
	if e.Status == StatusFailed {
		text = "the run failed: " + text
	}
	return text
}

// Unwrap returns the error as a rejection.
func (e *Error) Unwrap() error { return actors.Reject(e.Code, "%s", e.Message) }

// failureOf converts the error that a function has returned. Context that the function has added by
// wrapping stays in the message.
func failureOf(err error) *runpb.Failure {
	code := actors.FailureError
	message := err.Error()
	step := ""
	if e, ok := errors.AsType[*Error](err); ok {
		code, step = e.Code, e.Step
		if message == e.Error() {
			message = e.Message
		}
	} else if e, ok := errors.AsType[*actors.Error](err); ok && actors.RejectionOf(e) != nil {
		r := actors.RejectionOf(e)
		code = r.GetCode()
		if message == e.Error() {
			message = r.GetMessage()
		}
	}
	return &runpb.Failure{Code: storedText(code), Message: storedText(message), Step: storedText(step)}
}

// storedText makes a text fit for the journal: valid UTF-8 of limited size.
func storedText(s string) string { return actors.ErrorText(s, textBytesMax) }

func parkedf(code, step, format string, args ...any) *runpb.Parked {
	return &runpb.Parked{Code: code, Step: storedText(step), Reason: storedText(fmt.Sprintf(format, args...))}
}

func noRun(id actors.ActorID) error {
	return actors.Reject(CodeNoRun, "%s has no run %q; it was never started, or has been deleted after its retention", id.Kind, id.Key)
}

func (l limits) tooLarge(what string, size int) string {
	return fmt.Sprintf("%s has %d bytes, more than the %d that workflow.MessageBytesMax allows; "+
		"keep large data in an actor or another store, and pass its key%s",
		what, size, l.messageBytes, l.advice)
}

func (l limits) journalFull(what string) string {
	return fmt.Sprintf("with this %s, the journal would have more than %d bytes%s", what, l.resultsBytes, l.advice)
}
