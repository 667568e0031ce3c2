package actorcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Failing returns the command 'failing'. With -o json, it also shows requests of up to 4 KiB.
//
// A new master counts attempts and age from zero. If a program lacks a task, the list has only as many of those tasks as fit into
// memory, and more as they are discarded. Discarding a hold only hides it, and 'failing KIND/KEY' still shows it. After a held
// periodic timer is discarded, its next run is held again.
func Failing(env *cli.Env) *cobra.Command {
	var v cli.View
	var limit int
	c := &cobra.Command{
		Use:   "failing [KIND[/KEY]]",
		Short: "List, retry or discard failing timers, sends and tasks",
		Long: `Lists the timers, sends and task results whose handlers fail, or that wait
because the program on their node can't serve them, for example because it
lacks the actor's kind. The cluster keeps them and retries with growing
pauses. Also lists the work that is held because it crashes nodes.`,
		Example: "  ringmaster failing\n  ringmaster failing order/1001 -o json\n  ringmaster failing retry --all",
		Args:    cli.Between(0, 1, "no arguments, or one kind or actor"),
		RunE: func(c *cobra.Command, args []string) error {
			query := actorQuery(args)
			query.Set("limit", strconv.Itoa(limit))
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				list, err := nodeapi.Ask[apitypes.FailingView](ctx, c, http.MethodGet,
					apitypes.FailingPath+"?"+query.Encode(), v.Headers(0))
				if err == nil && list.Total == 0 && failingError(&list) == nil {
					err = checkFilter(ctx, c, query.Get("kind"), "")
				}
				return showFailing(&list, false, args), err
			})
		},
		ValidArgsFunction: env.CompleteKinds,
	}
	v.AddFlags(c)
	c.Flags().IntVar(&limit, "limit", 100, "maximum number of rows, oldest first")
	c.AddCommand(
		failingActionCommand(env, "retry", "Retry failing work now", `Runs failing work now, instead of after the pause between its retries, and
shows what still fails. Exits with 1 if any fails again. Deploy the fix before
you retry held work, or it crashes nodes again.`),
		failingActionCommand(env, "discard", "Discard failing work, so that it never runs", `Gives up failing work. A timer or a task's result is removed, and a send ends
as if its receiver had rejected it. A periodic timer continues at its next
time.

Later sends between the same two actors wait behind a failing send. --all runs
each of them once, and discards those that fail too.

If a call is held because it crashes nodes, discarding it only hides it from
the list: the cluster still refuses that call.`))
	return c
}

// actorQuery selects a kind or an actor, if the arguments name one.
func actorQuery(args []string) url.Values {
	query := url.Values{}
	if len(args) == 0 {
		return query
	}
	kind, key, named := strings.Cut(args[0], "/")
	query.Set("kind", kind)
	if named {
		query.Set("key", key)
	}
	return query
}

// selectionText names the argument of actorQuery. A kind may be named like a command, such as list.
func selectionText(arg string) string {
	if strings.Contains(arg, "/") {
		return "the actor " + valueCell(arg)
	}
	return "the kind " + valueCell(arg)
}

func failingActionCommand(env *cli.Env, action, short, long string) *cobra.Command {
	var v cli.View
	var all, yes bool
	c := &cobra.Command{
		Use: action + " (ID... | --all [KIND[/KEY]])", Short: short, Long: long,
		Example: fmt.Sprintf("  ringmaster failing %[1]s 12-0a1b2c3d4e5f\n  ringmaster failing %[1]s --all order", action),
		RunE: func(c *cobra.Command, args []string) error {
			query := url.Values{"id": args}
			switch {
			case all && len(args) > 1, !all && len(args) == 0:
				return exit.Errorf(exit.Usage, "pass IDs from 'ringmaster failing', or --all and at most one kind or actor")
			case action == "discard" && !yes:
				return exit.Errorf(exit.Usage, "discarded work never runs; confirm with --yes")
			case all:
				query = actorQuery(args)
				query.Set("all", "true")
			}
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				list, err := nodeapi.Ask[apitypes.FailingView](ctx, c, http.MethodPost,
					apitypes.FailingPath+"/"+action+"?"+query.Encode(), v.Headers(0))
				if err == nil && list.Total+list.Succeeded+list.Discarded+list.Pending == 0 && failingError(&list) == nil {
					err = checkFilter(ctx, c, query.Get("kind"), "")
				}
				return showFailing(&list, true, nil), err
			})
		},
	}
	v.AddRequestFlags(c, cli.ViewTimeout, "request timeout")
	c.Flags().BoolVar(&all, "all", false, "select all failing work, or that of a kind or actor")
	if action == "discard" {
		c.Flags().BoolVar(&yes, "yes", false, "confirm")
		c.Example = strings.ReplaceAll(c.Example, "\n", " --yes\n") + " --yes"
	}
	return c
}

// showFailing shows a list, and the results of a retry or discard if it acted. selected has the kind or actor of a list, if any.
func showFailing(list *apitypes.FailingView, acted bool, selected []string) *cli.Result {
	var ids []string
	var rows [][]string
	for i := range list.Work {
		w := &list.Work[i]
		origin := valueCell(w.Name)
		if w.Behind > 0 {
			origin += fmt.Sprintf(" (+%d waiting)", w.Behind)
		}
		ids = append(ids, w.ID)
		rows = append(rows, []string{
			w.ID, w.Type, origin, valueCell(w.Actor), w.Method, strconv.Itoa(int(w.Attempts)), term.Ago(w.Since), valueCell(w.Reason),
		})
	}
	return &cli.Result{Value: list, Err: failingError(list), Names: func() []string { return ids }, Text: func(p *term.Page) {
		if acted {
			p.Linef("%d succeeded, %d failed again, %d discarded, %d in progress",
				list.Succeeded, list.Failed, list.Discarded, list.Pending)
		}
		if len(rows) > 0 {
			p.Table([]string{"ID", "TYPE", "NAME OR SENDER", "ACTOR", "METHOD", "ATTEMPTS", "AGE", "ERROR"}, rows)
		}
		switch more := list.Total - uint64(len(rows)); {
		case more > 0:
			p.Linef("and %d more", more)
		case acted || len(rows)+len(list.Unanswered) > 0:
		case len(selected) > 0:
			p.Linef("%s has no failing work; for all kinds, run 'ringmaster failing'", selectionText(selected[0]))
		default:
			p.Linef("no failing timers, sends or tasks")
		}
	}}
}

// failingError returns why a result is incomplete or unsuccessful, or nil.
func failingError(list *apitypes.FailingView) error {
	switch {
	case len(list.Unanswered) > 0:
		return exit.Errorf(exit.Unavailable, "the result leaves out %s: %s", term.Quantity(len(list.Unanswered), "partition"), list.Problem)
	case len(list.NotFound) > 0:
		return exit.Errorf(exit.NotFound, "%s: not failing now; 'ringmaster failing' lists the current IDs",
			strings.Join(list.NotFound, ", "))
	case list.Failed > 0:
		return errors.New("some work failed again; the cluster keeps it")
	}
	return nil
}
