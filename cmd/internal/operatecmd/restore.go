package operatecmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// Restore returns the command 'restore'.
func Restore(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	var cfg operator.RestoreConfig
	var from cli.BackupSource
	var abort bool
	c := &cobra.Command{
		Use:   "restore LOCATION",
		Short: "Restore a backup into a new cluster",
		Long: `Restores a backup into an empty cluster with any number of nodes and
partitions. The backup is verified first; a cluster that has data is rejected.

With --at, it restores the cluster as it was at that time, from the backups
and the archive of the log at LOCATION.

The backup's timers and tasks run as soon as the restore is complete. For a
copy of production, pass --paused: no timer fires, no task starts and no
subscription posts until 'ringmaster resume'.

The time that actors see never goes back by itself, so it stays ahead after a
wrong clock has moved it into the future. --reset-time sets it back to the
date of the backup. Periodic timers continue from that date. All other timers,
and the times in states, keep their dates.

The cluster serves no clients until the restore is complete. If the command is
interrupted, run it again to finish, or run it with --abort to delete the
restored data and reopen the cluster.`,
		Example: "  ringmaster restore monday.tar\n  ringmaster restore monday.tar --dry-run\n " +
			" ringmaster restore monday.tar --paused\n  ringmaster restore s3://backups/shop --at latest\n  ringmaster restore --abort",
		Args: func(c *cobra.Command, args []string) error {
			if abort {
				return cli.Between(0, 0, "no arguments with --abort")(c, args)
			}
			return cli.Between(1, 1, "one backup")(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if abort {
				return abortRestore(c.Context(), env, &r)
			}
			defer from.Close()
			from.BeforeReplay = func(a *pointintime.Archive) error { return checkTarget(c.Context(), r, a, from.At) }
			found, err := from.Find(c.Context(), env, args[0])
			if err != nil {
				return err
			}
			if !from.At.IsSet() && found.Location != args[0] {
				mentionArchive(c.Context(), env, found.Location)
			}
			cfg.Path, cfg.Identities = found.Location, found.Identities
			return runRestore(c.Context(), env, &r, cfg, &from)
		},
	}
	cli.RemoteFlags(c, &r, time.Hour, "time limit")
	from.AddFlags(c)
	from.AddAtFlag(c)
	f := c.Flags()
	f.BoolVar(&cfg.Check, "dry-run", false, "only verify the backup and check that it fits the cluster")
	f.BoolVar(&abort, "abort", false, "abort an interrupted restore: delete its data and reopen the cluster")
	f.BoolVar(&cfg.Partial, "partial", false, "accept a backup that lacks damaged actors, or lost partitions, which start empty")
	f.StringSliceVar(&cfg.WithoutKinds, "without-kind", nil, "restore the actors of this `kind` even though the nodes do not serve it")
	f.BoolVar(&cfg.Paused, "paused", false, "pause timers, tasks and subscriptions until 'ringmaster resume'")
	f.BoolVar(&cfg.ResetTime, "reset-time", false, "set the time of actors back to the date of the backup, if it is ahead")
	cli.DisableVariables(f, "reset-time", "paused", "abort", "partial")
	c.MarkFlagsMutuallyExclusive("abort", "dry-run")
	c.MarkFlagsMutuallyExclusive("abort", "at")
	f.IntVar(&cfg.Parallel, "parallel", operator.DefaultRestoreParallel, "number of partitions to restore concurrently")
	f.DurationVar(&cfg.Patience, "patience", operator.DefaultRestorePatience, "time limit for a partition without progress")
	return c
}

func runRestore(ctx context.Context, env *cli.Env, r *nodeapi.Remote, cfg operator.RestoreConfig, from *cli.BackupSource) error {
	done, err := operate(ctx, env, r, func(ctx context.Context, o *operator.Operator) (*operator.Restored, error) {
		return o.Restore(ctx, cfg)
	})
	if err != nil {
		if from.At.Relative && done == nil { // the result of a failed check is not nil
			env.Say("to repeat this restore, replace --at %s with --at %s", term.Quote(from.At.Text), cli.ExactTime(from.At.Time))
		}
		return err
	}
	warnOfRevocations(env, r, "a backup does not include the access file")
	m := done.Manifest
	p := env.Page()
	switch {
	case cfg.Check && len(m.GetLost())+len(m.GetSkipped()) > 0:
		p.Linef("backup %s is partial and fits the cluster: %d rows, %s", m.GetId(), done.Rows, term.Size(done.Bytes))
	case cfg.Check:
		p.Linef("backup %s is complete and fits the cluster: %d rows, %s", m.GetId(), done.Rows, term.Size(done.Bytes))
	case done.Resumed:
		p.Linef("resumed and restored backup %s: %d rows, %s", m.GetId(), done.Rows, term.Size(done.Bytes))
	default:
		p.Linef("restored backup %s: %d rows, %s in %.1f s", m.GetId(), done.Rows, term.Size(done.Bytes), done.Took.Seconds())
	}
	if len(m.GetLost()) > 0 {
		p.Linef("the backup has no actors of the lost %s", ring.Ranges(m.GetLost()))
	}
	skippedText(p, m.GetSkipped())
	repartitionedText(p, done.Repartitioned)
	restoredTimeText(p, done, cfg.ResetTime)
	restoredWorkText(p, done, cfg.Check)
	erasedText(p, from.Erased)
	return env.Write(p)
}

func abortRestore(ctx context.Context, env *cli.Env, r *nodeapi.Remote) error {
	done, err := operate(ctx, env, r, func(ctx context.Context, o *operator.Operator) (*operator.AbortedRestore, error) {
		return o.AbortRestore(ctx)
	})
	if err != nil {
		return err
	}
	p := env.Page()
	emptied := ""
	if done.Emptied > 0 {
		emptied = fmt.Sprintf("; deleted its data from %s", term.Quantity(done.Emptied, "partition"))
	}
	switch {
	case done.Backup != "":
		p.Linef("aborted the restore of backup %s%s; the cluster serves clients again", done.Backup, emptied)
	case done.Emptied > 0:
		p.Linef("deleted partially restored data from %s", term.Quantity(done.Emptied, "partition"))
	default:
		p.Linef("no restore to abort; nothing changed")
	}
	return env.Write(p)
}
