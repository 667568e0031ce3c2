package cmd

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/api"
)

func (a *app) indexesCommand() *cobra.Command {
	var v view
	c := &cobra.Command{
		Use:   "indexes [KIND]",
		Short: "List indexes and the progress of their builds",
		Long: `Lists the indexes of one kind or of all kinds. Behaviors declare them with
actors.Index. 'ringmaster actors KIND --where' uses those that are ready.`,
		Example: "  ringmaster indexes\n  ringmaster indexes user -w",
		Args:    between(0, 1, "no arguments, or one kind"),
		RunE: func(c *cobra.Command, args []string) error {
			return v.run(c.Context(), a, func(ctx context.Context, c *apiClient) (*shown, error) {
				list, err := ask[api.IndexesView](ctx, c, http.MethodGet, api.IndexesPath+"?"+url.Values{"kind": args}.Encode(), v.headers(0))
				if err != nil {
					return nil, err
				}
				return showIndexes(list), nil
			})
		},
		ValidArgsFunction: a.completeKinds,
	}
	v.flags(c)
	return c
}

// valueCell quotes an indexed value that a terminal would interpret or hide.
func valueCell(value string) string {
	if text := strconv.Quote(value); text != `"`+strings.TrimSpace(value)+`"` {
		return text
	}
	return value
}

func showIndexes(list api.IndexesView) *shown {
	var names []string
	var rows [][]string
	for _, x := range list.Indexes {
		names = append(names, x.Kind+"/"+x.Name)
		rows = append(rows, []string{x.Kind, x.Name, x.State, fmt.Sprintf("%d/%d", x.ReadyPartitions, x.Partitions), x.Detail})
	}
	return &shown{value: list, names: func() []string { return names }, text: func(p *page) {
		if len(rows) == 0 {
			p.linef("no indexes; a behavior declares one with actors.Index")
			return
		}
		p.table([]string{"KIND", "FIELDS", "STATE", "PARTITIONS", "DETAIL"}, rows)
	}}
}
