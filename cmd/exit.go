package cmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/cmd/internal/backupflag"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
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

// report prints the error and returns the exit code.
func (a *app) report(ctx context.Context, ran *cobra.Command, err error) int {
	if err == nil {
		return exit.OK
	}
	by, signaled := errors.AsType[signalError](context.Cause(ctx))
	if _, wrapped := errors.AsType[signalError](err); signaled && (wrapped || errors.Is(err, context.Canceled)) {
		fmt.Fprintln(a.Err, by.Error())
		return by.exitCode()
	}
	code := exit.Code(err)
	if _, explicit := errors.AsType[*exit.Error](err); !a.started && !explicit {
		code = exit.Usage // cobra rejected the command line
	}
	message := strings.TrimSpace(err.Error())
	if code == exit.Usage {
		message += a.sources.Origins(message)
	}
	message = a.Pasteable(message)
	fmt.Fprintf(a.Err, "%s %s\n", a.PaintErr(term.Red, "error "+errorIDOf(err, code)+":"), message)
	if code == exit.Usage && !a.started && ran != nil {
		fmt.Fprintf(a.Err, "\nRun '%s --help' for flags and examples.\n", ran.CommandPath())
	}
	return code
}

// storageErrorIDs maps the kinds of storage.Error to error IDs.
var storageErrorIDs = map[storage.Kind]string{
	storage.Failed: api.ErrorIDDisk, storage.InUse: api.ErrorIDDirectoryInUse, storage.Unreadable: api.ErrorIDDirectoryAccess,
	storage.NotOurs: api.ErrorIDForeignDirectory, storage.Corrupt: api.ErrorIDCorruptData, storage.TooNew: api.ErrorIDNewerData,
	storage.DiskFull: api.ErrorIDDiskFull,
}

// knownErrorIDs maps exported errors to error IDs.
var knownErrorIDs = []struct {
	err error
	id  string
}{
	{gossip.ErrNameTaken, api.ErrorIDNameTaken},
	{gossip.ErrNodeIDTaken, api.ErrorIDDuplicateIdentity},
	{gossip.ErrKeyMismatch, api.ErrorIDGossipKey},
	{gossip.ErrOtherCluster, api.ErrorIDOtherCluster},
	{gossip.ErrListen, api.ErrorIDAddressInUse},
	{syscall.EADDRINUSE, api.ErrorIDAddressInUse},
	{syscall.EADDRNOTAVAIL, api.ErrorIDAddressInUse},
	{gossip.ErrConfig, api.ErrorIDConfig},
	{cluster.ErrConfig, api.ErrorIDConfig},
}

// exitErrorIDs maps exit codes to error IDs, for all other errors.
var exitErrorIDs = map[int]string{
	exit.Failed: api.ErrorIDOther, exit.Usage: api.ErrorIDUsage, exit.Unreachable: api.ErrorIDUnreachable,
	exit.Unavailable: api.ErrorIDUnavailable, exit.NotFound: api.ErrorIDNameNotFound, exit.Deadline: api.ErrorIDTimeout,
	exit.Forbidden: api.ErrorIDForbidden, exit.Check: api.ErrorIDCheckFailed, exit.Incomplete: api.ErrorIDCheckFailed,
}

// errorIDOf returns the ID of an error; code is its exit code.
func errorIDOf(err error, code int) string {
	if p, ok := errors.AsType[*nodeapi.ProblemError](err); ok {
		if p.Explain == api.ErrorIDIndexNotReady || p.Explain == api.ErrorIDReplyMissing || p.Explain == api.ErrorIDDiskNearlyFull {
			return p.Explain
		}
		return api.ErrorID(p.Code, len(p.Missing) > 0)
	}
	if errors.Is(err, actors.ErrDiskFull) {
		return api.ErrorIDDiskNearlyFull
	}
	if e, ok := errors.AsType[*actors.Error](err); ok {
		return api.ErrorID(actors.CodeName(e.Code), len(e.Missing) > 0)
	}
	if e, ok := errors.AsType[*storage.Error](err); ok {
		return storageErrorIDs[e.Kind]
	}
	if backupflag.Explains(err) {
		return api.ErrorIDOther // the entries for its exit code are about nodes
	}
	for _, known := range knownErrorIDs {
		if errors.Is(err, known.err) {
			return known.id
		}
	}
	return exitErrorIDs[code]
}
