package actorcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/errtext"
)

// Actors returns the command 'actors'.
func Actors(env *cli.Env) *cobra.Command {
	var v cli.View
	var maxLag time.Duration
	var prefix, after string
	var where []string
	var limit int
	var count, partial, descending, states bool
	c := &cobra.Command{
		Use:   "actors [KIND]",
		Short: "List actors of a kind, or count actors per kind",
		Long: `Lists the actors of a kind by key, one page at a time. Without a kind, counts
the actors of every kind. This activates no actor.

The table estimates kinds of a million actors or more. --count and the other
formats are exact; without --timeout, a large count may take two minutes.

--where selects actors by indexed fields (see 'ringmaster indexes'). It
compares with =, !=, <, <=, >, >=, "in (a, b)" or "starts with", and joins
conditions with "and". The index then decides the order.

--states shows each state as it is stored. A page has up to 2 MiB of them.`,
		Example: "  ringmaster actors\n  ringmaster actors counter --prefix user-\n  ringmaster actors counter --count\n  ringmaster " +
			"actors counter -o name --limit 1000\n  ringmaster actors user --where 'country = NZ and age " +
			">= 18'\n  ringmaster actors user --where 'country in (NZ, AU)' --descending --states",
		Args: cli.Between(0, 1, "no arguments, or one kind"),
		RunE: func(c *cobra.Command, args []string) error {
			if limit < 1 || limit > directory.ListLimitMax {
				return exit.Errorf(exit.Usage, "--limit %d: use 1 to %d", limit, directory.ListLimitMax)
			}
			if len(where) > 0 && len(args) == 0 {
				return exit.Errorf(exit.Usage, "--where needs a kind: ringmaster actors KIND --where FILTER")
			}
			if (descending || states) && (count || len(args) == 0) {
				return exit.Errorf(exit.Usage, "--descending and --states need a list: give a kind, and leave out --count")
			}
			patient := !c.Flags().Changed("timeout") && v.Remote.Timeout == cli.ViewTimeout
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				query := url.Values{"prefix": {prefix}}
				if len(where) > 0 {
					query.Set("where", strings.Join(where, " and "))
				}
				if partial {
					query.Set("partial", "true")
				}
				counts := &census{env: env, nodes: c, query: query, headers: v.Headers(maxLag), patient: patient}
				switch {
				case len(args) == 0:
					return counts.ofKinds(ctx, v.PrintsTable(env) && !partial)
				case count:
					return counts.ofKind(ctx, args[0])
				}
				// Older nodes reject these parameters, even with their default values.
				if descending {
					query.Set("order", "desc")
				}
				if states {
					query.Set("states", "true")
				}
				query.Set("after", after)
				query.Set("limit", strconv.Itoa(limit))
				list, err := nodeapi.Ask[apitypes.ListView](ctx, c, http.MethodGet,
					"/v1/actors/"+url.PathEscape(args[0])+"?"+query.Encode(), v.Headers(maxLag))
				if err != nil {
					return nil, withListHint(err, args[0], query)
				}
				warnPartial(env, list.Lacks)
				names := cli.Names(list.Actors, func(l apitypes.ListedView) string { return list.Kind + "/" + l.Key })
				return &cli.Result{Value: list, Text: func(p *term.Page) { listText(p, &list) }, Names: names}, nil
			})
		},
		ValidArgsFunction: env.CompleteKinds,
	}
	v.AddFlags(c)
	c.Flags().StringVar(&prefix, "prefix", "", "only keys with this prefix")
	c.Flags().StringArrayVar(&where, "where", nil, "only actors whose indexed fields match this `filter`")
	c.Flags().StringVar(&after, "after", "", "continue after this key or cursor, to get the next page")
	c.Flags().IntVar(&limit, "limit", 100, "maximum number of actors to list")
	c.Flags().BoolVar(&descending, "descending", false, "reverse the order")
	c.Flags().BoolVar(&states, "states", false, "show the actors' states")
	cli.DisableVariables(c.Flags(), "descending", "states")
	c.Flags().BoolVar(&partial, "partial", false, "leave out partitions that lost all replicas, instead of failing")
	c.Flags().BoolVar(&count, "count", false, "print only the number of actors")
	c.Flags().DurationVar(&maxLag, "max-lag", 0, "accept stale reads up to this age from any replica")
	return c
}

// warnPartial names the partitions that a result lacks, whatever the output format.
func warnPartial(env *cli.Env, lacks string) {
	if lacks != "" {
		env.Say("warning: the result lacks the actors of the lost %s", lacks)
	}
}

// withListHint adds a hint to the error of a list. Errors of filters have their own advice.
func withListHint(err error, kind string, query url.Values) error {
	if p, ok := errors.AsType[*nodeapi.ProblemError](err); ok && errtext.UnknownParameter.Starts(p.Message) {
		return exit.With(p.CommandExitCode(), fmt.Errorf("%w\n  the node runs an older release; upgrade all nodes first", err))
	}
	if query.Has("where") {
		return err
	}
	return withKindHint(err, kind)
}

func listText(p *term.Page, list *apitypes.ListView) {
	if len(list.Actors) == 0 {
		p.Linef("no matching actors of kind %s", list.Kind)
		return
	}
	var rows [][]string
	outdated := 0
	for _, l := range list.Actors {
		row := []string{l.Key, strconv.FormatUint(l.Version, 10), term.Size(l.StateBytes), strconv.FormatUint(l.BehaviorVersion, 10)}
		if l.IndexedValues != nil {
			for _, value := range l.Values {
				row = append(row, valueCell(value))
			}
		}
		if l.ListedState != nil {
			row = append(row, term.Printable(cmp.Or(string(l.State), l.Note)))
			if l.Outdated {
				outdated++
			}
		}
		rows = append(rows, row)
	}
	header := []string{"KEY", "VERSION", "STATE", "BEHAVIOR"}
	if list.Index != "" {
		header = append(header, strings.Split(strings.ToUpper(list.Index), ",")...)
	}
	if list.Actors[0].ListedState != nil {
		header = append(header, "CONTENT")
	}
	p.Table(header, rows)
	if list.Index != "" {
		p.Linef("at most %d ms old", list.MaxAgeMillis)
	}
	if outdated > 0 {
		p.Data(term.Quantity(outdated, "state") + " of an older behavior version, shown without upgrade")
	}
	if list.Next != "" {
		p.Linef("more actors: --after %s", term.Quote(list.Next))
	}
}
