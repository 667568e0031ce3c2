package attempt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	// CodeError is the code of an error that a task returned.
	CodeError = "failed"
	// CodeTimeout is the code of an attempt that ran past its timeout.
	CodeTimeout = "timeout"
	// CodePanic is the code of an attempt that panicked.
	CodePanic = "panic"
	// CodeCanceled is the code of a task that a turn has stopped.
	CodeCanceled = "canceled"
	// messageBytesMax limits the stored text of an error, like the message of a rejection.
	messageBytesMax = 1024
)

// ErrTimeout is the cause with which the context of an attempt ends at its timeout.
var ErrTimeout = fmt.Errorf("the attempt ran past the Timeout of its policy: %w", context.DeadlineExceeded)

// ErrStopped is the cause with which the context of a stopped task ends, and the error of such a task.
var ErrStopped error = &Error{Code: CodeCanceled, Permanent: true, Err: errors.New("the task was canceled")}

// OfStopped returns the error with which a stopped task ends, given what its function has returned.
func OfStopped(err error) error {
	if errors.Is(err, context.Canceled) || errors.Is(err, ErrStopped) {
		return ErrStopped
	}
	return err
}

// WithTimeoutError returns a context whose Err is the same as with context.WithTimeout if ErrTimeout has ended it.
func WithTimeoutError(ctx context.Context) context.Context { return timeoutContext{ctx} }

type timeoutContext struct{ context.Context }

// Err implements context.Context.
func (c timeoutContext) Err() error {
	err := c.Context.Err()
	if err != nil && errors.Is(context.Cause(c.Context), ErrTimeout) {
		return context.DeadlineExceeded
	}
	return err
}

// Error is the error of an attempt, with what the rules need to know about it.
type Error struct {
	Code string
	// Message replaces the error's text in the failure, unless it is empty.
	Message string
	// Permanent rules out a retry.
	Permanent bool
	// RetryAfter is the shortest delay before the next attempt.
	RetryAfter time.Duration
	Err        error
	// Stack is the stack of a panic. It is logged, and never stored.
	Stack []byte
}

// Error returns the text of the cause.
func (e *Error) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// RetryAfter returns the delay that an attempt's error asks for, or 0.
func RetryAfter(err error) time.Duration {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.RetryAfter
	}
	return 0
}

// TimedOut is the error of an attempt that ran past its timeout. err is what its function
// returned, or nil if it has not returned.
func TimedOut(err error) error {
	const text = "the attempt timed out (TaskPolicy.Timeout)"
	if err == nil {
		return &Error{Code: CodeTimeout, Err: errors.New(text)}
	}
	return &Error{Code: CodeTimeout, Err: fmt.Errorf("%s: %w", text, err)}
}

// Failure returns the error of an attempt as it is stored and given to handlers: valid UTF-8 of
// limited size. It returns nil for nil.
func Failure(err error) *messages.Rejection {
	if err == nil {
		return nil
	}
	code := CodeError
	text := fmt.Sprint(err) // fmt survives an Error method that panics
	if e, ok := errors.AsType[*Error](err); ok {
		code = e.Code
		text = cmp.Or(e.Message, text)
	}
	text = strings.ToValidUTF8(text, "\uFFFD")
	if len(text) > messageBytesMax {
		text = strings.ToValidUTF8(text[:messageBytesMax], "")
	}
	return &messages.Rejection{Code: code, Message: text}
}
