package workflowcmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// versionUse counts the open runs of one version.
type versionUse struct {
	Version uint32 `json:"version"`
	Open    int    `json:"open"`
	Parked  int    `json:"parked"`
	// Oldest is the ID of the run that started first.
	Oldest      string    `json:"oldest"`
	OldestStart time.Time `json:"oldest_start"`
}

func versionsCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:   "versions KIND",
		Short: "Count the open runs of each version of a workflow",
		Long: `Reads every open run of the workflow, and lists the versions that those runs
use. You can remove a version from the program once it is not listed and no
node starts runs with it.`,
		Example: "  ringmaster workflow versions billing",
		Args:    cli.Between(1, 1, "one workflow"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, err := kindOf(args[0])
			if err != nil {
				return err
			}
			return v.Run(c.Context(), env, func(ctx context.Context, nodes *nodeapi.Client) (*cli.Result, error) {
				uses, err := countVersions(ctx, nodeapi.RunReader{Nodes: nodes}, kind)
				return showVersions(kind, uses), err
			})
		},
		ValidArgsFunction: complete(&v.Remote, kinds("")),
	}
	v.AddRequestFlags(c, listTimeout, "timeout of each request")
	return c
}

func countVersions(ctx context.Context, r nodeapi.RunReader, kind string) ([]versionUse, error) {
	found := map[uint32]versionUse{}
	err := r.Each(ctx, nodeapi.RunQuery{Kind: kind, Statuses: []string{nodeapi.StatusOpen}}, func(page *nodeapi.RunPage) error {
		for _, info := range page.Runs {
			if info.Redacted() {
				return exit.Errorf(exit.Forbidden, "reading the versions of runs needs the permission read_state for %s", kind)
			}
			use := found[info.Version]
			use.Version, use.Oldest, use.OldestStart = info.Version, info.ID, info.StartTime
			use.Open++
			if info.Status == workflow.StatusParked {
				use.Parked++
			}
			found[info.Version] = use
		}
		return nil
	})
	uses := []versionUse{}
	for _, version := range slices.Sorted(maps.Keys(found)) {
		uses = append(uses, found[version])
	}
	return uses, err
}

func showVersions(kind string, uses []versionUse) *cli.Result {
	var names []string
	var rows [][]string
	for _, u := range uses {
		names = append(names, fmt.Sprint(u.Version))
		rows = append(rows, []string{
			fmt.Sprint(u.Version), fmt.Sprint(u.Open), fmt.Sprint(u.Parked),
			nodeapi.RunRef{Kind: kind, ID: u.Oldest}.String(), term.Ago(u.OldestStart) + " ago",
		})
	}
	return &cli.Result{
		Value: map[string]any{"kind": kind, "versions": uses},
		Names: func() []string { return names }, Text: func(p *term.Page) {
			if len(rows) == 0 {
				p.Linef("no open runs")
				return
			}
			p.Table([]string{"VERSION", "OPEN", "PARKED", "OLDEST RUN", "STARTED"}, rows)
		},
	}
}
