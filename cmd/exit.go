package cmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/machine"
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
  9 verification incomplete   130, 143 killed by a second signal`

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
	message := noderun.WithoutFieldNames(strings.TrimSpace(err.Error()))
	if code == exit.Usage {
		message += a.sources.Origins(message)
	}
	if errorIDOf(err, code) == apitypes.ErrorIDUnauthenticated && ran != nil && lacksToken(ran) {
		message += "\nno token was sent; " + nodeapi.TokenAdvice + "\nif you use a client certificate, it may be revoked"
	}
	message = a.Pasteable(certdir.HideSecrets(message))
	fmt.Fprintf(a.Err, "%s %s\n", a.PaintErr(term.Red, "error "+errorIDOf(err, code)+":"), message)
	if code == exit.Usage && !a.started && ran != nil {
		fmt.Fprintf(a.Err, "\nRun '%s --help' for flags and examples.\n", ran.CommandPath())
	}
	return code
}

// lacksToken reports whether a command takes a token, and has none.
func lacksToken(c *cobra.Command) bool {
	file, err := c.Flags().GetString("token-file")
	return err == nil && file == "" && strings.TrimSpace(os.Getenv(nodeapi.TokenVariable)) == ""
}

// storageErrorIDs maps the kinds of storage.Error to error IDs.
var storageErrorIDs = map[storage.Kind]string{
	storage.Failed: apitypes.ErrorIDDisk, storage.InUse: apitypes.ErrorIDDirectoryInUse,
	storage.Unreadable: apitypes.ErrorIDDirectoryAccess,
	storage.NotOurs:    apitypes.ErrorIDForeignDirectory,
	storage.Corrupt:    apitypes.ErrorIDCorruptData, storage.TooNew: apitypes.ErrorIDNewerData,
	storage.DiskFull: apitypes.ErrorIDDiskFull,
}

// knownErrorIDs maps exported errors to error IDs.
var knownErrorIDs = []struct {
	err error
	id  string
}{
	{gossip.ErrNameTaken, apitypes.ErrorIDNameTaken},
	{gossip.ErrNodeIDTaken, apitypes.ErrorIDDuplicateIdentity},
	{gossip.ErrKeyMismatch, apitypes.ErrorIDGossipKey},
	{gossip.ErrOtherCluster, apitypes.ErrorIDOtherCluster},
	{gossip.ErrListen, apitypes.ErrorIDAddressInUse},
	{gossip.ErrConfig, apitypes.ErrorIDConfig},
	{cluster.ErrConfig, apitypes.ErrorIDConfig},
}

// exitErrorIDs maps exit codes to error IDs, for all other errors.
var exitErrorIDs = map[int]string{
	exit.Failed: apitypes.ErrorIDOther, exit.Usage: apitypes.ErrorIDUsage, exit.Unreachable: apitypes.ErrorIDUnreachable,
	exit.Unavailable: apitypes.ErrorIDUnavailable, exit.NotFound: apitypes.ErrorIDNameNotFound, exit.Deadline: apitypes.ErrorIDTimeout,
	exit.Forbidden: apitypes.ErrorIDForbidden, exit.Check: apitypes.ErrorIDCheckFailed, exit.Incomplete: apitypes.ErrorIDCheckFailed,
}

// errorIDOf returns the ID of an error; code is its exit code.
func errorIDOf(err error, code int) string {
	if p, ok := errors.AsType[*nodeapi.ProblemError](err); ok {
		if p.Explain == apitypes.ErrorIDIndexNotReady || p.Explain == apitypes.ErrorIDReplyMissing ||
			p.Explain == apitypes.ErrorIDDiskNearlyFull {
			return p.Explain
		}
		return apitypes.ErrorID(p.Code, len(p.Missing) > 0)
	}
	if errors.Is(err, actors.ErrDiskFull) {
		return apitypes.ErrorIDDiskNearlyFull
	}
	if e, ok := errors.AsType[*actors.Error](err); ok {
		return apitypes.ErrorID(actors.CodeName(e.Code), len(e.Missing) > 0)
	}
	if e, ok := errors.AsType[*storage.Error](err); ok {
		return storageErrorIDs[e.Kind]
	}
	if cli.IsExplainedBackupError(err) {
		return apitypes.ErrorIDOther // the entries for its exit code are about nodes
	}
	if machine.Is(err, syscall.EADDRINUSE) || machine.Is(err, syscall.EADDRNOTAVAIL) {
		return apitypes.ErrorIDAddressInUse
	}
	for _, known := range knownErrorIDs {
		if errors.Is(err, known.err) {
			return known.id
		}
	}
	return exitErrorIDs[code]
}
