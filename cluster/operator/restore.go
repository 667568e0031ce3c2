package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/repartition"
	"github.com/ringmaster/ringmaster/messages"
)

// RestoreConfig describes a restore.
type RestoreConfig struct {
	// Path is the backup: a directory, an archive, or s3://BUCKET/PREFIX/NAME.
	Path string
	// Identities decrypt the backup. Each is the text of an identity file of age.
	Identities []string
	// Parallel is the number of partitions to restore at a time. Default 8. Each has one
	// chunk in flight, which a majority syncs.
	Parallel int
	// Patience limits how long a partition may make no progress. Default 1 min: more than
	// the restart of a node takes.
	Patience time.Duration
	// Check only compares the backup with the cluster and changes nothing.
	Check bool
	// Partial accepts a backup that lacks lost partitions. They start empty.
	Partial bool
	// WithoutKinds are kinds of the backup that the cluster's program need not serve. Their
	// actors are restored too. Kinds that the backup's own cluster did not serve need not be listed,
	// unless an older program made the backup.
	WithoutKinds []string
	// Paused pauses all timers, tasks and subscriptions before the first row is restored, until an
	// operator resumes them. It needs feature level 3.
	Paused bool
	// ResetTime sets the time of actors back to the date of the backup, if a wrong clock has moved it
	// ahead. Periodic timers and retries of tasks continue from that date. Other timers keep theirs.
	ResetTime bool
}

// Defaults of RestoreConfig.
const (
	DefaultRestoreParallel = 8
	DefaultRestorePatience = time.Minute
)

// Restored is the result of a restore.
type Restored struct {
	Manifest *messages.BackupManifest
	// Rows and Bytes are totals over all partitions except the system partition.
	Rows, Bytes uint64
	// Resumed: the restore continued an interrupted one.
	Resumed bool
	Took    time.Duration
	// Timers, Tasks and Subscriptions count those in the backup.
	Timers, Tasks, Subscriptions uint64
	// Paused lists the classes of work that are paused in the restored cluster: timers, tasks or
	// subscriptions.
	Paused []string
	// Repartitioned is nil if the cluster has as many partitions as the backup.
	Repartitioned *Repartitioned
	// TimeAhead is how far the time of actors in the backup is ahead of its date. With ResetTime,
	// TimersRestarted counts the periodic timers that continue from that date, and TimersKept the
	// timers that may fire later by up to TimeAhead.
	TimeAhead                   time.Duration
	TimersRestarted, TimersKept uint64
}

// Repartitioned says what a restore into another number of partitions carries over, and what it can't.
type Repartitioned = repartition.Report

// Restore restores a backup into a cluster without actors. The cluster may have any number
// of nodes and partitions. Restore verifies the whole backup first.
//
// The cluster serves no clients until the restore is complete. If it is interrupted, repeat
// it to continue, or call AbortRestore. If the cluster rejects the backup, Restore aborts
// by itself, and the cluster serves again.
func (o *Operator) Restore(ctx context.Context, cfg RestoreConfig) (*Restored, error) {
	cfg.Parallel = cmp.Or(cfg.Parallel, DefaultRestoreParallel)
	cfg.Patience = cmp.Or(cfg.Patience, DefaultRestorePatience)
	begin := time.Now()
	in, err := backup.OpenFrom(ctx, cfg.Path, cfg.Identities...)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	r := &restore{o: o, cfg: cfg, in: in, out: &Restored{Manifest: in.Manifest()}}
	if err := r.check(ctx); err != nil {
		return r.out, err
	}
	if cfg.Check {
		return r.out, r.rehearse(ctx)
	}
	if err := r.run(ctx); err != nil {
		return nil, err
	}
	r.out.Took = time.Since(begin)
	return r.out, nil
}

