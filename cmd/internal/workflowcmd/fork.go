package workflowcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

func forkCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	var request forkRequest
	var all bool
	c := &cobra.Command{
		Use:   "fork KIND/ID NEW_ID --from STEP",
		Short: "Start a new run from the steps before a chosen one",
		Long: `Starts the run NEW_ID with the input of KIND/ID and its steps before STEP.
These return their recorded results; STEP and all later steps run again, with
the workflow's current version. --all-steps copies all steps, for a run that
is parked before its next one. The command is safe to repeat.

If STEP is a map in which only some items have succeeded, the fork runs only
the others. Read the warnings of --dry-run first: a fork starts at once.

The fork assumes that the copied steps are still in effect, and does not
inherit their compensations. So the command refuses to copy a step that the
original run has compensated or may still compensate, or that has not
finished. It does not change the original run. If that run is still open,
cancel it, or both runs continue.`,
		Example: `  ringmaster workflow fork checkout/1001 1001-b --from ship --dry-run
  ringmaster workflow fork checkout/1001 1001-b --from ship
  ringmaster workflow fork report/march march-b --all-steps`,
		Args: cli.Between(2, 2, "KIND/ID NEW_ID"),
		RunE: func(c *cobra.Command, args []string) error {
			return onRun(c, env, &v, args[0], func(ctx context.Context, r nodeapi.RunReader, run nodeapi.RunRef) (*cli.Result, error) {
				if all == (request.Step != "") {
					return nil, exit.Errorf(exit.Usage,
						"name the first step that runs again with --from, or else use --all-steps\n  see: %s", run.Command("steps"))
				}
				request.NewID = strings.TrimPrefix(args[1], run.Kind+"/")
				return fork(ctx, env, r, run, request)
			})
		},
		ValidArgsFunction: complete(&v.Remote, newestRuns()),
	}
	v.AddRequestFlags(c, cli.CallTimeout, "request timeout")
	c.Flags().StringVar(&request.Step, "from", "", "the first step that runs again")
	c.Flags().BoolVar(&all, "all-steps", false, "copy all steps, instead of those before --from")
	c.Flags().BoolVar(&request.RepeatItems, "repeat-items", false, "run all items of the map at --from again")
	c.Flags().BoolVar(&request.AcceptNewID, "accept-new-id", false, "let new steps get NEW_ID where copied ones got ID")
	c.Flags().BoolVar(&request.DryRun, "dry-run", false, "show what the fork would keep and repeat, and start nothing")
	cli.DisableVariables(c.Flags(), "from", "all-steps", "repeat-items", "accept-new-id", "dry-run")
	return c
}

// forkRequest is a runpb.ForkRequest. Nodes of earlier releases take it unless it has an option.
type forkRequest struct {
	NewID       string `json:"newId"`
	Step        string `json:"step"`
	RepeatItems bool   `json:"repeatItems,omitempty"`
	AcceptNewID bool   `json:"acceptNewId,omitempty"`
	DryRun      bool   `json:"dryRun,omitempty"`
}

func fork(ctx context.Context, env *cli.Env, r nodeapi.RunReader, source nodeapi.RunRef, request forkRequest) (*cli.Result, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	run := nodeapi.RunRef{Kind: source.Kind, ID: request.NewID}
	info, err := (&change{run: source, path: "/fork", body: string(body), ifUnknown: safeToRepeat}).send(ctx, r.Nodes)
	if rejection(err) == workflow.CodeAlreadyStarted {
		return nil, exit.Errorf(exit.Failed, "%s exists, and is not this fork; use another ID\n  see: %s", run, run.Command("status"))
	}
	if err != nil {
		return nil, err
	}
	if was, err := r.Status(ctx, source); err == nil && !was.Ended { // only for advice
		env.Say("warning: %s is still %s, and may also take the next steps; to stop it: %s", source, was.Status, source.Command("cancel"))
	}
	if origin := info.ForkedFrom; origin != nil {
		for _, warning := range origin.Warnings {
			env.Say("warning: %s", term.Printable(warning))
		}
		if origin.KeptItems > 0 {
			env.Say("the fork keeps %s of the map, and runs the others", term.Quantity(origin.KeptItems, "finished item"))
		}
	}
	if request.DryRun {
		text := func(p *term.Page) { p.Data(fmt.Sprintf("would fork %s %s", run, originText(run.Kind, info))) }
		return &cli.Result{Value: info, Text: text, Names: cli.Name(run.String())}, nil
	}
	if !info.Ended {
		env.Say("to wait for the result: %s", run.Command("wait"))
	}
	return showChanged(run, info, "forked "+source.String()+"; "), nil
}

// originText describes the source of a fork.
func originText(kind string, info *nodeapi.RunInfo) string {
	origin := info.ForkedFrom
	text := fmt.Sprintf("from %s, with its %s", nodeapi.RunRef{Kind: kind, ID: origin.ID}, term.Quantity(int(origin.Steps), "step"))
	if origin.Step != "" {
		text += fmt.Sprintf(" before %q", origin.Step)
	}
	if origin.Copying {
		text += "; the copy is not complete"
	}
	return text
}
