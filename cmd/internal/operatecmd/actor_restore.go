package operatecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/messages"
)

// actorRestore is the command 'actor restore'.
type actorRestore struct {
	env    *cli.Env
	remote nodeapi.Remote
	source cli.BackupSource
	repairScope
	from                   string
	yes, dryRun, deleteNew bool
	partial, includeErased bool
	// archiveEnd is set if the archive is complete from --at on. Up to this time, the command knows which actors were erased.
	archiveEnd time.Time
}

// RestoreActors returns the command 'actor restore'.
func RestoreActors(env *cli.Env) *cobra.Command {
	r := &actorRestore{env: env}
	c := &cobra.Command{
		Use:   "restore KIND[/KEY] {--from BACKUP | --at TIME}",
		Short: "Put an actor or a kind back from a backup into the running cluster",
		Long: `Gives one actor, or all actors of a kind, the state and buckets that they have
in a backup, or had at a time. Their later changes are lost. Nothing else
rolls back: sends, events, timers, tasks and other actors stay as they are. To
put back only what one method has damaged, use 'ringmaster actor undo'.

A later transaction may have changed both a restored actor and one that you
don't restore, so the restore would undo only a part of it. If the cluster
archives its log, the command finds and lists such transactions, and undoes a
part of one only with --split-transactions.

An actor that still exists keeps its current subscriptions to topics and its
watches of other actors; the command names those that differ from the backup.
An actor that was deleted comes back with the subscriptions and watches that
it has in the backup.

Without --yes, the command only shows what would change. Actors that the
backup lacks are kept, unless --delete-new is set. After an interruption, run
the command again.`,
		Example: "  ringmaster actor restore account/alice --from monday.tar " +
			"--dry-run\n  ringmaster actor restore account --from monday.tar --yes\n" +
			"  ringmaster actor restore account/alice --at 14:04 --yes",
		Args: cli.Between(1, 1, "a kind, or one actor as KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) (err error) {
			err = r.parse(args[0])
			if err == nil && r.from == "" && !r.source.At.IsSet() {
				err = exit.Errorf(exit.Usage, "--from is missing; it names the backup. Or read the cluster's archive with --at")
			}
			if err != nil {
				return err
			}
			return r.run(c.Context())
		},
		ValidArgsFunction: env.CompleteActor,
	}
	cli.RemoteFlags(c, &r.remote, repairTimeout, "time limit of each request")
	r.source.AddFlags(c)
	r.source.AddAtFlag(c)
	r.addScopeFlags(c)
	f := c.Flags()
	f.StringVar(&r.from, "from", "", "the `backup` to read; default with --at: the location of the backup schedule")
	f.BoolVar(&r.dryRun, "dry-run", false, "only show what would change")
	f.BoolVar(&r.yes, "yes", false, "confirm")
	f.BoolVar(&r.deleteNew, "delete-new", false, "delete the actors that the backup lacks")
	f.BoolVar(&r.partial, "partial", false, "accept a backup that lacks lost partitions or damaged actors")
	f.BoolVar(&r.includeErased, "include-erased", false, "with --at, also bring back the actors that were erased later")
	cli.DisableVariables(f, "from", "yes", "delete-new", "partial", "include-erased")
	c.MarkFlagsMutuallyExclusive("delete-new", "partial") // the actors of lost partitions would look new
	return c
}

// repairTimeout is the default of --timeout.
const repairTimeout = 30 * time.Second

// kindOrActor reads the argument KIND[/KEY].
func kindOrActor(arg string) (actors.ActorID, error) {
	kind, key, one := strings.Cut(arg, "/")
	err := checkUserKind(kind)
	if one && err == nil {
		err = actors.ValidateKey(key)
	}
	return actors.ActorID{Kind: kind, Key: key}, err
}

