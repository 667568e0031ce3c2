package actorcmd

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Tasks returns the command 'tasks'. A row's age is the time in its state on its node. The task of a stuck attempt may have ended,
// or have a second row.
func Tasks(env *cli.Env) *cobra.Command {
	var v cli.View
	var limit int
	c := &cobra.Command{
		Use:   "tasks [KIND[/KEY]]",
		Short: "List running, waiting and retrying tasks",
		Long: `Lists the tasks that have not ended, oldest first, with their last errors. A
task is 'finishing' if its actor's master has moved to another node, for
example in a drain, while the task still runs on the previous node. An attempt
is 'stuck' if its function has not returned after its context ended. Exits
with 4 if a node does not answer.`,
		Example: "  ringmaster tasks\n  ringmaster tasks order --state retrying\n  " +
			"ringmaster tasks --node n2 -w\n  ringmaster tasks order/1001 -o json",
		Args: cli.Between(0, 1, "no arguments, or one kind or actor"),
		RunE: func(c *cobra.Command, args []string) error {
			query := actorQuery(args)
			query.Set("limit", strconv.Itoa(limit))
			for flag, parameter := range map[string]string{"task": "name", "state": "state", "node": "node"} {
				if value := c.Flags().Lookup(flag).Value.String(); value != "" {
					query.Set(parameter, value)
				}
			}
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				list, err := nodeapi.Ask[apitypes.TasksView](ctx, c, http.MethodGet, apitypes.TasksPath+"?"+query.Encode(), nil)
				if err == nil && list.Total == 0 && len(list.Unanswered) == 0 {
					err = checkFilter(ctx, c, query.Get("kind"), query.Get("name"))
				}
				return showTasks(&list, args, len(query) > 1), err
			})
		},
		ValidArgsFunction: env.CompleteKinds,
	}
	v.AddFlags(c)
	f := c.Flags()
	f.String("task", "", "show only tasks with this name, such as Charge")
	f.String("state", "", "show only tasks in this state: running, waiting, retrying, finishing or stuck")
	f.String("node", "", "show only the tasks of this node")
	f.IntVar(&limit, "limit", 100, "maximum number of rows, oldest first; 0: only count")
	states := []string{apitypes.TaskRunning, apitypes.TaskWaiting, apitypes.TaskRetrying, apitypes.TaskFinishing, apitypes.TaskStuck}
	cli.OfferValues(c.Flags(), "state", states)
	env.OfferMembers(c, "node", &v.Remote)
	return c
}

func showTasks(list *apitypes.TasksView, selected []string, filtered bool) *cli.Result {
	result := &cli.Result{Value: list}
	if len(list.Unanswered) > 0 {
		result.Err = exit.Errorf(exit.Unavailable, "the list leaves out the tasks of %s; %s",
			strings.Join(list.Unanswered, ", "), list.Problem)
	}
	result.Names = cli.Names(list.Tasks, func(t apitypes.TaskView) string { return t.ID })
	result.Text = func(p *term.Page) {
		switch {
		case list.Total > 0:
			taskCountsText(p, list.Counts)
			tasksText(p, list, true)
		case result.Err != nil:
		case len(selected) > 0:
			p.Linef("%s has no matching tasks", selectionText(selected[0]))
		case filtered:
			p.Linef("no tasks match")
		default:
			p.Linef("no tasks")
		}
	}
	return result
}

func taskCountsText(p *term.Page, counts []apitypes.TaskCount) {
	var rows [][]string
	for _, c := range counts {
		row := []string{c.Kind, c.Name}
		for _, n := range []uint64{c.Running, c.Waiting, c.Retrying, c.Finishing, c.Stuck} {
			row = append(row, strconv.FormatUint(n, 10))
		}
		rows = append(rows, row)
	}
	p.Table([]string{"KIND", "TASK", "RUNNING", "WAITING", "RETRYING", "FINISHING", "STUCK"}, rows)
	for _, c := range counts {
		if c.Limited > 0 {
			p.Linef("%s.%s: %d waiting for the task's cluster-wide limit", c.Kind, c.Name, c.Limited)
		}
	}
}

// errorRunesMax limits an error in a table that is not wide.
const errorRunesMax = 100

// tasksText prints the tasks of a list after an empty line, with or without their actors.
func tasksText(p *term.Page, list *apitypes.TasksView, actors bool) {
	if len(list.Tasks) == 0 {
		return
	}
	cells := func(actor, id string, middle ...string) []string {
		if p.Wide {
			middle = append([]string{id}, middle...)
		}
		if actors {
			middle = append([]string{actor}, middle...)
		}
		return middle
	}
	var rows [][]string
	for i := range list.Tasks {
		t := &list.Tasks[i]
		name := t.Name
		state := t.State
		retry := ""
		failure := t.LastError
		if t.Stopping {
			state += " (stopping)"
		}
		if t.Limited {
			state += " (limit)"
		}
		if t.Label != "" {
			name += " (" + valueCell(t.Label) + ")"
		}
		if !t.RetryAt.IsZero() {
			retry = "in " + max(time.Until(t.RetryAt), 0).Round(time.Second).String()
		}
		if !p.Wide {
			failure = term.Shortened(failure, errorRunesMax)
		}
		rows = append(rows, cells(valueCell(t.Actor), t.ID, name, state, t.Node,
			strconv.Itoa(int(t.Attempt)), term.Ago(t.Since), retry, valueCell(failure)))
	}
	p.Linef("")
	p.Table(cells("ACTOR", "ID", "TASK", "STATE", "NODE", "ATTEMPT", "AGE", "RETRY", "LAST ERROR"), rows)
	if shown := uint64(len(rows)); list.Total > shown {
		p.Linef("and %d more", list.Total-shown)
	}
}