// check returns an error if the backup cannot be restored. It changes nothing.
func (r *restore) check(ctx context.Context) error {
	m := r.in.Manifest()
	survey := repartition.NewSurvey(r.in)
	report, err := backup.Verify(backups.Verifying(survey, r.o.Say))
	if err != nil {
		return err
	}
	if n := len(report.Problems); n > 0 {
		return fmt.Errorf("the backup is damaged or incomplete, %d problems; the first: %s; see all with 'ringmaster backup verify'",
			n, report.Problems[0])
	}
	if len(m.GetLost()) > 0 && !r.cfg.Partial {
		return fmt.Errorf("the backup is partial: it lacks %s; restore an older backup, or pass --partial to start without that data",
			ring.Ranges(m.GetLost()))
	}
	if skipped := m.GetSkipped(); len(skipped) > 0 && !r.cfg.Partial {
		return fmt.Errorf("the backup is partial: it lacks damaged data, such as %s; "+
			"restore an older backup, or pass --partial to start without that data",
			skipped[0])
	}
	t, err := retryDropped(ctx, func() (*topology, error) { return r.o.topology(ctx, 0) })
	if err != nil {
		return err
	}
	r.count = t.status.PartitionCount
	r.out.Timers, r.out.Tasks, r.out.Subscriptions = survey.Work()
	if t.status.ClusterID == m.GetClusterId() {
		return errors.New("the backup was made from this cluster; restore it into a new one")
	}
	for _, f := range m.GetFiles()[1:] {
		r.out.Rows += f.GetRows()
		r.out.Bytes += f.GetBytes()
	}
	if err := r.checkKinds(ctx, m); err != nil {
		return err
	}
	if level := ring.Finalized(m.GetTable()); feature.BackupLevels.At(level) {
		if err := r.checkLevel(ctx, level, "the backup's data needs"); err != nil {
			return err
		}
	}
	if r.cfg.Paused {
		if err := r.checkLevel(ctx, feature.Pauses.Level(), "--paused needs"); err != nil {
			return err
		}
	}
	if err := r.planPartitions(ctx, survey); err != nil {
		return err
	}
	if err := r.planTime(survey); err != nil {
		return err
	}
	return r.checkEmpty(ctx)
}

// checkEmpty returns an error if the cluster has data or had a backup restored.
func (r *restore) checkEmpty(ctx context.Context) error {
	table, err := r.o.table(ctx)
	if err != nil {
		return err
	}
	r.out.Paused = table.GetPausedWork().GetClasses()
	if r.cfg.Paused {
		r.out.Paused = protocol.PauseClasses()
	}
	closed := table.GetRestoring() != 0
	switch other := table.GetRestoredBackup() != r.id(); {
	case closed && table.GetRestoreAborted():
		return errors.New("another restore is being aborted; finish that with 'ringmaster restore --abort' first")
	case closed && other:
		return fmt.Errorf("the restore of another backup, %s, is incomplete; repeat it, or abort it with 'ringmaster restore --abort'",
			table.GetRestoredBackup())
	case !closed && table.GetRestoredBackup() != "":
		return fmt.Errorf("the backup %s was already restored into this cluster; to restore it again, create a new cluster",
			table.GetRestoredBackup())
	}
	err = r.eachPartition(ctx, r.count, func(ctx context.Context, p uint64) error {
		state, err := r.send(ctx, p, nil)
		if err == nil && state.GetHolds() != "" {
			return fmt.Errorf("the cluster is not empty: partition %d has %s", p, state.GetHolds())
		}
		return err
	})
	switch {
	case rejected(err):
		return err
	case err != nil && closed:
		return fmt.Errorf("%w. The cluster is closed for this restore; reopen it with 'ringmaster restore --abort'", err)
	case err != nil:
		return fmt.Errorf("%w. Restore into a new cluster; nothing was changed", err)
	}
	return nil
}