func (r *actorRestore) run(ctx context.Context) error {
	nodes, err := r.remote.NewClient()
	if err != nil {
		return err
	}
	defer nodes.Close()
	defer r.source.Close()
	from, err := r.open(ctx, nodes)
	if err != nil {
		return err
	}
	defer from.Close()
	if r.source.Doubt != "" {
		if err := r.refuseDoubt("at"); err != nil {
			return err
		}
	}
	m := from.Manifest()
	if err := errors.Join(checkBackupHas(m, r.id.Kind), checkLost(r.env, m.GetLost(), r.partial),
		checkSkipped(r.env, m, r.id, r.partial)); err != nil {
		return err
	}
	types, err := r.checkCluster(ctx, nodes, m)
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
	if err := r.checkNamesIn(ctx, data, cluster); err != nil {
		return err
	}
	source := "the backup of " + backupTimeText(m)
	if r.source.At.IsSet() {
		source = "the archive at " + backupTimeText(m)
	}
	if r.id.Key != "" && data.Empty() && !r.deleteNew {
		return exit.Errorf(exit.NotFound, "%s has no actor %s", source, term.Printable(r.id.String()))
	}
	p := &repair{
		env: r.env, nodes: nodes, cluster: cluster, id: r.id, progress: r.env.Progress(), format: r.output.Format,
		types:   map[string]*actordata.Types{r.id.Kind: types},
		options: actordata.Options{Replace: true, DryRun: r.dryRun || !r.yes}, again: "run the same command again", revived: r.revived,
	}
	// A cluster that cannot report its schedule is restored all the same, as one without an archive is.
	archiving, err := askArchiving(ctx, nodes)
	if err == nil {
		location := ""
		if r.source.At.IsSet() {
			location = r.from
		}
		p.makeUndoable(ctx, archiving, &r.source, location)
	}
	if r.source.At.Relative {
		p.again += ", with --at " + cli.ExactTime(r.source.At.Time)
	}
	guard := &restoreGuard{restore: r, repair: p, data: data, cluster: m.GetClusterId(), since: time.Unix(0, m.GetTime())}
	defer guard.close()
	if err := guard.before(ctx); err != nil {
		return err
	}
	err = p.run(ctx, "from "+source, func() error {
		if whole := guard.whole; whole != nil {
			return whole.run(ctx, r, p, r.merge(data, whole.keys))
		}
		return p.runJobs(ctx, r.jobs(ctx, p, data))
	})
	if err == nil {
		err = guard.after(ctx)
	}
	if p.undo != "" && !p.options.DryRun && p.changes() > 0 {
		r.env.Say("the data from before this repair is in the archive: --at %s", cli.ExactTime(archiving.now))
	}
	if p.counts[created]+p.counts[replaced] > 0 {
		known := cmp.Or(r.archiveEnd, time.Unix(0, m.GetTime()))
		p.warnOfErasures(ctx, known, checkErasedText)
	}
	return cmp.Or(err, r.advise(p, data.Totals()), p.relationsFailure())
}

// open opens the backup, or the one that --at makes.
func (r *actorRestore) open(ctx context.Context, nodes *nodeapi.Client) (*backup.Reader, error) {
	if r.from == "" {
		status, err := nodeapi.Get[apitypes.Status](ctx, nodes, "/v1/status")
		if err != nil {
			return nil, err
		}
		r.source.Cluster = status.ClusterID
		r.from, err = cli.ArchiveLocation(ctx, nodes)
		if err != nil {
			return nil, err
		}
		if err := r.awaitTime(ctx, nodes); err != nil {
			return nil, err
		}
	}
	r.source.Only = r.id
	r.source.BeforeReplay = func(a *pointintime.Archive) error {
		if !r.source.At.Time.Before(a.Earliest()) { // a gap may hide erasures
			r.archiveEnd = a.Latest()
		}
		return nil
	}
	return r.source.Open(ctx, r.env, r.from)
}

