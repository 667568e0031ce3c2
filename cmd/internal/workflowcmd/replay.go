package workflowcmd

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func replayCommand(env *cli.Env) *cobra.Command {
	var out cli.Output
	c := &cobra.Command{
		Use:   "replay FILE",
		Short: "Run this program's function against a saved run",
		Long: `Runs the workflow's function against a file from 'ringmaster workflow save',
and shows how far it gets. Steps return their recorded results. The command
needs no cluster, runs no task and has no time limit, so a debugger can stop
in the function. Run.Logger writes to standard error.

The exit code is 8 if the function does not fit the run, or panics.`,
		Example: "  ringmaster workflow replay 1001.run",
		Args:    cli.Between(1, 1, "a file from 'ringmaster workflow save'"),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := out.Check(); err != nil {
				return err
			}
			report, err := replayFile(env, args[0])
			if err != nil {
				return err
			}
			value, err := apitypes.ProtoJSON(report)
			if err == nil {
				err = env.Print(&out, value, replayed{report}.text, cli.Name(report.GetOutcome()))
			}
			if err == nil && report.GetParked() != nil {
				err = exit.Errorf(exit.Check, "this program cannot continue the run")
			}
			return err
		},
	}
	out.AddFlags(c)
	return c
}

func replayFile(env *cli.Env, name string) (*runpb.ReplayReport, error) {
	f, err := os.Open(name)
	if errors.Is(err, os.ErrNotExist) {
		return nil, exit.Errorf(exit.NotFound, "there is no file %q; write one with: ringmaster workflow save KIND/ID FILE", name)
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	report, err := rundebug.Replay(f, env.Behaviors, slog.New(slog.NewTextHandler(env.Err, &slog.HandlerOptions{Level: slog.LevelDebug})))
	if err != nil {
		return nil, fmt.Errorf("replay %q: %w", name, err)
	}
	return report, nil
}

// replayed prints the report of a replay.
type replayed struct{ *runpb.ReplayReport }

func (r replayed) text(p *term.Page) {
	recorded := r.GetRecorded()
	p.Data(fmt.Sprintf("%s  saved as %s  version %d, %s", nodeapi.RunRef{Kind: r.GetKind(), ID: recorded.GetId()},
		painted(p, term.Printable(recorded.GetStatus())), recorded.GetVersion(), term.Quantity(int(recorded.GetSteps()), "step")))
	field(p, "replay", rundebug.Verdict(r.ReplayReport))
	if r.GetOutcome() == rundebug.Continued {
		endField(p, "input", r.GetResult(), nil)
	} else {
		endField(p, "returns", r.GetResult(), r.GetFailure())
	}
	if !r.GetSame() {
		endField(p, "recorded", recorded.GetResult(), recorded.GetFailure())
	}
	if parked := r.GetParked(); parked != nil {
		field(p, "reason", term.Printable(parked.GetReason()))
		stackText(p, parked.GetStack())
	}
}

// endField adds a line with a message or a failure, if there is one.
func endField(p *term.Page, label string, message *anypb.Any, f *runpb.Failure) {
	if f != nil {
		field(p, label, failureText(&nodeapi.RunFailure{Code: f.GetCode(), Message: f.GetMessage(), Step: f.GetStep()}))
	} else if text, err := apitypes.ProtoJSON(message); message != nil && err == nil {
		field(p, label, detailCell(p, messageText(nodeapi.RunMessage{RawMessage: text})))
	}
}

// stackText adds the stack of a panic, if there is one.
func stackText(p *term.Page, stack string) {
	if stack == "" {
		return
	}
	p.Linef("")
	for line := range strings.SplitSeq(strings.TrimSpace(stack), "\n") {
		p.Data(term.Printable(strings.ReplaceAll(line, "\t", "    ")))
	}
}
