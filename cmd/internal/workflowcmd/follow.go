package workflowcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

const waitTimeoutUsage = "request timeout; if set, also the limit of the wait"

func waitCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:   "wait KIND/ID",
		Short: "Wait for a run to end, and print its result",
		Long: `Prints the result of a completed run as JSON. Exits with 1 if the run failed,
was canceled or timed out, and with 6 if it is still open after --timeout.
There is no time limit unless --timeout is set. If the node goes down, the
wait continues at the next address of --addr.`,
		Example: "  ringmaster workflow wait checkout/1001 --timeout 1m",
		Args:    cli.Between(1, 1, oneRun),
		RunE: func(c *cobra.Command, args []string) error {
			run, err := nodeapi.ParseRunRef(args[0])
			err = errors.Join(err, v.Out.Check())
			if err != nil {
				return err
			}
			return waitFor(c, env, &v, run)
		},
		ValidArgsFunction: complete(&v.Remote, newestRuns()),
	}
	v.AddRequestFlags(c, cli.CallTimeout, waitTimeoutUsage)
	return c
}

// follow passes each status of a run to changed, until the run or the context ends. It returns the last
// one, or nil.
func follow(
	ctx context.Context, say func(string, ...any), remote nodeapi.Remote, run nodeapi.RunRef, changed func(*nodeapi.RunInfo) error,
) (*nodeapi.RunInfo, error) {
	nodes, err := remote.NewClient()
	if err != nil {
		return nil, err
	}
	defer nodes.Close()
	var last *nodeapi.RunInfo
	var failure error
	stream := &nodeapi.Stream{Client: nodes, Path: run.Path() + "/live", Live: true, Say: say}
	stream.Handle = func(name, _, data string) error {
		switch name {
		case apitypes.EventRejected:
			p := &nodeapi.ProblemError{}
			failure = json.Unmarshal([]byte(data), &p.Problem)
			if failure == nil {
				failure = p
			}
		case "", apitypes.EventDone:
			last = &nodeapi.RunInfo{}
			failure = json.Unmarshal([]byte(data), last)
			if failure == nil {
				failure = changed(last)
			}
		}
		if failure != nil || (last != nil && last.Ended) {
			return nodeapi.ErrStop
		}
		return nil
	}
	err = stream.Run(ctx)
	return last, explained(errors.Join(err, failure), run)
}

// followRun prints each change of a run.
func followRun(ctx context.Context, env *cli.Env, v *cli.View, arg string) error {
	run, err := nodeapi.ParseRunRef(arg)
	err = errors.Join(err, v.Out.Check())
	if err != nil {
		return err
	}
	format, printed := v.Out.Format, ""
	if format == "json" {
		format = "jsonl"
	}
	_, err = follow(ctx, env.Say, v.Remote, run, func(info *nodeapi.RunInfo) error {
		text, err := env.Render(format, info, func(p *term.Page) { changeText(p, info) }, cli.Name(info.Status))
		if err != nil || string(text) == printed {
			return err
		}
		prefix := ""
		printed = string(text)
		switch format {
		case "table", "wide":
			prefix = time.Now().Format("15:04:05.000  ")
		case "yaml":
			prefix = "---\n"
		}
		_, err = fmt.Fprint(env.Out, prefix+printed)
		return err
	})
	return err
}

func changeText(p *term.Page, info *nodeapi.RunInfo) {
	detail := summary(info)
	if info.Status == workflow.StatusCompleted {
		detail = detailCell(p, messageText(info.Result))
	} else if info.Round > 1 {
		detail = fmt.Sprintf("round %d: %s", info.Round, detail)
	}
	p.Data(strings.TrimSpace(painted(p, info.Status) + "  " + detail))
}

// waitFor waits for the end of a run and prints its result. It says why a run is stuck.
func waitFor(c *cobra.Command, env *cli.Env, v *cli.View, run nodeapi.RunRef) error {
	ctx := c.Context()
	remote := v.Remote
	if c.Flags().Changed("timeout") {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, remote.Timeout)
		defer cancel()
		remote.Timeout = min(remote.Timeout, cli.CallTimeout) // one silent node must not use up a long wait
	}
	said := ""
	info, err := follow(ctx, env.Say, remote, run, func(info *nodeapi.RunInfo) error {
		if text := summary(info); text != said && (info.Parked != nil || info.FailingCompensation() != nil) {
			said = text
			env.Say("%s\n  still waiting; see: %s", headline(run, info), run.Command("status"))
		}
		return nil
	})
	switch {
	case err != nil:
		return err
	case info != nil && info.Ended:
		return printEnd(env, &v.Out, run, info)
	case c.Context().Err() != nil:
		return context.Cause(ctx) // a script must not take an interrupted wait for a success
	case info == nil:
		return exit.Errorf(exit.Deadline, "no status of %s within %v (--timeout)", run, v.Remote.Timeout)
	}
	return exit.Errorf(exit.Deadline, "timed out after %v (--timeout); %s\n  the run continues; wait again with: %s",
		v.Remote.Timeout, headline(run, info), run.Command("wait"))
}

// headline describes a run in one sentence.
func headline(run nodeapi.RunRef, info *nodeapi.RunInfo) string {
	verb := "is " + info.Status
	switch info.Status {
	case workflow.StatusCompleted, workflow.StatusFailed:
		verb = info.Status
	case workflow.StatusCanceled:
		verb = "was canceled"
	case workflow.StatusTimedOut:
		verb = "timed out"
	}
	switch detail := summary(info); {
	case detail == "":
		return fmt.Sprintf("%s %s", run, verb)
	case info.Parked != nil:
		return fmt.Sprintf("%s %s %s", run, verb, detail)
	default:
		return fmt.Sprintf("%s %s: %s", run, verb, detail)
	}
}

// printEnd prints the result of a run that has ended, or returns its failure.
func printEnd(env *cli.Env, out *cli.Output, run nodeapi.RunRef, info *nodeapi.RunInfo) error {
	if info.Status != workflow.StatusCompleted {
		return &nodeapi.ProblemError{Problem: apitypes.Problem{
			Code: apitypes.CodeRunFailed, Message: fmt.Sprintf("%s\n  see: %s", headline(run, info), run.Command("steps")),
		}}
	}
	format := *out
	if format.Format != "json" && format.Format != "yaml" {
		format.Format = "jsonl"
	}
	return env.Print(&format, info.Result.Plain(), nil, nil)
}