// awaitTime waits for the archive if --at is in its last interval.
func (r *actorRestore) awaitTime(ctx context.Context, nodes *nodeapi.Client) error {
	a, err := askArchiving(ctx, nodes)
	if at := r.source.At.Time; err != nil || a.Archive == nil || !at.After(a.Archive.RecoveryPoint) || at.After(a.now) {
		return err
	}
	return a.await(ctx, r.env, nodes)
}

// checkCluster returns the cluster's types, and warns if the backup is not its own.
func (r *actorRestore) checkCluster(ctx context.Context, nodes *nodeapi.Client, m *messages.BackupManifest) (*actordata.Types, error) {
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

// checkNamesIn is checkNames with the actors of a backup.
func (r *actorRestore) checkNamesIn(ctx context.Context, data *actordata.KindCopy, cluster actors.Directory) error {
	for a, err := range data.Actors() {
		if err != nil || len(r.unseen) == 0 {
			return err
		}
		r.see(a.ID())
	}
	return r.checkNames(ctx, cluster)
}

// jobs has a job for each actor, which writes without a condition.
func (r *actorRestore) jobs(ctx context.Context, p *repair, data *actordata.KindCopy) iter.Seq2[repairJob, error] {
	listed := func(yield func(string, error) bool) {
		for a, err := range actors.List(ctx, p.cluster, r.id.Kind, r.id.Key) {
			// The actor itself comes before others with its key as prefix.
			if (err == nil && r.id.Key != "" && a.GetKey() != r.id.Key) || !yield(a.GetKey(), err) {
				return
			}
		}
	}
	return func(yield func(repairJob, error) bool) {
		for a, err := range r.merge(data, listed) {
			write := func(ctx context.Context) repaired { return r.overwrite(ctx, p, a) }
			if !yield(r.job(p, a, write), err) {
				return
			}
		}
	}
}

// merge iterates over the named actors of the backup and of the cluster, which has these sorted keys. An actor has nil
// Buckets if the backup lacks it. An error is the last element.
func (r *actorRestore) merge(data *actordata.KindCopy, keys iter.Seq2[string, error]) iter.Seq2[actordata.CopiedActor, error] {
	return func(yieldAny func(actordata.CopiedActor, error) bool) {
		yield := func(a actordata.CopiedActor, err error) bool {
			return (err == nil && !r.names(a.ID())) || yieldAny(a, err)
		}
		next, stop := iter.Pull2(data.Actors())
		defer stop()
		saved, savedErr, more := next()
		for key, err := range keys {
			if err != nil {
				yield(actordata.CopiedActor{}, err)
				return
			}
			found := false
			for ; more && (saved.Key <= key || savedErr != nil); saved, savedErr, more = next() {
				found = saved.Key == key
				if !yield(saved, savedErr) || savedErr != nil {
					return
				}
			}
			if !found && !yield(actordata.CopiedActor{Actor: actordata.Actor{Kind: r.id.Kind, Key: key}}, nil) {
				return
			}
		}
		for more && yield(saved, savedErr) {
			saved, savedErr, more = next()
		}
	}
}

// job returns the job that restores an actor, whose data it stores with write.
func (r *actorRestore) job(p *repair, a actordata.CopiedActor, write func(context.Context) repaired) repairJob {
	run := func(ctx context.Context) repaired {
		return r.one(a, func() repaired { return p.withRelations(ctx, write(ctx), savedRelations(a)) })
	}
	return repairJob{bytes: len(a.State), run: run, actor: a.ID(), deletes: a.Buckets == nil && r.deleteNew}
}

// one restores an actor with write, unless it must stay as it is.
func (r *actorRestore) one(a actordata.CopiedActor, write func() repaired) repaired {
	wasErased := r.wasErased(a.ID())
	switch {
	case r.spares(a.ID()):
		return repaired{key: a.Key, action: spared, detail: sparedText}
	case a.Buckets == nil && !r.deleteNew:
		return repaired{key: a.Key, action: kept, detail: notSavedText}
	case wasErased && !r.includeErased:
		return repaired{key: a.Key, action: erased, detail: "it was erased later"}
	}
	done := write()
	if wasErased && (done.action == created || done.action == replaced) {
		head, fields, _ := strings.Cut(done.detail, "\n")
		done.detail = strings.TrimSpace(head + "; this brings back erased data\n" + fields)
	}
	return done
}

func savedRelations(a actordata.CopiedActor) formerRelations {
	return formerRelations{actor: a.ID(), known: a.Relations, complete: true}
}

const notSavedText = "not in the backup"

// overwrite gives an actor its saved data, whatever it has.
func (r *actorRestore) overwrite(ctx context.Context, p *repair, a actordata.CopiedActor) repaired {
	if a.Buckets == nil {
		return r.deleteNewActor(ctx, p, a.Actor)
	}
	now := a.Actor
	if r.id.Key != "" {
		// After an error, the actor does not exist, or Put reports the error too.
		if stored, err := p.cluster.ReadActor(ctx, r.id); err == nil {
			now.Version = stored.GetBehaviorVersion()
			now.State = stored.GetState()
		}
	}
	result, err := actordata.Put(ctx, p.cluster, a.Actor, a.Buckets, p.options)
	return p.restored(ctx, now, a.Actor, result, err)
}

// restored describes the result of a restore's write.
func (p *repair) restored(ctx context.Context, from, to actordata.Actor, result actordata.Result, err error) repaired {
	done := repairedBy(to.Key, result, err)
	if done.action == deleted {
		done.detail = notSavedText
	} else if done.action == replaced && p.id.Key != "" {
		done.detail += p.fieldChanges(ctx, from, to)
	}
	return done
}

func (r *actorRestore) wasErased(id actors.ActorID) bool {
	_, found := slices.BinarySearchFunc(r.source.Erased, id, rows.CompareActors)
	return found
}

func (r *actorRestore) deleteNewActor(ctx context.Context, p *repair, a actordata.Actor) repaired {
	done := repaired{key: a.Key, action: deleted, detail: notSavedText}
	switch {
	case p.options.DryRun:
	case p.options.Repair != "":
		_, done.err = actordata.Delete(ctx, p.cluster, a, p.options)
	default:
		done.err = p.cluster.DeleteActor(ctx, a.ID())
	}
	return done
}

// advise says what is left to do, and returns the command's error.
func (r *actorRestore) advise(p *repair, source actordata.CopyTotals) error {
	if p.counts[created] > 0 && source.Watchers+source.Members > 0 {
		r.env.Say("a created actor gets no watchers or members from the backup; they must watch and join again")
	}
	source.Watchers, source.Members = 0, 0 // the other actors keep theirs
	if work := workText(source, 0, 0); work != "" {
		r.env.Say("not restored from the backup: %s", work)
	}
	if p.counts[kept] > 0 {
		r.env.Say("to delete the actors that the backup lacks, add --delete-new")
	}
	if p.counts[erased] > 0 {
		r.env.Say("to bring back the actors that were erased, add --include-erased")
	}
	if n := p.counts[skipped]; n > 0 && p.counts[failed] == 0 {
		const choice = "stop their commands, and %s; --split-transactions overwrites each actor separately"
		if !p.options.DryRun {
			return exit.Errorf(exit.Failed, "skipped %s, and split no transaction\n  "+choice, term.Quantity(n, "actor"), p.again)
		}
		r.env.Say("for the skipped actors, "+choice, p.again)
	}
	if err := p.failure(); err != nil || p.changes() == 0 || r.yes || r.dryRun {
		return err
	}
	how := "permanently overwrites"
	if p.undo != "" {
		how = "overwrites"
	}
	return exit.Errorf(exit.Usage, "this %s %s, and rolls back no other actor; confirm with --yes",
		how, term.Quantity(p.changes(), "actor"))
}
