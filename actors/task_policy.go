package actors

import (
	"context"
	"errors"
	"time"

	"github.com/ringmaster/ringmaster/internal/attempt"
)

// TaskPolicy says how a task runs; see [DoWith]. The zero value means one attempt without a time
// limit. The policy is not stored: a new version of the program applies its own policy to open tasks.
type TaskPolicy struct {
	// MaxAttempts is how many attempts may fail before the task does; 0 means 1. An attempt that a
	// failover interrupts does not count. See also [UnlimitedAttempts].
	MaxAttempts int
	// Backoff is the delay after the first failed attempt; 0 means one second. It doubles after
	// each further failure. Jitter shortens each delay by up to half.
	Backoff time.Duration
	// MaxBackoff limits the delay; 0 means one minute, or Backoff if that is longer.
	MaxBackoff time.Duration
	// Timeout ends the context of an attempt after this time; 0 means no limit.
	Timeout time.Duration
	// Concurrency is how many attempts of this task run on one node at a time, for all actors
	// together; with 0, only the task's share of the node's limit applies, which is at most three quarters.
	// For a limit in the whole cluster, see [Limit].
	Concurrency int
}

// UnlimitedAttempts is the MaxAttempts of a [TaskPolicy] that retries until the task succeeds,
// returns a permanent error or is canceled.
const UnlimitedAttempts = attempt.Unlimited

// Codes of [Tx.Failure] for a task. A task that returns a rejection has that rejection's code.
const (
	// FailureError means that the task returned an error.
	FailureError = attempt.CodeError
	// FailureTimeout means that the task returned an error after the Timeout of its [TaskPolicy].
	FailureTimeout = attempt.CodeTimeout
	// FailurePanic means that the task panicked.
	FailurePanic = attempt.CodePanic
)

// Permanent marks a task's error as not worth a retry: the task fails at once.
// Rejections, from [Reject] or from a call to an actor, are permanent too. Permanent(nil) is nil.
func Permanent(err error) error {
	if err == nil {
		return nil
	}
	return &attempt.Error{Code: attempt.CodeError, Permanent: true, Err: err}
}

// attemptError classifies the error of a task's function for package attempt.
func attemptError(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	if r := RejectionOf(err); r != nil {
		r = storedRejection(r)
		return &attempt.Error{Code: r.GetCode(), Message: r.GetMessage(), Permanent: true, Err: err}
	}
	if _, classified := errors.AsType[*attempt.Error](err); !classified && errors.Is(context.Cause(ctx), attempt.ErrTimeout) {
		if err == ctx.Err() { //nolint:errorlint // only an error that wraps the context's says more than "timed out"
			err = nil
		}
		return attempt.TimedOut(err)
	}
	return err
}
