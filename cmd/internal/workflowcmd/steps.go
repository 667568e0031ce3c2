package workflowcmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// stepsShown covers a whole journal from before feature level 4, with its compensations.
const stepsShown = 2000

func stepsCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	var limit, before uint32
	c := &cobra.Command{
		Use:     "steps KIND/ID",
		Aliases: []string{"timeline"},
		Short:   "Show the steps of a run as a timeline",
		Long: `Lists the steps of the run's current round in the order of their start, with
their results and errors, and the attempts of open tasks. The column START
says how long after the first step in the list each step started. -o wide adds
times, IDs and requests, and shortens nothing.

Of a long journal, the command lists the newest steps: up to --limit, and up
to about 4 MiB. --before lists earlier ones.`,
		Example: "  ringmaster workflow steps checkout/1001\n  ringmaster workflow steps checkout/1001 -w",
		Args:    cli.Between(1, 1, oneRun),
		RunE: func(c *cobra.Command, args []string) error {
			if limit == 0 {
				return exit.Errorf(exit.Usage, "--limit must be at least 1")
			}
			return onRun(c, env, &v, args[0], func(ctx context.Context, r nodeapi.RunReader, run nodeapi.RunRef) (*cli.Result, error) {
				journal, err := r.NewestSteps(ctx, run, before, int(limit))
				if err != nil {
					return nil, err
				}
				t := &timeline{RunTimeline: journal, Tasks: openTasks(ctx, env, r, run, journal.Steps), run: run}
				names := cli.Names(t.Steps, func(s *nodeapi.RunStep) string { return term.Printable(s.Name) })
				return &cli.Result{Value: t, Text: t.text, Names: names}, nil
			})
		},
		ValidArgsFunction: complete(&v.Remote, newestRuns()),
	}
	v.AddFlags(c)
	c.Flags().Uint32Var(&limit, "limit", stepsShown, "most steps to list")
	c.Flags().Uint32Var(&before, "before", 0, "list only steps among the first `N` of the round")
	cli.DisableVariables(c.Flags(), "limit", "before")
	return c
}

// timeline prints the steps of a run.
type timeline struct {
	*nodeapi.RunTimeline
	Tasks tasks `json:"tasks"`
	run   nodeapi.RunRef
}

func (t *timeline) text(p *term.Page) {
	s := &status{run: t.run, info: t.Info}
	s.headText(p)
	if input := messageText(t.Input); input != "" {
		field(p, "input", detailCell(p, input))
	}
	if t.QueuedCount > 0 {
		var names []string
		for _, signal := range t.Queued {
			names = append(names, signal.Name)
		}
		field(p, "queued", detailCell(p, term.Quantity(t.QueuedCount, "signal")+": "+strings.Join(names, ", ")))
	}
	s.outcomeText(p)
	if len(t.Steps) > 0 {
		head := []string{"STEP", "ACTION", "STATUS", "START", "TOOK", "ATTEMPTS", "DETAIL"}
		if p.Wide {
			head = append(head[:len(head)-1], "ID", "REQUEST", "DETAIL")
		}
		var rows [][]string
		for _, step := range t.Steps {
			rows = append(rows, t.row(p, step))
		}
		p.Linef("")
		p.Table(head, rows)
	}
	if t.Offset > 0 {
		p.Linef("")
		p.Linef("these are steps %d to %d of %d; for earlier ones: %s --before %d",
			t.Offset+1, t.Offset+len(t.Steps), t.Info.Steps, t.run.Command("steps"), t.Offset)
	}
	if parked := t.Info.Parked; parked != nil {
		stackText(p, parked.Stack)
	}
}

func (t *timeline) row(p *term.Page, s *nodeapi.RunStep) []string {
	task := t.Tasks.of(s)
	start := "+" + duration(s.StartTime.Sub(t.Steps[0].StartTime))
	took, count := "", ""
	detail := messageText(s.Result)
	if p.Wide {
		start = s.StartTime.Local().Format("2006-01-02 15:04:05.000")
	}
	if !s.EndTime.IsZero() {
		took = duration(s.EndTime.Sub(s.StartTime))
	}
	if n := attempts(s, task); n > 0 {
		count = fmt.Sprint(n)
	}
	switch {
	case s.Status == stepOpen:
		detail = progress(s, task)
	case s.Items != nil && s.Failure != nil:
		detail = s.Items.String() + "; " + s.Failure.String()
	case s.Items != nil:
		detail = itemsText(s.Items)
	case s.Failure != nil:
		detail = s.Failure.String()
	case s.Winner != "":
		detail = fmt.Sprintf("%q ended first", s.Winner)
	case detail == "{}":
		detail = ""
	}
	row := []string{term.Printable(s.Name), action(s), painted(p, s.Status), start, took, count}
	if p.Wide {
		row = append(row, s.ID, messageText(s.Request))
	}
	return append(row, detailCell(p, detail))
}
