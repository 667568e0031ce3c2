// Package workflowcmd has the command 'workflow': it parses the flags and prints the results.
package workflowcmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// Workflow returns the command 'workflow'.
func Workflow(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "workflow",
		Aliases: []string{"workflows"},
		Short:   "Start, inspect and repair runs of workflows",
		Long: `A run is one execution of a workflow, named KIND/ID. These commands get the
workflows from the nodes, so they work from any program. Only replay needs
the workflow's code.`,
		Example: `  ringmaster workflow list
  ringmaster workflow start billing/ann '{"cents":1500}'
  ringmaster workflow steps billing/ann
  ringmaster workflow list billing --status failed --since yesterday`,
		Args: cli.KnownCommand,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(listCommand(env), versionsCommand(env), statusCommand(env), stepsCommand(env), followCommand(env), waitCommand(env),
		startCommand(env), signalCommand(env), cancelCommand(env), retryCommand(env),
		saveCommand(env), replayCommand(env), forkCommand(env))
	return c
}

const oneRun = "one run, as KIND/ID"

// onRun prints the result of a request about the run that arg names.
func onRun(
	c *cobra.Command, env *cli.Env, v *cli.View, arg string, do func(
		context.Context, nodeapi.RunReader, nodeapi.RunRef,
	) (*cli.Result, error),
) error {
	run, err := nodeapi.ParseRunRef(arg)
	if err != nil {
		return err
	}
	return v.Run(c.Context(), env, func(ctx context.Context, nodes *nodeapi.Client) (*cli.Result, error) {
		result, err := do(ctx, nodeapi.RunReader{Nodes: nodes}, run)
		return result, explained(err, run)
	})
}

// rejection returns the code with which a run rejected a request, or "".
func rejection(err error) string {
	if p, ok := errors.AsType[*nodeapi.ProblemError](err); ok && p.Rejection != nil {
		return p.Rejection.Code
	}
	return ""
}

// explained adds the next step to the error of a request about a run.
func explained(err error, run nodeapi.RunRef) error {
	p, ok := errors.AsType[*nodeapi.ProblemError](err)
	if !ok || p.Rejection == nil {
		return err
	}
	if p.Rejection.Code == workflow.CodeNoRun {
		return exit.Errorf(exit.NotFound, "there is no run %s: it never started, "+
			"or was deleted after its retention time\n  see: ringmaster workflow list %s", run, nodeapi.RunArgument(run.Kind))
	}
	p.Rejection.Message = term.Printable(p.Rejection.Message)
	if p.Rejection.Code == workflow.CodeCannotFork {
		return fmt.Errorf("%w\n  see: %s", p, run.Command("steps"))
	}
	return fmt.Errorf("%w\n  see: %s", p, run.Command("status"))
}
