package rehearsal

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// flags holds the flags of the command rehearse.
type flags struct {
	from       cli.BackupSource
	accept     []string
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
would break, for how many actors, with examples. Run it with the new program.
It needs no cluster, runs no task and changes nothing.

It activates every actor and runs its upgrades, and checks that every stored
timer, send, task and subscription still works. It also reports indexes to be
built, and changes of schedules and expiry. It compares the messages with
those of the deployed program, replays every open workflow, and tells whether
a rollback would be possible. If nothing breaks, it simulates the scenarios
under faults, starting from a sample of the backup.

BACKUP is a directory, a tar file or s3://BUCKET/PREFIX. If several backups
are below it, the newest complete one is used. Large partitions need an
encrypted temporary file in TMPDIR.

Exits with 8 if the release breaks something. Notes don't fail it.`,
		Example: `  ringmaster rehearse monday.tar
  ringmaster rehearse backups --accept kind/coupon
  ringmaster rehearse s3://backups/shop --identity-file backup.key -o json`,
		Args: cli.Between(1, 1, "one backup"),
		RunE: func(c *cobra.Command, args []string) error { return f.run(c.Context(), env, args[0]) },
	}
	f.from.AddFlags(c)
	f.from.AddAtFlag(c)
	c.Flags().StringArrayVar(&f.accept, "accept", nil,
		"`ID` of a finding that must not fail the rehearsal, or its start, such as timer/order; repeatable")
	f.simulation.addFlags(c)
	f.out.AddFlags(c)
	return c
}

func (f *flags) run(ctx context.Context, env *cli.Env, location string) error {
	if err := f.out.Check(); err != nil {
		return err
	}
	defer env.ReserveOut()()
	if err := f.simulation.prepare(env); err != nil {
		return err
	}
	defer f.from.Close()
	source, err := f.from.Open(ctx, env, location)
	if err != nil {
		return err
	}
	defer source.Close()
	progress := env.Progress()
	report, err := Run(ctx, Config{Backup: source, Behaviors: env.Behaviors, Accept: f.accept, Progress: func(p Progress) {
		progress.Update(fmt.Sprintf("read %d%% of the backup, checked %s actors", p.Percent, term.Thousands(int64(p.Actors))))
	}})
	progress.Clear()
	if err != nil {
		return unreadable(ctx, f.from.Origin(source.Location()), err)
	}
	report.Backup.Location = f.from.Origin(source.Location())
	if err := f.simulation.run(ctx, env, source, &f.from, report); err != nil {
		return err
	}
	if err := env.Print(&f.out, report, func(p *term.Page) {
		reportText(p, report)
	}, func() []string { return failingIDs(report) }); err != nil {
		return err
	}
	for _, pattern := range f.accept {
		if !slices.ContainsFunc(report.Findings, func(f Finding) bool { return f.Accepted && f.Matches(pattern) }) {
			env.Say("warning: --accept %s matches nothing that breaks", term.Printable(pattern))
		}
	}
	if report.Breaks > 0 {
		return exit.Errorf(exit.Check, "the release is not safe to deploy: fix %s, or pass --accept ID for intended changes",
			term.Quantity(report.Breaks, "problem"))
	}
	if sum := report.Simulation.Result; sum != nil {
		return sum.RequireFinished()
	}
	return nil
}

// unreadable explains an error of the scan. Its exit code always differs from the code for a release that breaks something.
func unreadable(ctx context.Context, location string, err error) error {
	if ctx.Err() != nil || cli.IsExplainedBackupError(err) {
		return cli.ExplainBackupError(err)
	}
	return exit.Errorf(exit.Failed, "cannot rehearse with the backup %s: %w", location, err)
}

// failingIDs is the output of -o name.
func failingIDs(r *Report) (ids []string) {
	for _, f := range r.Findings {
		if id := term.Printable(f.ID); f.Fails() && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}