// checkKinds returns an error if the cluster's program lacks kinds of the backup.
func (r *restore) checkKinds(ctx context.Context, m *messages.BackupManifest) error {
	var errs []error
	for _, address := range r.o.Addrs {
		view, err := retryDropped(ctx, func() (*apitypes.KindsView, error) {
			return get[apitypes.KindsView](ctx, r.o, address, "/v1/kinds")
		})
		if err != nil {
			errs = append(errs, err)
			continue
		}
		versions := map[string]uint64{}
		for _, k := range view.Kinds {
			versions[k.Kind] = k.Version
		}
		for _, k := range m.GetKinds() {
			switch version, known := versions[k.GetKind()]; {
			case k.GetKind() == ring.SystemKind:
			case k.GetKind() == actors.SubscriptionKind:
				if err := r.checkLevel(ctx, feature.Subscriptions.Level(), "the backup has subscriptions, which need"); err != nil {
					return err
				}
			case protocol.IsHiddenKind(k.GetKind()):
				if err := r.checkLevel(ctx, feature.Relations.Level(), "the backup has topics or presence, which need"); err != nil {
					return err
				}
			case version >= neededVersion(m, k), slices.Contains(r.cfg.WithoutKinds, k.GetKind()):
				if version < k.GetVersion() {
					r.o.Say("the nodes do not serve version %d of kind %s; such actors are restored, but calls to them fail",
						k.GetVersion(), k.GetKind())
				}
			case !known:
				return fmt.Errorf("the backup has actors of kind %q, which the node at %s does not support; "+
					"start the nodes with a program that does, or pass --without-kind %[1]s", k.GetKind(), address)
			default:
				return fmt.Errorf("the backup has actors of version %d of kind %q, and the node at %s supports version %d; "+
					"start the nodes with a newer program", k.GetVersion(), k.GetKind(), address, version)
			}
		}
		return nil
	}
	return errors.Join(errs...)
}

// neededVersion returns the version of a kind that a program needs to restore a backup; 0: none.
// A program restores its own backups, also after a rollback or the removal of the kind.
func neededVersion(m *messages.BackupManifest, written *messages.KindVersion) uint64 {
	if len(m.GetServed()) == 0 {
		return max(written.GetVersion(), 1)
	}
	for _, k := range m.GetServed() {
		if k.GetKind() == written.GetKind() {
			return min(k.GetVersion(), max(written.GetVersion(), 1))
		}
	}
	return 0
}

// run restores all partitions.
func (r *restore) run(ctx context.Context) error {
	m := r.in.Manifest()
	change := &messages.RingChange{}
	if err := r.updateTable(ctx, &messages.RestoreRequest{Backup: r.id(), Paused: r.cfg.Paused}, change); err != nil {
		return err
	}
	r.epoch = change.GetEpoch()
	r.age = max(0, time.Now().UnixNano()-m.GetTime())
	r.o.Say("the cluster is closed to clients until the restore is complete")
	if err := r.restoreRevocations(ctx); err != nil {
		return r.failed(ctx, err)
	}
	r.restored = backups.NewTally(r.o.Say, "restored", r.count)
	// This continues from where an earlier restore stopped.
	if err := r.eachChunk(ctx, r.sendChunk); err != nil {
		return r.failed(ctx, err)
	}
	if err := r.updateTable(ctx, &messages.RestoreRequest{Backup: r.id(), Done: true}, change); err != nil {
		return err
	}
	return r.awaitService(ctx, r.count)
}

// failed handles an error of a partition. If the partition rejected the backup, a retry is
// pointless, so the restore is aborted.
func (r *restore) failed(ctx context.Context, err error) error {
	const closed = "the cluster stays closed to clients; run the command again to continue, " +
		"or reopen the cluster: ringmaster restore --abort"
	switch _, refused := errors.AsType[*refusedError](err); {
	case !refused && ctx.Err() != nil:
		r.o.Say(closed) // the error of an interrupted command is not shown
		return err
	case !refused:
		return fmt.Errorf("%w\n%s", err, closed)
	}
	// Reopen the cluster even if the context has ended.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.cfg.Patience)
	defer cancel()
	if _, abortErr := r.o.AbortRestore(ctx); abortErr != nil {
		return fmt.Errorf("%w\nthe restore could not be aborted, so the cluster stays closed to clients: %w", err, abortErr)
	}
	return fmt.Errorf("%w\nthe restore was aborted, and the cluster serves clients again", err)
}

// checkLevel returns an error if a node of the cluster may run a program below a feature level.
// The error starts with what needs the level.
func (r *restore) checkLevel(ctx context.Context, level uint32, needs string) error {
	table, err := r.o.table(ctx)
	if err != nil {
		return err
	}
	if have := ring.Finalized(table); have < level {
		return fmt.Errorf("%s feature level %d, and the cluster has level %d; "+
			"once every node runs the new version, run 'ringmaster upgrade finalize'", needs, level, have)
	}
	return nil
}
