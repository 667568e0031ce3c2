package operatecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// actorRestore is the command 'actor restore'.
type actorRestore struct {
	env    *cli.Env
	remote nodeapi.Remote
	source cli.BackupSource
	// id has no key for a whole kind.
	id                     actors.ActorID
	from                   string
	yes, dryRun, deleteNew bool
	partial                bool
}

// RestoreActors returns the command 'actor restore'.
func RestoreActors(env *cli.Env) *cobra.Command {
	r := &actorRestore{env: env}
	c := &cobra.Command{
		Use:   "restore KIND[/KEY] --from BACKUP",
		Short: "Put an actor or a kind back from a backup into the running cluster",
		Long: `Gives one actor, or all actors of a kind, the state and buckets that they have
in a backup. Their changes since the backup are lost. Nothing else rolls back:
other actors, sends, events, timers and tasks stay as they are.

Without --yes, the command only shows what would change. Actors that the
backup lacks are kept, unless --delete-new is set. After an interruption, run
the command again.`,
		Example: "  ringmaster actor restore account/alice --from monday.tar " +
			"--dry-run\n  ringmaster actor restore account --from monday.tar --yes",
		Args: cli.Between(1, 1, "a kind, or one actor as KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, key, one := strings.Cut(args[0], "/")
			err := checkUserKind(kind)
			if one && err == nil {
				err = actors.ValidateKey(key)
			}
			if err == nil && r.from == "" {
				err = exit.Errorf(exit.Usage, "--from is missing; it names the backup")
			}
			if err != nil {
				return err
			}
			r.id = actors.ActorID{Kind: kind, Key: key}
			return r.run(c.Context())
		},
		ValidArgsFunction: env.CompleteActor,
	}
	cli.RemoteFlags(c, &r.remote, 30*time.Second, "time limit of each request")
	r.source.AddFlags(c)
	f := c.Flags()
	f.StringVar(&r.from, "from", "", "the `backup` to read")
	f.BoolVar(&r.dryRun, "dry-run", false, "only show what would change")
	f.BoolVar(&r.yes, "yes", false, "confirm")
	f.BoolVar(&r.deleteNew, "delete-new", false, "delete the actors that the backup lacks")
	f.BoolVar(&r.partial, "partial", false, "accept a backup that lacks lost partitions or damaged actors")
	cli.DisableVariables(f, "from", "yes", "delete-new", "partial")
	c.MarkFlagsMutuallyExclusive("delete-new", "partial") // the actors of lost partitions would look new
	return c
}

func (r *actorRestore) run(ctx context.Context) error {
	from, err := r.source.Open(ctx, r.env, r.from)
	if err != nil {
		return err
	}
	defer from.Close()
	m := from.Manifest()
	if err := errors.Join(checkBackupHas(m, r.id.Kind), checkLost(r.env, m.GetLost(), r.partial),
		checkSkipped(r.env, m, r.id, r.partial)); err != nil {
		return err
	}
	types, err := r.checkCluster(ctx, m)
	if err != nil {
		return err
	}
	cluster, err := r.remote.Dial(ctx)
	if err != nil {
		return err
	}
	defer cluster.Close()
	if err := actordata.CheckPut(ctx, cluster, r.id.Kind); err != nil {
		return err
	}
	data, err := actordata.NewKindCopy(r.id.Kind, r.id.Key, "")
	if err != nil {
		return err
	}
	defer data.Close()
	// All checksums are verified before the first change.
	if err := copyBackup(ctx, r.env, from, data, r.id); err != nil {
		return err
	}
	if r.id.Key != "" && data.Totals().Actors == 0 && !r.deleteNew {
		return exit.Errorf(exit.NotFound, "the backup of %s has no actor %s", backupTimeText(m), term.Printable(r.id.String()))
	}
	p := &repair{
		env: r.env, cluster: cluster, types: types, id: r.id, dryRun: r.dryRun || !r.yes,
		deleteNew: r.deleteNew, progress: r.env.Progress(),
	}
	err = p.run(ctx, data)
	page := r.env.Page()
	page.Linef("%s", p.summary(backupTimeText(m)))
	err = errors.Join(err, r.env.Write(page))
	if err != nil && !p.dryRun {
		return fmt.Errorf("%w\n  the restore is incomplete; run the same command again to continue", err)
	}
	return cmp.Or(err, r.advise(p, data.Totals()))
}

// checkCluster returns the cluster's types, and warns if the backup is not its own.
func (r *actorRestore) checkCluster(ctx context.Context, m *messages.BackupManifest) (*actordata.Types, error) {
	nodes, err := r.remote.NewClient()
	if err != nil {
		return nil, err
	}
	defer nodes.Close()
	types, err := actordata.FetchTypes(ctx, nodes, r.id.Kind, r.env.Behavior(r.id.Kind))
	if err != nil {
		return nil, err
	}
	status, err := nodeapi.Get[apitypes.Status](ctx, nodes, "/v1/status")
	if err == nil && status.ClusterID != m.GetClusterId() {
		fmt.Fprintf(r.env.Err, "warning: the backup is of another cluster, %s; this one is %s\n",
			term.Printable(m.GetClusterId()), status.ClusterID)
	}
	return types, err
}

// advise says what is left to do, and returns the command's error.
func (r *actorRestore) advise(p *repair, source actordata.CopyTotals) error {
	if work := workText(source); work != "" {
		r.env.Say("not restored from the backup: %s", work)
	}
	if p.counts[kept] > 0 {
		r.env.Say("to delete the actors that the backup lacks, add --delete-new")
	}
	switch changes := p.counts[replaced] + p.counts[created] + p.counts[deleted]; {
	case p.counts[failed] > 0:
		return exit.Errorf(exit.Failed, "%s could not be restored; fix the reported problems and run the command again",
			term.Quantity(p.counts[failed], "actor"))
	case changes > 0 && !r.yes && !r.dryRun:
		return exit.Errorf(exit.Usage, "this permanently overwrites %s, and rolls back no other actor; confirm with --yes",
			term.Quantity(changes, "actor"))
	}
	return nil
}
