package workflowcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

var (
	allStatuses = []string{
		workflow.StatusRunning, workflow.StatusParked, workflow.StatusCompensating,
		workflow.StatusCompleted, workflow.StatusFailed, workflow.StatusCanceled, workflow.StatusTimedOut,
	}
	// statusWords are the values of --status.
	statusWords = slices.Concat([]string{nodeapi.StatusOpen}, allStatuses)
)

// listTimeout is the default of --timeout for commands that list runs. A page needs every partition, and a
// read of each of its runs.
const listTimeout = 15 * time.Second

// listFlags are the flags of 'list' that select runs.
type listFlags struct {
	statuses, attributes []string
	since, before, after string
	limit                int
}

func listCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	var flags listFlags
	c := &cobra.Command{
		Use:   "list [KIND]",
		Short: "List the workflows, or the runs of one",
		Long: `Without KIND, lists the workflows and counts their runs; a + after a number
means that counting stopped early, so there may be more runs. With KIND, lists
its runs, newest first.

--since and --before select by a run's start. They take an age (90m, 7d,
"2 hours ago"), today, yesterday, 14:30, 2030-01-31 or 2030-01-31T14:30:00Z.
Times without a zone are local.

--attribute selects by what a run has set with Run.SetAttribute. If it is
repeated, all must match. It needs the permission to read states.`,
		Example: `  ringmaster workflow list
  ringmaster workflow list checkout --status parked,compensating
  ringmaster workflow list checkout --status open --before 1h -o name
  ringmaster workflow list checkout --attribute customer=ann
  ringmaster workflow list checkout --since yesterday --before today`,
		Args: cli.Between(0, 1, "no arguments, or one workflow"),
		RunE: func(c *cobra.Command, args []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, nodes *nodeapi.Client) (*cli.Result, error) {
				q, err := flags.query(time.Now())
				if err != nil {
					return nil, err
				}
				if len(args) == 0 {
					return listWorkflows(ctx, nodeapi.RunReader{Nodes: nodes}, q)
				}
				q.Kind, err = kindOf(args[0])
				if err != nil {
					return nil, err
				}
				page, err := nodeapi.RunReader{Nodes: nodes}.List(ctx, q)
				if err == nil && page.Next != "" && v.Out.Format == "name" {
					env.Say("%s", moreRuns)
				}
				return showRuns(page, len(q.Statuses)+len(q.Attributes) > 0 || flags.since+flags.before+flags.after != ""), err
			})
		},
		ValidArgsFunction: complete(&v.Remote, kinds("")),
	}
	v.AddFlagsWithTimeout(c, listTimeout)
	f := c.Flags()
	f.StringSliceVar(&flags.statuses, "status", nil, "only these statuses: "+strings.Join(statusWords, ", "))
	f.StringArrayVar(&flags.attributes, "attribute", nil, "only runs with this attribute, as NAME=VALUE; repeatable")
	f.StringVar(&flags.since, "since", "", "only runs that started at this time or later")
	f.StringVar(&flags.before, "before", "", "only runs that started before this time")
	f.StringVar(&flags.after, "after", "", "continue a list from its field next in JSON")
	f.IntVar(&flags.limit, "limit", 100, "maximum number of runs; 0: all")
	// Variables that were set for 'events' or 'actors' must not hide runs.
	cli.DisableVariables(c.Flags(), "status", "attribute", "since", "before", "after")
	cli.OfferValues(c.Flags(), "status", statusWords)
	return c
}

// kindOf reads the name of a workflow. Completion may have left a slash after it.
func kindOf(arg string) (string, error) {
	kind, id, _ := strings.Cut(arg, "/")
	if kind == "" || id != "" {
		return "", exit.Errorf(exit.Usage, "%q is not the name of a workflow; 'ringmaster workflow list' shows the names", arg)
	}
	return kind, nil
}

