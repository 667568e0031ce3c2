package workflowcmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// change is a command for a run.
type change struct {
	run nodeapi.RunRef
	// path is appended to the run's path.
	path, body string
	// key makes the command take effect once, although several nodes may get it. The default is random.
	key string
	// ifUnknown says what to do if the command may or may not have run.
	ifUnknown string
}

func (ch *change) send(ctx context.Context, nodes *nodeapi.Client) (*nodeapi.RunInfo, error) {
	_, reply, err := nodes.Command(ctx, http.MethodPost, ch.run.Path()+ch.path, ch.body, map[string]string{
		apitypes.HeaderIdempotencyKey: cmp.Or(ch.key, rand.Text()), apitypes.HeaderRequestTimeout: nodes.Remote.Timeout.String(),
	})
	if exit.Code(err) == exit.Deadline {
		return nil, fmt.Errorf("%w\n  %s", err, ch.ifUnknown)
	}
	if err != nil {
		return nil, err
	}
	info := &nodeapi.RunInfo{}
	return info, json.Unmarshal(reply, info)
}

// show sends the command and prints the run's new status after a prefix.
func (ch *change) show(ctx context.Context, nodes *nodeapi.Client, prefix string) (*cli.Result, error) {
	info, err := ch.send(ctx, nodes)
	return showChanged(ch.run, info, prefix), err
}

func showChanged(run nodeapi.RunRef, info *nodeapi.RunInfo, prefix string) *cli.Result {
	return &cli.Result{
		Value: info, Names: cli.Name(run.String()),
		Text: func(p *term.Page) { p.Data(prefix + headline(run, info)) },
	}
}

const safeToRepeat = "it is safe to repeat the command"

// requestOf returns the JSON of the optional last argument.
func requestOf(env *cli.Env, rest []string) (string, error) {
	if len(rest) == 0 {
		return "{}", nil
	}
	return env.RequestBody(rest[0])
}

func startCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	var wait bool
	c := &cobra.Command{
		Use:   "start KIND/ID [JSON|@FILE|-]",
		Short: "Start a run",
		Long: `Starts a run with a JSON input, by default {}. Repeating the command starts
nothing and shows the existing run; another input for its ID is rejected.

With --wait, it continues as 'ringmaster workflow wait'.`,
		Example: `  ringmaster workflow start billing/ann '{"cents":1500}'
  ringmaster workflow start checkout/1001 @order.json --wait --timeout 1m`,
		Args: cli.Between(1, 2, "KIND/ID [JSON|@FILE|-]"),
		RunE: func(c *cobra.Command, args []string) error {
			run, err := nodeapi.ParseRunRef(args[0])
			err = errors.Join(err, v.Out.Check())
			if err != nil {
				return err
			}
			ch := &change{run: run, ifUnknown: safeToRepeat}
			ch.body, err = requestOf(env, args[1:])
			if err != nil {
				return err
			}
			nodes, err := v.Remote.NewClient()
			if err != nil {
				return err
			}
			defer nodes.Close()
			info, err := ch.send(c.Context(), nodes)
			if p, ok := errors.AsType[*nodeapi.ProblemError](err); ok && p.Code == apitypes.CodeRunFailed {
				info = &nodeapi.RunInfo{}
				err = json.Unmarshal(p.Run, info)
			}
			switch {
			case err != nil:
				return explained(err, run)
			case info.Ended && (wait || info.Status != workflow.StatusCompleted):
				return printEnd(env, &v.Out, run, info)
			case wait:
				return waitFor(c, env, &v, run)
			}
			shown := showChanged(run, info, "")
			return env.Print(&v.Out, shown.Value, shown.Text, shown.Names)
		},
		ValidArgsFunction: complete(&v.Remote, kinds("/")),
	}
	v.AddRequestFlags(c, cli.CallTimeout, waitTimeoutUsage)
	c.Flags().BoolVar(&wait, "wait", false, "wait for the run to end, and print its result")
	cli.DisableVariables(c.Flags(), "wait")
	return c
}

func signalCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	var key string
	c := &cobra.Command{
		Use:   "signal KIND/ID SIGNAL [JSON|@FILE|-]",
		Short: "Send a signal to a run",
		Long: `Sends a signal with a JSON message, by default {}. The run keeps it until a
step receives it. Each command sends a new signal, unless it repeats an
--idempotency-key.`,
		Example: `  ringmaster workflow signal approval/laptop Decide '{"approved":true}'`,
		Args:    cli.Between(2, 3, "KIND/ID SIGNAL [JSON|@FILE|-]"),
		RunE: func(c *cobra.Command, args []string) error {
			return onRun(c, env, &v,
				args[0], func(ctx context.Context, r nodeapi.RunReader, run nodeapi.RunRef) (_ *cli.Result, err error) {
					ch := &change{run: run, path: "/signal/" + url.PathEscape(args[1]), key: cmp.Or(key, rand.Text())}
					ch.ifUnknown = "to send it at most once, repeat the command with --idempotency-key " + nodeapi.RunArgument(ch.key)
					ch.body, err = requestOf(env, args[2:])
					if err != nil {
						return nil, err
					}
					return ch.show(ctx, r.Nodes, "sent "+args[1]+"; ")
				})
		},
		ValidArgsFunction: complete(&v.Remote, newestRuns(nodeapi.StatusOpen), signals),
	}
	v.AddRequestFlags(c, cli.CallTimeout, "request timeout")
	c.Flags().StringVar(&key, "idempotency-key", "", "idempotency key for safe retries; default: random")
	return c
}

func cancelCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	var reason string
	var force, yes bool
	c := &cobra.Command{
		Use:   "cancel KIND/ID",
		Short: "Cancel a run and start its compensations",
		Long: `Cancels the run's open tasks and children, waits for its open calls, and runs
its compensations. A parked run can't do this with the deployed code, so it is
canceled only once you deploy code that fits its journal, or at its deadline.

--force ends a run without running the workflow's function again, and without
waiting for children. Only the compensations that are already in the journal
run. Use it for a parked run if you will never deploy code that fits it.`,
		Example: `  ringmaster workflow cancel checkout/1001 --reason 'ordered twice'
  ringmaster workflow cancel checkout/1002 --force --yes`,
		Args: cli.Between(1, 1, oneRun),
		RunE: func(c *cobra.Command, args []string) error {
			return onRun(c, env, &v, args[0], func(ctx context.Context, r nodeapi.RunReader, run nodeapi.RunRef) (*cli.Result, error) {
				if force && !yes {
					return nil, exit.Errorf(exit.Usage, "--force runs only the compensations in the journal, "+
						"so a step may stay in effect; check '%s', and confirm with --yes", run.Command("steps"))
				}
				body, err := json.Marshal(map[string]any{"reason": cmp.Or(reason, "requested from the command line"), "force": force})
				if err != nil {
					return nil, err
				}
				info, err := (&change{run: run, path: "/cancel", body: string(body), ifUnknown: safeToRepeat}).send(ctx, r.Nodes)
				switch {
				case err != nil:
				case info.Status == workflow.StatusParked:
					env.Say("the cancellation is stored, but the run waits for its code or its deadline; to end it now, add --force")
				case info.Status == workflow.StatusCompleted:
					env.Say("the cancellation came too late, so no step is undone")
				}
				return showChanged(run, info, ""), err
			})
		},
		ValidArgsFunction: complete(&v.Remote, newestRuns(nodeapi.StatusOpen)),
	}
	v.AddRequestFlags(c, cli.CallTimeout, "request timeout")
	c.Flags().StringVar(&reason, "reason", "", "why, for the run's status")
	c.Flags().BoolVar(&force, "force", false, "end the run without its function")
	c.Flags().BoolVar(&yes, "yes", false, "confirm --force")
	cli.DisableVariables(c.Flags(), "reason", "force")
	return c
}
