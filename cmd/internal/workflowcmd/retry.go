package workflowcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// retryRequest is a runpb.RetryRequest.
type retryRequest struct {
	Step string `json:"step"`
	Skip bool   `json:"skip"`
}

func retryCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	var m retryRequest
	var parked, yes bool
	c := &cobra.Command{
		Use:   "retry (KIND/ID | KIND --parked)",
		Short: "Retry a parked run, a task or a compensation now",
		Long: `A parked run tries again from time to time to continue with the deployed code,
and a failed compensation is retried too. This command makes the next try
happen now. Exits with 1 if a run stays parked.

--step starts an open task again, with the same ID, and cancels its running
attempt. Together with --skip, --step instead names a compensation to give up:
the run continues with the next compensation, and you must undo the step
yourself. After 'workflow cancel --force', --skip can also give up a call
whose reply will never come.`,
		Example: `  ringmaster workflow retry checkout/1001
  ringmaster workflow retry checkout --parked
  ringmaster workflow retry checkout/1002 --step charge
  ringmaster workflow retry checkout/1003 --skip --step 'undo charge' --yes`,
		Args: cli.Between(1, 1, "one run, or one workflow with --parked"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, err := kindOf(args[0])
			switch {
			case parked && (err != nil || m != retryRequest{}):
				return exit.Errorf(exit.Usage, "--parked takes the name of a workflow, and neither --step nor --skip")
			case parked:
				return v.Run(c.Context(), env, func(ctx context.Context, nodes *nodeapi.Client) (*cli.Result, error) {
					return retryParked(ctx, nodeapi.RunReader{Nodes: nodes}, kind)
				})
			case err == nil:
				return exit.Errorf(exit.Usage, "%q is not a run; use KIND/ID, or add --parked to retry all parked runs", args[0])
			}
			return onRun(c, env, &v, args[0], func(ctx context.Context, r nodeapi.RunReader, run nodeapi.RunRef) (*cli.Result, error) {
				if err := m.check(ctx, r, run, yes); err != nil {
					return nil, err
				}
				return m.show(ctx, r.Nodes, run)
			})
		},
		ValidArgsFunction: complete(&v.Remote, newestRuns(nodeapi.StatusOpen)),
	}
	v.AddRequestFlags(c, listTimeout, "timeout of each request")
	f := c.Flags()
	f.BoolVar(&parked, "parked", false, "retry all parked runs of a workflow")
	f.StringVar(&m.Step, "step", "", "name of an open task, or of the step for --skip")
	f.BoolVar(&m.Skip, "skip", false, "give up the open compensation, or a call")
	f.BoolVar(&yes, "yes", false, "confirm --skip")
	cli.DisableVariables(c.Flags(), "parked", "step", "skip")
	return c
}

// check compares the flags with the run's steps. A skip needs its step's name, or repeating the command
// would also skip the next compensation.
func (m *retryRequest) check(ctx context.Context, r nodeapi.RunReader, run nodeapi.RunRef, confirmed bool) error {
	if *m == (retryRequest{}) {
		return nil
	}
	t, err := r.NewestSteps(ctx, run, 0, stepsShown)
	if exit.Code(err) == exit.Forbidden && m.Step != "" && (confirmed || !m.Skip) {
		return nil // an operator may retry a run without reading it, and the run checks the name too
	}
	if err != nil {
		return err
	}
	if t.Offset > 0 {
		t.Steps = append(t.Steps, t.Info.Waiting...)
	}
	var names []string
	for _, s := range t.Steps {
		names = append(names, s.Name)
	}
	if m.Step != "" && !slices.Contains(names, m.Step) {
		if t.Offset > 0 {
			return m.checkUnread(run, confirmed)
		}
		if near := actors.Nearest(m.Step, names); near != "" {
			return exit.Errorf(exit.NotFound, "%s has no step %q. Did you mean %q?", run, m.Step, near)
		}
		return exit.Errorf(exit.NotFound, "%s has no step %q\n  see: %s", run, m.Step, run.Command("steps"))
	}
	if !m.Skip {
		return nil
	}
	if slices.ContainsFunc(t.Steps, func(s *nodeapi.RunStep) bool {
		return s.Name == m.Step && s.Type == "call" && s.Status == stepOpen && s.Compensates == ""
	}) {
		if confirmed {
			return nil
		}
		return exit.Errorf(exit.Usage,
			"call %q may take effect, and skipping it leaves out its compensation\n  confirm with: %s --skip --step %s --yes",
			m.Step, run.Command("retry"), nodeapi.RunArgument(m.Step))
	}
	i := slices.IndexFunc(t.Steps, func(s *nodeapi.RunStep) bool { return s.Compensates != "" && s.Status == stepOpen })
	switch {
	case i < 0:
		return fmt.Errorf("%s has no open compensation\n  see: %s", run, run.Command("steps"))
	case m.Step != "" && m.Step != names[i]:
		return fmt.Errorf("the open compensation of %s is %q, not %q\n  see: %s", run, names[i], m.Step, run.Command("steps"))
	case m.Step == "" || !confirmed:
		return exit.Errorf(exit.Usage, "skipping %q leaves step %q in effect\n  confirm with: %s --skip --step %s --yes",
			names[i], t.Steps[i].Compensates, run.Command("retry"), nodeapi.RunArgument(names[i]))
	}
	return nil
}

