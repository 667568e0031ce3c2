// Package rehearsecmd has the flags and the output of the command rehearse. Package rehearsal does the work.
package rehearsecmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/backupflag"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/rehearsal"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// flags are those of the command.
type flags struct {
	from       backupflag.Source
	simulation simulation
	out        cli.Output
}

// Command returns the command rehearse.
func Command(env *cli.Env) *cobra.Command {
	var f flags
	c := &cobra.Command{
		Use:   "rehearse BACKUP",
		Short: "Try this program on the data of a backup before deploying it",
		Long: `Checks this program against the data in a backup, and prints what a deploy
would break. It needs no cluster, runs no task and changes nothing.

Exits with 8 if the release breaks something.`,
		Example: `  ringmaster rehearse monday.tar
  ringmaster rehearse s3://backups/shop --identity-file backup.key -o json`,
		Args: cli.Between(1, 1, "one backup"),
		RunE: func(c *cobra.Command, args []string) error { return f.run(c.Context(), env, args[0]) },
	}
	f.from.AddFlags(c)
	f.simulation.addFlags(c)
	f.out.AddFlags(c)
	return c
}

func (f *flags) run(ctx context.Context, env *cli.Env, location string) error {
	if err := f.out.Check(); err != nil {
		return err
	}
	source, err := f.from.Open(ctx, env, location)
	if err != nil {
		return err
	}
	defer source.Close()
	checks, err := f.simulation.prepare(env, source)
	if err != nil {
		return err
	}
	progress := env.Progress()
	report, err := rehearsal.Run(ctx, rehearsal.Config{Backup: source, Behaviors: env.Behaviors, Checks: checks, Progress: func(p rehearsal.Progress) {
		progress.Update(fmt.Sprintf("read %d%% of the backup, checked %s actors", p.Percent, term.Thousands(int64(p.Actors))))
	}})
	progress.Clear()
	if err != nil {
		return backupflag.Explain(err)
	}
	report.Backup.Location = source.Location()
	if err := f.simulation.run(ctx, env, source, report); err != nil {
		return err
	}
	if err := env.Print(&f.out, report, func(p *term.Page) { reportText(p, report) }, func() []string { return nil }); err != nil {
		return err
	}
	if report.Breaks > 0 {
		return exit.Errorf(exit.Check, "the rehearsal found %s", term.Quantity(report.Breaks, "breaking change"))
	}
	return nil
}
