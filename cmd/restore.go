package cmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/operator"
)

func (a *app) restoreCommand() *cobra.Command {
	var r remote
	var cfg operator.RestoreConfig
	var abort bool
	c := &cobra.Command{
		Use:   "restore PATH",
		Short: "Restore a backup into a new cluster",
		Long: `Restores a backup into an empty cluster with any number of nodes and as many
partitions as the backup (ringmaster node --partitions N). The backup is
verified first; a cluster that has data is rejected.

The cluster serves no clients until the restore is complete. If the command is
interrupted, run it again to finish, or run it with --abort to delete the
restored data and reopen the cluster.`,
		Example: "  ringmaster restore monday.tar\n  ringmaster restore monday.tar --dry-run\n  ringmaster restore --abort",
		Args: func(c *cobra.Command, args []string) error {
			if abort {
				return between(0, 0, "no arguments with --abort")(c, args)
			}
			return between(1, 1, "one backup")(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if abort {
				return a.abortRestore(c.Context(), &r)
			}
			cfg.Path = args[0]
			return a.restore(c.Context(), &r, cfg)
		},
	}
	r.flags(c, time.Hour, "time limit")
	f := c.Flags()
	f.BoolVar(&cfg.Check, "dry-run", false, "only verify the backup and check that it fits the cluster")
	f.BoolVar(&abort, "abort", false, "abort an interrupted restore: delete its data and reopen the cluster")
	f.BoolVar(&cfg.Partial, "partial", false, "accept a backup that lacks lost partitions; they start empty")
	f.StringSliceVar(&cfg.WithoutKinds, "without-kind", nil, "restore the actors of this `kind` even though the nodes do not serve it")
	onlyGiven(f, "abort")
	onlyGiven(f, "partial")
	c.MarkFlagsMutuallyExclusive("abort", "dry-run")
	f.IntVar(&cfg.Parallel, "parallel", operator.DefaultRestoreParallel, "number of partitions to restore concurrently")
	f.DurationVar(&cfg.Patience, "patience", operator.DefaultRestorePatience, "time limit for a partition without progress")
	return c
}

func (a *app) restore(ctx context.Context, r *remote, cfg operator.RestoreConfig) error {
	done, err := operate(ctx, a, r, func(ctx context.Context, o *operator.Operator) (*operator.Restored, error) {
		return o.Restore(ctx, cfg)
	})
	if err != nil {
		return err
	}
	m := done.Manifest
	p := &page{app: a}
	switch {
	case cfg.Check && len(m.GetLost()) > 0:
		p.linef("backup %s is partial and fits the cluster: %d rows, %s", m.GetId(), done.Rows, size(done.Bytes))
	case cfg.Check:
		p.linef("backup %s is complete and fits the cluster: %d rows, %s", m.GetId(), done.Rows, size(done.Bytes))
	case done.Resumed:
		p.linef("resumed and restored backup %s: %d rows, %s", m.GetId(), done.Rows, size(done.Bytes))
	default:
		p.linef("restored backup %s: %d rows, %s in %.1f s", m.GetId(), done.Rows, size(done.Bytes), done.Took.Seconds())
	}
	if len(m.GetLost()) > 0 {
		p.linef("the backup has no actors of the lost %s", ring.Ranges(m.GetLost()))
	}
	restoredSubscriptionsText(p, m)
	_, err = a.streams.Out.Write(p.buf.Bytes())
	return err
}

func (a *app) abortRestore(ctx context.Context, r *remote) error {
	done, err := operate(ctx, a, r, func(ctx context.Context, o *operator.Operator) (*operator.AbortedRestore, error) {
		return o.AbortRestore(ctx)
	})
	if err != nil {
		return err
	}
	p := &page{app: a}
	emptied := ""
	if done.Emptied > 0 {
		emptied = fmt.Sprintf("; deleted its data from %s", quantity(done.Emptied, "partition"))
	}
	switch {
	case done.Backup != "":
		p.linef("aborted the restore of backup %s%s; the cluster serves clients again", done.Backup, emptied)
	case done.Emptied > 0:
		p.linef("deleted partially restored data from %s", quantity(done.Emptied, "partition"))
	default:
		p.linef("no restore to abort; nothing changed")
	}
	_, err = a.streams.Out.Write(p.buf.Bytes())
	return err
}
