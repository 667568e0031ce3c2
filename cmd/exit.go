package cmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/messages"
)

// Exit codes. After a second signal, the code is 128 plus the signal number.
const (
	ExitOK          = 0
	ExitFailed      = 1
	ExitUsage       = 2
	ExitUnreachable = 3
	ExitUnavailable = 4
	ExitNotFound    = 5
	ExitDeadline    = 6
	ExitForbidden   = 7
	ExitCheck       = 8
	ExitIncomplete  = 9

	exitSignal = 128
)

// exitCodes explains the codes in the help text.
const exitCodes = `Exit codes:
  0 success   1 failed or rejected   2 invalid usage or input
  3 no node reachable   4 unavailable: no majority, no master or overloaded
  5 not found   6 timed out   7 forbidden   8 verification failed
  9 verification incomplete (--strict)   130, 143 killed by a second signal`

// exitError is an error with an exit code.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string { return e.err.Error() }
func (e *exitError) Unwrap() error { return e.err }

func exitf(code int, format string, args ...any) error {
	return &exitError{code, fmt.Errorf(format, args...)}
}

// codeOf returns the exit code for an error of a command that ran.
func codeOf(err error) int {
	var exit *exitError
	var problem *problemError
	var call *actors.Error
	switch {
	case err == nil:
		return ExitOK
	case errors.As(err, &exit):
		return exit.code
	case errors.As(err, &problem):
		return exitOfProblem(problem)
	case errors.Is(err, client.ErrUnreachable):
		return ExitUnreachable
	case errors.As(err, &call):
		return exitOfCode(actors.CodeName(call.Code))
	case errors.Is(err, context.DeadlineExceeded):
		return ExitDeadline
	}
	return ExitFailed
}

func exitOfProblem(p *problemError) int {
	if p.status == http.StatusUnauthorized || p.status == http.StatusForbidden {
		return ExitForbidden
	}
	return exitOfCode(p.Code)
}

// exitOfCode returns the exit code for the code of a call.
func exitOfCode(code string) int {
	switch code {
	case actors.CodeName(messages.Code_CODE_INVALID), api.CodeTooLarge, api.CodeMethodNotAllowed:
		return ExitUsage
	case actors.CodeName(messages.Code_CODE_UNAVAILABLE), actors.CodeName(messages.Code_CODE_NOT_MASTER),
		actors.CodeName(messages.Code_CODE_OVERLOADED), api.CodeNotReady:
		return ExitUnavailable
	case actors.CodeName(messages.Code_CODE_NOT_FOUND):
		return ExitNotFound
	case actors.CodeName(messages.Code_CODE_OUTCOME_UNKNOWN):
		return ExitDeadline
	case actors.CodeName(messages.Code_CODE_FORBIDDEN), actors.CodeName(messages.Code_CODE_UNAUTHENTICATED):
		return ExitForbidden
	}
	return ExitFailed
}

// report prints the error and returns the exit code.
func (a *app) report(ctx context.Context, ran *cobra.Command, err error) int {
	if err == nil {
		return ExitOK
	}
	by, signaled := errors.AsType[signalError](context.Cause(ctx))
	if _, told := errors.AsType[signalError](err); signaled && (told || errors.Is(err, context.Canceled)) {
		fmt.Fprintln(a.streams.Err, by.Error())
		return by.exitCode()
	}
	code := codeOf(err)
	var exit *exitError
	if !a.started && !errors.As(err, &exit) {
		code = ExitUsage // cobra rejected the command line
	}
	message := strings.TrimSpace(err.Error())
	if code == ExitUsage {
		message += a.origins(message)
	}
	message = a.pasteable(message)
	fmt.Fprintf(a.streams.Err, "%s %s\n", a.paint(a.streams.Err, red, "error "+errorIDOf(err, code)+":"), message)
	if code == ExitUsage && !a.started && ran != nil {
		fmt.Fprintf(a.streams.Err, "\nRun '%s --help' for flags and examples.\n", ran.CommandPath())
	}
	return code
}