func (f *listFlags) query(now time.Time) (nodeapi.RunQuery, error) {
	q := nodeapi.RunQuery{Attributes: f.attributes, After: f.after, Limit: f.limit}
	if f.limit < 0 {
		return q, exit.Errorf(exit.Usage, "--limit %d must not be negative; 0 means all", f.limit)
	}
	for _, typed := range f.statuses {
		status := strings.NewReplacer("-", "_", " ", "_").Replace(strings.ToLower(typed))
		if !slices.Contains(statusWords, status) {
			if near := actors.Nearest(status, statusWords); near != "" {
				return q, exit.Errorf(exit.Usage, "--status: unknown status %q. Did you mean %q?", typed, near)
			}
			return q, exit.Errorf(exit.Usage, "--status: unknown status %q; use %s", typed, strings.Join(statusWords, ", "))
		}
		q.Statuses = append(q.Statuses, status)
	}
	_, err := runlist.ParseAttributes(f.attributes)
	if err != nil {
		return q, exit.Errorf(exit.Usage, "--attribute: %s", actors.ToReply(err).GetMessage())
	}
	q.Since, err = timeFlag("since", f.since, now)
	if err != nil {
		return q, err
	}
	q.Before, err = timeFlag("before", f.before, now)
	if err != nil {
		return q, err
	}
	if !q.Before.IsZero() && !q.Since.Before(q.Before) {
		return q, exit.Errorf(exit.Usage, "no run can match: --since (%s) is not earlier than --before (%s)",
			dateTime(q.Since), dateTime(q.Before))
	}
	return q, nil
}

func timeFlag(name, text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	t, err := cli.ParseTime(text, now)
	if err != nil {
		return t, exit.Errorf(exit.Usage, "--%s %q is not a time; %w", name, text, err)
	}
	return t, nil
}

func listWorkflows(ctx context.Context, r nodeapi.RunReader, q nodeapi.RunQuery) (*cli.Result, error) {
	if len(q.Statuses)+len(q.Attributes) > 0 || !q.Since.IsZero() || !q.Before.IsZero() || q.After != "" {
		return nil, exit.Errorf(exit.Usage, "--status, --attribute, --since, --before and --after select runs of one workflow; "+
			"add its name, which 'ringmaster workflow list' shows")
	}
	view, err := r.Counts(ctx)
	var names []string
	result := &cli.Result{Value: view, Names: func() []string { return names }, Text: func(p *term.Page) { workflowsText(p, &view) }}
	for i := range view.Workflows {
		w := &view.Workflows[i]
		names = append(names, w.Kind)
		if w.CountError != "" {
			result.Err = exit.Errorf(exit.Unavailable, "cannot count the runs of %s: %s", w.Kind, w.CountError)
		}
	}
	return result, err
}

func workflowsText(p *term.Page, view *apitypes.WorkflowsView) {
	if len(view.Workflows) == 0 {
		p.Linef("%s has no workflows; a program declares one with workflow.Define", view.Node)
		return
	}
	head := []string{"WORKFLOW"}
	for _, status := range allStatuses {
		head = append(head, strings.ToUpper(status))
	}
	var rows [][]string
	for i := range view.Workflows {
		w := &view.Workflows[i]
		row := []string{w.Kind}
		for _, status := range allStatuses {
			count := fmt.Sprint(w.Counts[status])
			if w.CountError != "" {
				count = ""
			} else if slices.Contains(w.More, status) {
				count += "+"
			}
			row = append(row, count)
		}
		if p.Wide {
			row = append(row, w.Input, strings.Join(signalNames(w), ","))
		}
		rows = append(rows, row)
	}
	if p.Wide {
		head = append(head, "INPUT", "SIGNALS")
	}
	p.Table(head, rows)
}

func signalNames(w *apitypes.WorkflowView) (names []string) {
	for _, s := range w.Signals {
		names = append(names, s.Name)
	}
	return names
}

const moreRuns = "more runs match; --limit 0 lists all"

func showRuns(page *nodeapi.RunPage, filtered bool) *cli.Result {
	nameOf := func(info *nodeapi.RunInfo) string { return nodeapi.RunRef{Kind: page.Kind, ID: info.ID}.String() }
	result := &cli.Result{Value: page, Names: cli.Names(page.Runs, nameOf)}
	result.Text = func(p *term.Page) {
		var rows [][]string
		for _, info := range page.Runs {
			started := term.Ago(info.StartTime) + " ago"
			version, took := "", ""
			if p.Wide {
				started = dateTime(info.StartTime)
			}
			if !info.Redacted() {
				version = fmt.Sprint(info.Version)
			}
			if !info.EndTime.IsZero() {
				took = duration(info.EndTime.Sub(info.StartTime))
			}
			rows = append(rows, []string{nameOf(info), painted(p, info.Status), version, started, took, detailCell(p, summary(info))})
		}
		switch {
		case len(rows) > 0:
			p.Table([]string{"RUN", "STATUS", "VERSION", "STARTED", "TOOK", "DETAIL"}, rows)
		case filtered:
			p.Linef("no runs match")
		default:
			p.Linef("no runs")
		}
		if page.Next != "" {
			p.Linef("%s", moreRuns)
		}
	}
	return result
}