// checkUnread is check for a step that is not among the newest of a long journal. The run checks its name.
func (m *retryRequest) checkUnread(run nodeapi.RunRef, confirmed bool) error {
	if !m.Skip || confirmed {
		return nil
	}
	return exit.Errorf(exit.Usage, "skipping %q may leave an effect that nothing reverts\n  confirm with: %s --skip --step %s --yes",
		m.Step, run.Command("retry"), nodeapi.RunArgument(m.Step))
}

func (m *retryRequest) send(ctx context.Context, nodes *nodeapi.Client, run nodeapi.RunRef) (*nodeapi.RunInfo, error) {
	body, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	return (&change{run: run, path: "/retry", body: string(body), ifUnknown: safeToRepeat}).send(ctx, nodes)
}

func (m *retryRequest) show(ctx context.Context, nodes *nodeapi.Client, run nodeapi.RunRef) (*cli.Result, error) {
	info, err := m.send(ctx, nodes, run)
	if err != nil {
		return nil, err
	}
	switch {
	case m.Skip:
		return showChanged(run, info, fmt.Sprintf("skipped %q; ", m.Step)), nil
	case m.Step != "":
		return showChanged(run, info, fmt.Sprintf("restarted %q; ", m.Step)), nil
	}
	result := showChanged(run, info, "")
	if info.Status == workflow.StatusParked {
		result.Err = errors.New("the run is still parked; deploy code that fits")
	}
	return result, nil
}

// retriesMax limits the concurrent requests of --parked.
const retriesMax = 50

// retried is the result of --parked.
type retried struct {
	Continued int `json:"continued"`
	// Parked lists the IDs of the runs that are still parked.
	Parked []string `json:"parked"`
}

func retryParked(ctx context.Context, r nodeapi.RunReader, kind string) (*cli.Result, error) {
	done := &retried{Parked: []string{}}
	err := r.Each(ctx, nodeapi.RunQuery{Kind: kind, Statuses: []string{workflow.StatusParked}}, func(page *nodeapi.RunPage) error {
		for batch := range slices.Chunk(page.Runs, retriesMax) {
			if err := done.retry(ctx, r.Nodes, kind, batch); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil && done.Continued+len(done.Parked) == 0 {
		return nil, err
	}
	if err == nil && len(done.Parked) > 0 {
		err = fmt.Errorf("%s still parked\n  see: ringmaster workflow list %s --status parked",
			term.Quantity(len(done.Parked), "run"), kind)
	}
	names := cli.Names(done.Parked, func(id string) string { return nodeapi.RunRef{Kind: kind, ID: id}.String() })
	return &cli.Result{Value: done, Err: err, Names: names, Text: func(p *term.Page) {
		p.Linef("%d continued, %d still parked", done.Continued, len(done.Parked))
	}}, nil
}

// retry retries runs concurrently and counts them. It returns the first error.
func (done *retried) retry(ctx context.Context, nodes *nodeapi.Client, kind string, batch []*nodeapi.RunInfo) error {
	infos := make([]*nodeapi.RunInfo, len(batch))
	errs := make([]error, len(batch))
	sched.Each(batch, func(i int, listed *nodeapi.RunInfo) {
		infos[i], errs[i] = new(retryRequest).send(ctx, nodes, nodeapi.RunRef{Kind: kind, ID: listed.ID})
	})
	var first error
	for i, err := range errs {
		switch {
		case err == nil && infos[i].Status == workflow.StatusParked:
			done.Parked = append(done.Parked, batch[i].ID)
			// Its own timer was faster.
		case err == nil, slices.Contains([]string{workflow.CodeNothingToRetry, workflow.CodeNoRun}, rejection(err)):
			done.Continued++
		default:
			first = cmp.Or(first, err)
		}
	}
	return first
}
