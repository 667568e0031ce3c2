package rehearsal

import (
	"cmp"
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
	turns      turnFlags
	out        cli.Output
}

// Command returns the command rehearse.
func Command(env *cli.Env) *cobra.Command {
	var f flags
	c := &cobra.Command{
		Use:   "rehearse {BACKUP | --live | --replay FILE}",
		Short: "Try this program on a backup or on real requests",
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
are below it, the newest complete one is used. The command keeps 16 MiB of
each partition that it is reading in memory, and the rest in an encrypted
temporary file in TMPDIR.

With --live, it instead runs a sample of a running cluster's turns again,
without any effect, and prints how states, replies and effects would differ.
That needs the permission read_state. --save keeps the turns for --replay.

Exits with 8 if the release breaks something. Findings that are marked as
notes don't count as breaking. Exits with 9 if it could not compare some
turns, or saw none.`,
		Example: `  ringmaster rehearse monday.tar
  ringmaster rehearse backups --accept kind/coupon
  ringmaster rehearse s3://backups/shop --identity-file backup.key -o json
  ringmaster rehearse --live --addr 10.0.0.5:7420 --duration 1m
  ringmaster rehearse --replay turns.age --turn 17 --identity-file backup.key`,
		Args: func(c *cobra.Command, args []string) error {
			if f.turns.selected() {
				return cli.Between(0, 0, "no backup with --live or --replay")(c, args)
			}
			return cli.Between(1, 1, "one backup, or --live")(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if err := cmp.Or(f.out.Check(), f.turns.check(c)); err != nil {
				return err
			}
			defer env.ReserveOut()()
			defer exit.ForbidSuccess()()
			if f.turns.selected() {
				return f.rehearseTurns(c.Context(), env)
			}
			return f.run(c.Context(), env, args[0])
		},
	}
	f.from.AddFlags(c)
	f.from.AddAtFlag(c)
	c.Flags().StringArrayVar(&f.accept, "accept", nil,
		"`ID` of a finding that must not fail the rehearsal, or its start, such as timer/order; repeatable")
	f.simulation.addFlags(c)
	f.turns.addFlags(c)
	f.out.AddFlags(c)
	return c
}

func (f *flags) run(ctx context.Context, env *cli.Env, location string) error {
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
	}, func() []string { return failingIDs(&report.Verdict) }); err != nil {
		return err
	}
	if err := f.judge(env, &report.Verdict); err != nil {
		return err
	}
	if sum := report.Simulation.Result; sum != nil {
		return sum.RequireFinished()
	}
	return nil
}

// judge returns the error of a release that breaks something.
func (f *flags) judge(env *cli.Env, v *Verdict) error {
	for _, pattern := range f.accept {
		if !slices.ContainsFunc(v.Findings, func(f Finding) bool { return f.Accepted && f.Matches(pattern) }) {
			env.Say("warning: --accept %s matches nothing that breaks", term.Printable(pattern))
		}
	}
	if v.Breaks > 0 {
		return exit.Errorf(exit.Check, "the release is not safe to deploy: fix %s, or pass --accept ID for intended changes",
			term.Quantity(v.Breaks, "problem"))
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
func failingIDs(r *Verdict) (ids []string) {
	for _, f := range r.Findings {
		if id := term.Printable(f.ID); f.Fails() && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}
