package operatecmd

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backups"
)

// backupListView lists the backups of a location, the newest first.
type backupListView struct {
	Location string          `json:"location"`
	Backups  []backups.Entry `json:"backups"`
	Archives []archiveEntry  `json:"archives,omitempty"`
}

func backupListCommand(env *cli.Env) *cobra.Command {
	var out cli.Output
	c := &cobra.Command{
		Use:   "list LOCATION",
		Short: "List the backups in a directory or a store",
		Long: `Lists the backups directly below a location, the newest first. It needs
neither a cluster nor a key, and reads no rows. A backup is

  complete    if all its files exist and have their sizes
  partial     if it lacks partitions that its cluster had lost
  incomplete  while it is being written, and after an interruption
  damaged     if its files do not match its manifest, or cannot be read

If the location has an archive of the log, the output also lists the periods
of time to which 'ringmaster restore --at' can restore.`,
		Example: "  ringmaster backup list /mnt/backups\n  ringmaster backup list s3://backups/shop -o json",
		Args:    cli.Between(1, 1, "one location"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := cmp.Or(out.Check(), cli.CheckBackupLocation(args[0])); err != nil {
				return err
			}
			entries, itself, err := backups.Survey(c.Context(), args[0])
			if err != nil {
				return cli.ExplainBackupError(err)
			}
			v := &backupListView{Location: args[0], Backups: append([]backups.Entry{}, entries...)}
			if !itself {
				v.Archives, err = listArchives(c.Context(), args[0], entries)
			}
			if err != nil {
				env.Say("warning: cannot list the archive: %s", term.Printable(err.Error()))
			}
			return env.Print(&out, v, v.text, v.locations)
		},
	}
	out.AddFlags(c)
	return c
}

func (v *backupListView) locations() []string {
	var list []string
	for _, e := range v.Backups {
		list = append(list, term.Printable(e.Location))
	}
	return list
}

func (v *backupListView) text(p *term.Page) {
	defer archivesText(p, v.Archives)
	if len(v.Backups) == 0 {
		p.Linef("no backups in %s", v.Location)
		return
	}
	head := []string{"NAME", "TIME", "SIZE", "STATE", "ENCRYPTED"}
	if p.Wide {
		head = append(head, "CLUSTER", "ID")
	}
	var rows [][]string
	for _, e := range v.Backups {
		encrypted := "no"
		if e.Encrypted {
			encrypted = "yes"
		}
		row := []string{
			term.Printable(e.Name), e.Time.Format(time.RFC3339), term.Size(e.Bytes),
			string(e.State), encrypted, term.Printable(e.Cluster), term.Printable(e.ID),
		}
		rows = append(rows, row[:len(head)])
	}
	p.Table(head, rows)
	for _, e := range v.Backups {
		if e.Problem != "" {
			p.Linef("%s %s", p.Paint(term.Red, term.Printable(e.Name)+":"), term.Printable(e.Problem))
		}
	}
}

func backupDeleteCommand(env *cli.Env) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use:   "delete LOCATION",
		Short: "Delete a backup, or what an interrupted one has left",
		Long: `Deletes one backup with its temporary files and unfinished uploads. Other
files stay. A backup that is still being written fails. Only an incomplete
backup can be deleted without --yes.

LOCATION can also be a chain, as 'backup list' shows it: an unbroken series of
files in the archive of the log. The command then deletes those files. A
backup schedule deletes the old files of its own chains by itself.`,
		Example: "  ringmaster backup delete s3://backups/shop/monday --yes",
		Args:    cli.Between(1, 1, "one backup"),
		RunE: func(c *cobra.Command, args []string) error {
			return cli.ExplainBackupError(backupDelete(c.Context(), env, args[0], yes))
		},
	}
	c.Flags().BoolVar(&yes, "yes", false, "confirm")
	cli.OnlyGiven(c.Flags(), "yes")
	return c
}

func backupDelete(ctx context.Context, env *cli.Env, location string, yes bool) error {
	if err := cli.CheckBackupLocation(location); err != nil {
		return err
	}
	if parent, chain, is := archive.SplitURL(location); is {
		return deleteChain(ctx, env, parent, chain, yes)
	}
	entries, itself, err := backups.Survey(ctx, location)
	switch {
	case err != nil:
		return err
	case len(entries) == 0:
		return exit.Errorf(exit.NotFound, "there is no backup %s", location)
	case !itself:
		return exit.Errorf(exit.Usage, "%s has %s; name one, as 'ringmaster backup list %[1]s -o name' does",
			location, term.Quantity(len(entries), "backup"))
	case entries[0].State != backups.Incomplete && !yes:
		return exit.Errorf(exit.Usage, "this permanently deletes the %s backup %s of %s; confirm with --yes",
			entries[0].State, location, entries[0].Time.Format(time.RFC3339))
	}
	if err := backups.Delete(ctx, location); err != nil {
		return err
	}
	p := env.Page()
	p.Linef("deleted %s", location)
	return env.Write(p)
}
