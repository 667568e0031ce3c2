package cmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Every outcome of a call has an exit code, and help explains every exit code.
func TestExitCodes(t *testing.T) {
	want := map[messages.Code]int{
		messages.Code_CODE_UNSPECIFIED:     ExitFailed,
		messages.Code_CODE_OK:              ExitFailed, // as an error it makes no sense
		messages.Code_CODE_REJECTED:        ExitFailed,
		messages.Code_CODE_UNAVAILABLE:     ExitUnavailable,
		messages.Code_CODE_OVERLOADED:      ExitUnavailable,
		messages.Code_CODE_OUTCOME_UNKNOWN: ExitDeadline,
		messages.Code_CODE_NOT_MASTER:      ExitUnavailable,
		messages.Code_CODE_INVALID:         ExitUsage,
		messages.Code_CODE_NOT_FOUND:       ExitNotFound,
		messages.Code_CODE_FAILED:          ExitFailed,
		messages.Code_CODE_SESSION_EXPIRED: ExitFailed,
		messages.Code_CODE_CONFLICT:        ExitFailed,
		messages.Code_CODE_FENCED:          ExitFailed,
		messages.Code_CODE_TOO_EARLY:       ExitFailed, // no client gets it
		messages.Code_CODE_FORBIDDEN:       ExitForbidden,
		messages.Code_CODE_UNAUTHENTICATED: ExitForbidden,
	}
	for number := range messages.Code_name {
		code := messages.Code(number)
		wanted, listed := want[code]
		if !listed {
			t.Errorf("%v has no exit code here", code)
		}
		if got := exit.Code(fmt.Errorf("call: %w", &actors.Error{Code: code})); got != wanted {
			t.Errorf("%v: exit code %d, want %d", code, got, wanted)
		}
	}
	problem := func(status int, code string) error {
		return &nodeapi.ProblemError{Code: code, Status: status}
	}
	for _, test := range []struct {
		err  error
		want int
	}{
		{nil, ExitOK},
		{errors.New("anything"), ExitFailed},
		{exit.Errorf(ExitCheck, "lost"), ExitCheck},
		{fmt.Errorf("dial: %w", client.ErrUnreachable), ExitUnreachable},
		{context.DeadlineExceeded, ExitDeadline},
		{problem(http.StatusForbidden, "forbidden"), ExitForbidden},
		{problem(http.StatusUnauthorized, "unauthorized"), ExitForbidden},
		{problem(http.StatusRequestEntityTooLarge, apitypes.CodeTooLarge), ExitUsage},
		{problem(http.StatusServiceUnavailable, apitypes.CodeNotReady), ExitUnavailable},
		{problem(http.StatusInternalServerError, apitypes.CodeInternal), ExitFailed},
	} {
		if got := exit.Code(test.err); got != test.want {
			t.Errorf("%v: exit code %d, want %d", test.err, got, test.want)
		}
	}
	for code := range ExitCheck + 1 {
		if !strings.Contains(exitCodes, fmt.Sprintf("%d ", code)) {
			t.Errorf("help does not explain exit code %d", code)
		}
	}
}

// Every command has help with an example, and every flag an environment variable.
func TestEveryCommandIsExplained(t *testing.T) {
	root := testApp(term.DefaultProgram).tree
	cli.EveryCommand(root, func(c *cobra.Command) {
		if strings.HasPrefix(c.CommandPath(), "ringmaster help") || strings.HasPrefix(c.CommandPath(), "ringmaster completion") {
			return
		}
		if c.Example == "" || c.Short == "" {
			t.Errorf("%s has no example or no description", c.CommandPath())
		}
		for line := range strings.Lines(c.Long + "\n" + c.Example) {
			if len(strings.TrimRight(line, "\n")) > 78 {
				t.Errorf("help of %s is wider than 78 columns: %s", c.CommandPath(), line)
			}
		}
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if named := strings.Contains(f.Usage, cli.Variable(f.Name)); named == cli.IsOnlyGiven(f) {
				t.Errorf("%s: help names the variable of --%s: %v, want %v", c.CommandPath(), f.Name, named, !named)
			}
		})
	})
}

func TestCommonCommandsExist(t *testing.T) {
	root := testApp(term.DefaultProgram).tree
	for _, name := range commonCommands {
		if c, _, err := root.Find([]string{name}); err != nil || c == root {
			t.Errorf("the help lists %q, which is no command", name)
		}
	}
}

// The documented constants are those that commands exit with.
func TestExportedExitCodes(t *testing.T) {
	exported := []int{
		ExitOK, ExitFailed, ExitUsage, ExitUnreachable, ExitUnavailable,
		ExitNotFound, ExitDeadline, ExitForbidden, ExitCheck, ExitIncomplete,
	}
	used := []int{
		exit.OK, exit.Failed, exit.Usage, exit.Unreachable, exit.Unavailable,
		exit.NotFound, exit.Deadline, exit.Forbidden, exit.Check, exit.Incomplete,
	}
	if !slices.Equal(exported, used) {
		t.Errorf("exported %v, used %v", exported, used)
	}
}
