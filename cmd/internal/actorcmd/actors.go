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

// listOptions has the flags of 'actors' that select actors and shape the page.
type listOptions struct {
	prefix, first, last, orderBy, after       string
	where                                     []string
	limit, offset                             int
	count, total, partial, descending, states bool
}

// queryBytesMax leaves room for the other headers within a node's default limit. Beyond that limit, the HTTP server would refuse a
// request without naming the filter.
const queryBytesMax = 60 << 10

// Actors returns the command 'actors'.
func Actors(env *cli.Env) *cobra.Command {
	var v cli.View
	var maxLag time.Duration
	var o listOptions
	c := &cobra.Command{
		Use:   "actors [KIND]",
		Short: "List actors of a kind, or count actors per kind",
		Long: `Lists the actors of a kind by key, one page at a time. Without a kind, counts
the actors of every kind. This activates no actor.

The table estimates kinds of a million actors or more. --count and the other
formats are exact; without --timeout, a large count may take two minutes.

--where selects actors by indexed fields (see 'ringmaster indexes'). It
compares with =, !=, <, <=, >, >=, "in (a, b)" or "starts with", and joins
conditions with "and". The index then decides the order. --order-by sorts by
indexed fields, with or without a filter.

--first and --last select a range of keys, and include both ends. --first is
the lower key, also with --descending. Like --prefix, they can't be combined
with --where or --order-by.

--offset skips actors, for numbered pages, and --total counts all pages. To
read one page after another, --after is faster than --offset.

--states shows each state as it is stored. A page has up to 2 MiB of them.`,
		Example: "  ringmaster actors\n  ringmaster actors counter --prefix user-\n  ringmaster actors counter --count\n  ringmaster " +
			"actors counter -o name --limit 1000\n  ringmaster actors user --where 'country = NZ and age " +
			">= 18'\n  ringmaster actors user --where 'country in (NZ, AU)' --descending --states\n" +
			"  ringmaster actors counter --first ann --last bob\n" +
			"  ringmaster actors user --order-by country,age --offset 40 --limit 20 --total",
		Args: cli.Between(0, 1, "no arguments, or one kind"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := o.check(len(args) > 0); err != nil {
				return err
			}
			patient := !c.Flags().Changed("timeout") && v.Remote.Timeout == cli.ViewTimeout
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				counts := &census{env: env, nodes: c, query: o.selection(), headers: v.Headers(maxLag), patient: patient}
				switch {
				case len(args) == 0:
					return counts.ofKinds(ctx, v.PrintsTable(env) && !o.partial)
				case o.count:
					return counts.ofKind(ctx, args[0])
				}
				query := o.page()
				list, err := nodeapi.Ask[apitypes.ListView](ctx, c, http.MethodGet,
					"/v1/actors/"+url.PathEscape(args[0])+"?"+query.Encode(), v.Headers(maxLag))
				if err != nil {
					return nil, withListHint(err, args[0], query)
				}
				warnPartial(env, list.Lacks)
				names := cli.Names(list.Actors, func(l apitypes.ListedView) string { return list.Kind + "/" + l.Key })
				return &cli.Result{Value: list, Text: func(p *term.Page) { listText(p, &list, o.offset) }, Names: names}, nil
			})
		},
		ValidArgsFunction: env.CompleteKinds,
	}
	v.AddFlags(c)
	c.Flags().StringVar(&o.prefix, "prefix", "", "only keys with this prefix")
	c.Flags().StringVar(&o.first, "first", "", "only this `key` and higher ones")
	c.Flags().StringVar(&o.last, "last", "", "only this `key` and lower ones")
	c.Flags().StringArrayVar(&o.where, "where", nil, "only actors whose indexed fields match this `filter`")
	c.Flags().StringVar(&o.orderBy, "order-by", "", "sort by these indexed `fields`, separated by commas")
	c.Flags().StringVar(&o.after, "after", "", "continue after this key or cursor, to get the next page")
	c.Flags().IntVar(&o.offset, "offset", 0, "skip this many actors")
	c.Flags().IntVar(&o.limit, "limit", 100, "maximum number of actors to list")
	c.Flags().BoolVar(&o.descending, "descending", false, "reverse the order")
	c.Flags().BoolVar(&o.states, "states", false, "show the actors' states")
	c.Flags().BoolVar(&o.total, "total", false, "also show the number of actors on all pages")
	cli.DisableVariables(c.Flags(), "descending", "states", "first", "last", "order-by", "offset", "total")
	c.Flags().BoolVar(&o.partial, "partial", false, "leave out partitions that lost all replicas, instead of failing")
	c.Flags().BoolVar(&o.count, "count", false, "print only the number of actors")
	c.Flags().DurationVar(&maxLag, "max-lag", 0, "accept stale reads up to this age from any replica")
	return c
}

