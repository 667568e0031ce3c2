package inspectcmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// Releases returns the command 'releases'.
func Releases(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:   "releases [[OLD] NEW]",
		Short: "Compare two releases of the application by method",
		Long: `Lists the recent releases, and compares the turns of two of them: those of
calls, sends, timers and task results. NEW is the newest release by default,
and OLD the one that most nodes ran before it. A release is one build of your
program. The durations in the output measure only how long the handlers ran.`,
		Example: "  ringmaster releases\n  ringmaster releases v1.4.0 v1.5.0 -o json\n  ringmaster releases -w",
		Args:    cli.Between(0, 2, "at most two releases"),
		RunE: func(c *cobra.Command, args []string) error {
			query := url.Values{}
			for i, name := range []string{"old", "new"}[2-len(args):] {
				query.Set(name, args[i])
			}
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				view, err := nodeapi.Get[apitypes.ReleasesView](ctx, c, apitypes.ReleasesPath+"?"+query.Encode())
				return &cli.Result{
					Value: view, Text: func(p *term.Page) { comparisonText(p, &view) },
					Names: cli.Names(view.Releases, func(r apitypes.ReleaseView) string { return r.Name }),
				}, err
			})
		},
	}
	v.AddFlagsWithTimeout(c, cli.CallTimeout)
	return c
}

func comparisonText(p *term.Page, v *apitypes.ReleasesView) {
	var rows [][]string
	for _, r := range v.Releases {
		nodes := cmp.Or(english.Nodes(r.Nodes), "none for "+term.Ago(r.Ended))
		rows = append(rows, []string{
			term.Printable(r.Name), term.Ago(r.Started) + " ago", nodes, term.Thousands(int64(r.Turns)), percent(r.Failed, r.Turns),
		})
	}
	p.Table([]string{"RELEASE", "STARTED", "NODES", "TURNS", "FAILED"}, rows)
	if len(v.Methods) > 0 {
		p.Data("")
		p.Data(term.Printable(strings.TrimPrefix(v.Old+" -> "+v.New, " -> ")))
		methodsTable(p, v)
	}
	if len(v.Missing) > 0 {
		p.Linef("the figures lack %s, which did not answer", english.Nodes(v.Missing))
	}
}

func methodsTable(p *term.Page, v *apitypes.ReleasesView) {
	var rows [][]string
	for _, m := range v.Methods {
		cells := figureCells(m.New)
		if v.Old != "" {
			for i, before := range figureCells(m.Old) {
				cells[i] = before + " -> " + cells[i]
			}
		}
		rows = append(rows, slices.Concat([]string{m.Kind + "." + m.Method}, cells, []string{p.Paint(term.Red, m.Change)}))
	}
	p.Table([]string{"METHOD", "TURNS", "FAILED", "REJECTED", "P50 MS", "P99 MS", "CHANGE"}, rows)
}

func figureCells(f apitypes.TurnFigures) []string {
	if f.Turns == 0 {
		return []string{"0", "-", "-", "-", "-"}
	}
	return []string{
		term.Thousands(int64(f.Turns)), percent(f.Failed, f.Turns), percent(f.Rejected, f.Turns),
		fmt.Sprintf("%.3f", f.P50Millis), fmt.Sprintf("%.3f", f.P99Millis),
	}
}

func percent(part, all uint64) string {
	if all == 0 {
		return "-"
	}
	share := 100 * float64(part) / float64(all)
	if part > 0 && share < 0.1 {
		return "<0.1%"
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", share), ".0") + "%"
}

// releasesText names the release of the members that are up.
func (o *overview) releasesText(p *term.Page) {
	nodes := map[string][]string{}
	for i := range o.Members {
		if m := &o.Members[i]; m.State == "alive" {
			nodes[m.Release] = append(nodes[m.Release], m.Name)
		}
	}
	names := slices.Sorted(maps.Keys(nodes))
	if len(names) > 1 {
		for i, name := range names {
			names[i] = cmp.Or(name, "unknown") + " on " + english.Nodes(nodes[name])
		}
		p.Wrapped("  releases: ", "    ", term.Printable(strings.Join(names, "; "))+"; compare them with 'ringmaster releases'")
	} else if name := cmp.Or(names...); name != "" {
		p.Linef("  release: %s", term.Printable(name))
	}
}
