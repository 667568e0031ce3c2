package actorcmd

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Indexes returns the command 'indexes'.
func Indexes(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:   "indexes [KIND]",
		Short: "List indexes and the progress of their builds",
		Long: `Lists the indexes of one kind or of all kinds. Behaviors declare them with
actors.Index. 'ringmaster actors KIND --where' uses those that are ready.`,
		Example: "  ringmaster indexes\n  ringmaster indexes user -w",
		Args:    cli.Between(0, 1, "no arguments, or one kind"),
		RunE: func(c *cobra.Command, args []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				list, err := nodeapi.Ask[apitypes.IndexesView](ctx, c, http.MethodGet,
					apitypes.IndexesPath+"?"+url.Values{"kind": args}.Encode(), v.Headers(0))
				if err != nil {
					return nil, err
				}
				return showIndexes(list, args), nil
			})
		},
		ValidArgsFunction: env.CompleteKinds,
	}
	v.AddFlags(c)
	return c
}

// valueCell quotes a user's text that a terminal would interpret or hide.
func valueCell(value string) string {
	if text := strconv.Quote(value); text != `"`+strings.TrimSpace(value)+`"` {
		return text
	}
	return value
}

func showIndexes(list apitypes.IndexesView, selected []string) *cli.Result {
	var names []string
	var rows [][]string
	for _, x := range list.Indexes {
		names = append(names, x.Kind+"/"+x.Name)
		rows = append(rows, []string{x.Kind, x.Name, x.State, fmt.Sprintf("%d/%d", x.ReadyPartitions, x.Partitions), x.Detail})
	}
	return &cli.Result{Value: list, Names: func() []string { return names }, Text: func(p *term.Page) {
		switch {
		case len(rows) > 0:
			p.Table([]string{"KIND", "FIELDS", "STATE", "PARTITIONS", "DETAIL"}, rows)
		case len(selected) > 0:
			p.Linef("%s has no indexes; a behavior declares one with actors.Index", selectionText(selected[0]))
		default:
			p.Linef("no indexes; a behavior declares one with actors.Index")
		}
	}}
}