func (o *listOptions) check(hasKind bool) error {
	isList := hasKind && !o.count
	switch size := len(o.page().Encode()); {
	case o.limit < 1 || o.limit > directory.ListLimitMax:
		return exit.Errorf(exit.Usage, "--limit %d: use 1 to %d", o.limit, directory.ListLimitMax)
	case o.offset < 0:
		return exit.Errorf(exit.Usage, "--offset %d: use 0 or more", o.offset)
	case len(o.where) > 0 && !hasKind:
		return exit.Errorf(exit.Usage, "--where needs a kind: ringmaster actors KIND --where FILTER")
	case cmp.Or(o.first, o.last, o.orderBy) != "" && !hasKind:
		return exit.Errorf(exit.Usage, "--first, --last and --order-by need a kind: ringmaster actors KIND")
	case (o.descending || o.states) && !isList:
		return exit.Errorf(exit.Usage, "--descending and --states need a list: give a kind, and leave out --count")
	case (o.offset > 0 || o.total) && !hasKind:
		return exit.Errorf(exit.Usage, "--offset and --total need a list: give a kind")
	case (o.offset > 0 || o.total) && o.count:
		return exit.Errorf(exit.Usage, "--offset and --total need a list: leave out --count")
	case o.offset > 0 && o.after != "":
		return exit.Errorf(exit.Usage, "--after continues from the previous page; leave out --offset")
	case size > queryBytesMax:
		return exit.Errorf(exit.Usage, "the filter and options take %d bytes in the URL, and the limit is %d; use fewer values",
			size, queryBytesMax)
	}
	return nil
}

// selection returns the parameters that lists and counts share. Older nodes reject the optional ones, even with their default values.
func (o *listOptions) selection() url.Values {
	query := url.Values{"prefix": {o.prefix}}
	if len(o.where) > 0 {
		query.Set("where", strings.Join(o.where, " and "))
	}
	for name, value := range map[string]string{"first": o.first, "last": o.last, "after": o.after, "order_by": o.orderBy} {
		if value != "" {
			query.Set(name, value)
		}
	}
	if o.partial {
		query.Set("partial", "true")
	}
	return query
}

// page returns the parameters of a list.
func (o *listOptions) page() url.Values {
	query := o.selection()
	query.Set("after", o.after)
	query.Set("limit", strconv.Itoa(o.limit))
	if o.offset > 0 {
		query.Set("offset", strconv.Itoa(o.offset))
	}
	if o.descending {
		query.Set("order", "desc")
	}
	if o.states {
		query.Set("states", "true")
	}
	if o.total {
		query.Set("total", "true")
	}
	return query
}

// warnPartial names the partitions that a result lacks, whatever the output format.
func warnPartial(env *cli.Env, lacks string) {
	if lacks != "" {
		env.Say("warning: the result lacks the actors of the lost %s", lacks)
	}
}

// withListHint adds a hint to the error of a list. Errors of filters, orders and ranges have their own advice.
func withListHint(err error, kind string, query url.Values) error {
	if p, ok := errors.AsType[*nodeapi.ProblemError](err); ok && errtext.UnknownParameter.Starts(p.Message) {
		return exit.With(p.CommandExitCode(), fmt.Errorf("%w\n  the node runs an older release; upgrade all nodes first", err))
	}
	if query.Has("where") || query.Has("order_by") || (query.Has("first") && query.Has("last")) {
		return err
	}
	return withKindHint(err, kind)
}

func listText(p *term.Page, list *apitypes.ListView, offset int) {
	switch {
	case len(list.Actors) > 0:
		listTable(p, list)
	case offset > 0:
		p.Linef("no matching actors of kind %s at offset %d", list.Kind, offset)
	default:
		p.Linef("no matching actors of kind %s", list.Kind)
	}
	if list.Total != nil {
		p.Data(fmt.Sprintf("total: %d", *list.Total))
	}
	switch {
	case list.Next == "":
	case offset > 0:
		p.Linef("more actors: --offset %d", offset+len(list.Actors))
	default:
		p.Linef("more actors: --after %s", term.Quote(list.Next))
	}
}

func listTable(p *term.Page, list *apitypes.ListView) {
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
}
