package operatecmd

import (
	"context"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Upgrade returns the command 'upgrade'.
func Upgrade(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "upgrade",
		Short: "Show or finalize the upgrade to a newer Ringmaster release",
		Long: `Upgrade nodes one at a time: stop a node, then start the new version with the
same data directory. Until the upgrade is finalized, nodes write only data
that the old version can read, so any node can be downgraded.

Finalizing enables the features of the new version. After that, the old
version refuses to start on the data. It happens automatically once all nodes
have run the new version for a day; 'node --finalize-after' changes that time.`,
		Example: "  ringmaster upgrade status\n  ringmaster upgrade finalize --yes",
		Args:    cli.KnownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(upgradeStatusCommand(env), upgradeFinalizeCommand(env))
	return c
}

func upgradeStatusCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:     "status",
		Short:   "Show the progress of the upgrade",
		Example: "  ringmaster upgrade status\n  ringmaster upgrade status -o json",
		Args:    cli.NoArguments,
		RunE:    func(c *cobra.Command, _ []string) error { return runUpgrade(c.Context(), env, &v, false) },
	}
	v.AddRequestFlags(c, cli.ViewTimeout, "request timeout")
	return c
}

func upgradeFinalizeCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	var yes bool
	c := &cobra.Command{
		Use:   "finalize",
		Short: "Finalize the upgrade; it cannot be undone",
		Long: `Enables the features of the new version. Every member must already run that
version. After that, the old version refuses to start on the data of any
member, and going back to it requires a backup made before.`,
		Example: "  ringmaster upgrade finalize --yes",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			if !yes {
				return exit.Errorf(exit.Usage, "after this, no node can be downgraded to the old version; confirm with --yes")
			}
			return runUpgrade(c.Context(), env, &v, true)
		},
	}
	v.AddRequestFlags(c, cli.CallTimeout, "request timeout")
	c.Flags().BoolVar(&yes, "yes", false, "confirm")
	return c
}

func runUpgrade(ctx context.Context, env *cli.Env, v *cli.View, finalize bool) error {
	method, path := http.MethodGet, apitypes.UpgradePath
	if finalize {
		method, path = http.MethodPost, apitypes.FinalizePath
	}
	return v.Run(ctx, env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
		view, err := nodeapi.Ask[apitypes.UpgradeView](ctx, c, method, path, nil)
		if err != nil {
			return nil, err
		}
		if finalize && view.State == apitypes.UpgradeMixed { // nodes of earlier releases answer with a success
			return nil, exit.Errorf(exit.Failed, "%s", view.Message)
		}
		return &cli.Result{Value: view, Text: func(p *term.Page) { upgradeText(p, &view) }, Names: cli.Name(view.State)}, nil
	})
}

func upgradeText(p *term.Page, view *apitypes.UpgradeView) {
	p.Wrapped("", "", view.Message)
	if view.State == apitypes.UpgradeOpen && view.WaitedMillis > 0 {
		p.Linef("all members have run it for %s", apitypes.FormatDuration(time.Duration(view.WaitedMillis)*time.Millisecond))
	}
	if view.State != apitypes.UpgradeMixed {
		return
	}
	var rows [][]string
	for _, m := range view.Members {
		program := "new"
		if m.NewestLevel < view.NewestLevel {
			program = "old"
		}
		rows = append(rows, []string{m.Name, m.Version, program})
	}
	p.Table([]string{"MEMBER", "VERSION", "PROGRAM"}, rows)
}
