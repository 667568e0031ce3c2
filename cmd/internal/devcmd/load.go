package devcmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/importcmd"
	"github.com/ringmaster/ringmaster/cmd/internal/operatecmd"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

const needsToken = "With --access-file, put an admin's token into RINGMASTER_TOKEN."

// load gives a new cluster the data of --from, and then that of --seed. After a failure, the next start continues.
func (d *dev) load(ctx context.Context, addr string) error {
	s := d.state
	if !s.Loading {
		if d.seed != "" && !s.Seeded && !d.reloaded() {
			d.env.Say("--seed has no effect, because %s has data; to add the file, run: ringmaster import %s", d.Dir, term.Quote(d.seed))
		}
		return nil
	}
	if d.from != "" && s.From == "" {
		if err := d.restore(ctx, addr); err != nil {
			return err
		}
		if err := s.update(func() { s.From = d.from }); err != nil {
			return err
		}
	}
	if d.seed != "" {
		if err := d.importSeed(ctx, addr); err != nil {
			return err
		}
	}
	return s.update(func() { s.Loading, s.Seeded = false, d.seed != "" })
}

func (d *dev) restore(ctx context.Context, addr string) error {
	args := []string{"--addr", addr, "--paused"}
	for _, file := range d.identityFiles {
		args = append(args, "--identity-file", file)
	}
	err := execute(ctx, operatecmd.Restore(d.env), append(args, "--", d.from)...)
	if exit.Code(err) == exit.Forbidden {
		return fmt.Errorf("--from: %w\n  %s", err, needsToken)
	} else if err != nil {
		return fmt.Errorf("--from: %w\n  For the other flags of a restore, start without --from, and run: ringmaster restore %s --paused",
			err, term.Quote(d.from))
	}
	return nil
}

// importSeed checks the whole file first, so that a mistake in it stores nothing. The import replaces actors, because
// an interrupted one may have stored an earlier version of the file.
func (d *dev) importSeed(ctx context.Context, addr string) error {
	journal, err := os.MkdirTemp("", "ringmaster-seed-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(journal) }() // it is in the directory for temporary files
	args := []string{"--addr", addr, "--journal", journal, "--replace", "--again", "--", d.seed}
	silent := *d.env
	silent.Out = io.Discard
	err = execute(ctx, importcmd.Import(&silent), append([]string{"--dry-run"}, args...)...)
	if err == nil {
		err = execute(ctx, importcmd.Import(d.env), args...)
	}
	if exit.Code(err) == exit.Forbidden {
		return fmt.Errorf("--seed: %w\n  %s", err, needsToken)
	} else if err != nil {
		// The other lines are about the import's flags and its journal.
		problem, _, _ := strings.Cut(err.Error(), "\n")
		return exit.Errorf(exit.Code(err), "--seed: %s", problem)
	}
	return nil
}

// execute runs a command without variables and configuration files, which may be meant for another cluster.
func execute(ctx context.Context, c *cobra.Command, args ...string) error {
	c.SilenceErrors, c.SilenceUsage = true, true
	c.SetArgs(args)
	return c.ExecuteContext(ctx)
}
