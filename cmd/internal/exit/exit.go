// Package exit maps the errors of commands to exit codes. An error either carries its code, or
// gets one from the reply of a node.
package exit

import (
	"context"
	"errors"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Exit codes. Package cmd exports the same values.
const (
	OK          = 0
	Failed      = 1
	Usage       = 2
	Unreachable = 3
	Unavailable = 4
	NotFound    = 5
	Deadline    = 6
	Forbidden   = 7
	Check       = 8
	Incomplete  = 9
)

// Error is an error with an exit code.
type Error struct {
	code int
	err  error
}

func (e *Error) Error() string { return e.err.Error() }

func (e *Error) Unwrap() error { return e.err }

// With adds an exit code to an error.
func With(code int, err error) error { return &Error{code, err} }

// Errorf formats an error with an exit code.
func Errorf(code int, format string, args ...any) error {
	return &Error{code, fmt.Errorf(format, args...)}
}

// Code returns the exit code for an error of a command that ran. A code from [With] or
// [Errorf] overrides the code of an error with a CommandExitCode method.
func Code(err error) int {
	var explicit *Error
	var coded interface{ CommandExitCode() int }
	var call *actors.Error
	switch {
	case err == nil:
		return OK
	case errors.As(err, &explicit):
		return explicit.code
	case errors.As(err, &coded):
		return coded.CommandExitCode()
	case errors.Is(err, client.ErrUnreachable):
		return Unreachable
	case errors.As(err, &call):
		return OfReply(actors.CodeName(call.Code))
	case errors.Is(err, context.DeadlineExceeded):
		return Deadline
	}
	return Failed
}

// OfReply returns the exit code for the code of a call.
func OfReply(code string) int {
	switch code {
	case actors.CodeName(messages.Code_CODE_INVALID), apitypes.CodeTooLarge, apitypes.CodeMethodNotAllowed:
		return Usage
	case actors.CodeName(messages.Code_CODE_UNAVAILABLE), actors.CodeName(messages.Code_CODE_NOT_MASTER),
		actors.CodeName(messages.Code_CODE_OVERLOADED), apitypes.CodeNotReady:
		return Unavailable
	case actors.CodeName(messages.Code_CODE_NOT_FOUND):
		return NotFound
	case actors.CodeName(messages.Code_CODE_OUTCOME_UNKNOWN), apitypes.CodeConditionNotMet:
		return Deadline
	case actors.CodeName(messages.Code_CODE_FORBIDDEN), actors.CodeName(messages.Code_CODE_UNAUTHENTICATED):
		return Forbidden
	}
	return Failed
}
