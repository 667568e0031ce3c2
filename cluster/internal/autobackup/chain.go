package autobackup

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// This file has the ring owner's part of the archive: it starts, ends and prunes chains.

// startWait limits how long a due backup waits for its chain to start. A chain can't continue a backup that is older than
// the chain, so a backup that did not wait would need a second backup after it.
const startWait = 10 * time.Second

// followSchedule takes the next step toward the chain that the schedule calls for. The table gets a chain first, so
// that the replicas keep their logs before a node reads them.
func (a *archiver) followSchedule(ctx context.Context, w *writer, s *messages.ArchiveState) error {
	plan := w.state()
	table := a.cfg.Engine.Table()
	if plan == nil {
		return nil
	}
	schedule := plan.Schedule
	epoch := table.GetArchive() // names the current chain
	if epoch == 0 {
		// There is no chain. Only the owner of the location starts one, and not during a restore.
		if w.guard.role(plan) == backups.Owner && schedule.LogEvery() > 0 && table.GetRestoring() == 0 {
			return setArchive(ctx, a.catalog, true)
		}
		return nil
	}
	progressEpoch := s.GetProgress().GetEpoch()
	started := progressEpoch == epoch
	switch {
	case plan.Ownership.Abandoning || plan.Ownership.Keeps(epoch):
		// The chain belongs to a history that the cluster has left, so it must not grow.
		return setArchive(ctx, a.catalog, false)
	case progressEpoch > epoch:
		// A newer chain has started, so this node's table is outdated.
		return nil
	case started && changesOnlyKeys(s, schedule) && feature.ArchiveRekeying.InUse(table):
		// New keys need no new chain; see rekey.go.
		return a.rekey(ctx, schedule.Recipients)
	case schedule.LogEvery() == 0:
		// The schedule no longer archives the log.
		return setArchive(ctx, a.catalog, false)
	case started && !writesFor(s, schedule):
		// The location or the recipients have changed. This chain ends, and a later step starts the next one.
		return setArchive(ctx, a.catalog, false)
	case started && s.GetEvery() == int64(schedule.LogEvery()):
		// The chain matches the schedule.
		return nil
	}
	// Either the table's chain has not started yet, or only its interval has changed.
	if err := a.files.createChain(ctx, schedule.Location, archive.ChainOf(table)); err != nil {
		return err
	}
	_, err := a.update(ctx, func(s *messages.ArchiveState) {
		if s.GetProgress().GetEpoch() < epoch {
			s.Progress = archive.NewProgress(table)
			s.Location, s.Recipients = schedule.Location, schedule.Recipients
			s.FailedNode, s.Failure = "", ""
			s.Rekeyed = 0
			s.Diverged = false
		}
		s.Every = int64(schedule.LogEvery())
	})
	return err
}

// setArchive asks the ring owner to give the table a new chain, or to end the table's chain.
func setArchive(ctx context.Context, c catalog, on bool) error {
	_, err := ringowner.SetArchive.Call(ctx, c, ring.TableKey, &messages.ArchiveRequest{On: on})
	return err
}

// writesFor reports whether a chain has the location and the recipients of a schedule.
func writesFor(s *messages.ArchiveState, schedule *backups.Schedule) bool {
	return schedule != nil && s.GetLocation() == schedule.Location && slices.Equal(s.GetRecipients(), schedule.Recipients)
}

func (f *files) createChain(ctx context.Context, location string, c archive.Chain) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	_, err := detach(ctx, f, func() (any, error) {
		folder, err := archive.Open(location)
		if err != nil {
			return nil, err
		}
		defer folder.Close()
		return nil, folder.Create(c.Name())
	})
	return err
}

// chainState describes the chain of a schedule. While the chain starts, the result has at most its epoch.
func chainState(table *messages.Table, s *messages.ArchiveState, schedule *backups.Schedule) backups.ChainState {
	p := s.GetProgress()
	if table.GetArchive() == 0 || p.GetEpoch() != table.GetArchive() || !writesFor(s, schedule) {
		return backups.ChainState{Base: backups.Base{Epoch: table.GetArchive()}}
	}
	state := backups.ChainState{
		Base: backups.Base{Epoch: p.GetEpoch(), Gaps: archive.GapCount(p), Running: archive.Running(p), Needs: archive.NeededFrom(p)},
		URL:  archive.ChainOf(table).URL(schedule.Location), Complete: archive.Complete(p), Gaps: archive.Gaps(p),
	}
	if state.Base.Running && state.Base.Needs.UnixNano() > s.GetRekeyed() {
		state.Base.Rekeyed = s.GetRekeyed()
	}
	if s.GetFailure() != "" {
		state.Problem = s.GetFailedNode() + ": " + s.GetFailure()
	}
	return state
}

func (w *writer) chain(s *backups.ScheduleState) backups.ChainState {
	return chainState(w.cfg.Engine.Table(), w.archived.Load(), s.Schedule)
}

// due reports whether a backup should start, by the schedule or for the archive.
func (w *writer) due(s *backups.ScheduleState) bool {
	chain := w.chain(s).Base
	switch {
	case !s.Due(time.Now()):
		// The schedule wants no backup now, but the chain may lack its base backup.
		w.dueSince = time.Time{}
		return s.NeedsBase(chain)
	case s.Schedule.LogEvery() == 0 || chain.Running:
		// The backup has no chain to wait for.
		return true
	case w.dueSince.IsZero():
		// The backup starts to wait for its chain; see startWait.
		w.dueSince = time.Now()
	}
	return time.Since(w.dueSince) > startWait
}

// sweepArchive deletes the segments that no backup needs. If the current chain has lost segments, it starts a new one.
// It reports whether it ran out of time.
func (w *writer) sweepArchive(ctx context.Context) (unfinished bool, err error) {
	// The table is read before the schedule's state. So if the table shows that a chain has ended, the state has all
	// backups of that chain.
	table := w.cfg.Engine.Table()
	if err := w.reload(ctx); err != nil {
		return false, err
	}
	s := w.state()
	if s.Schedule == nil || w.guard.role(s) != backups.Owner {
		return false, nil
	}
	chain := w.chain(s)
	sweeping, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	intact, err := detach(sweeping, w.files, func() (bool, error) {
		folder, err := archive.Open(s.Schedule.Location)
		if err != nil {
			return false, err
		}
		defer folder.Close()
		if intact, err := isIntact(sweeping, folder, archive.ChainOf(table), chain, s); err != nil || !intact {
			return false, err
		}
		return true, prune(sweeping, folder, table, s)
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return true, nil
	}
	if err != nil || intact {
		return false, err
	}
	w.cfg.Logger.Error("segments of the archive were deleted; starting a new chain with a base backup", "archive", chain.URL)
	return false, setArchive(ctx, w.catalog, false)
}

// isIntact reports whether the current chain still has the first segment that the last good backup needs. That finds a
// deleted folder, and the rules of a bucket that delete old objects.
func isIntact(ctx context.Context, store archive.Store, c archive.Chain, chain backups.ChainState, s *backups.ScheduleState) (bool, error) {
	base := s.LastGoodBase()
	if chain.Base.Epoch != c.Epoch || base.Epoch != c.Epoch || !base.Running {
		return true, nil // the last good backup needs no segment of this chain
	}
	// Only the first segment matters.
	for o, err := range (&archive.Reader{Store: store, Chain: c}).Segments(ctx, base.Needs) {
		return o.Time.Equal(base.Needs), err
	}
	return false, nil
}

// prune deletes the segments and the ended chains that no backup needs. It leaves the chains alone that the schedule's state
// has never known: after the loss of the system partition, older chains belong to backups that the state has forgotten.
func prune(ctx context.Context, store archive.Store, table *messages.Table, s *backups.ScheduleState) error {
	chains, err := archive.Chains(ctx, store)
	for _, c := range chains {
		known := c.Cluster == table.GetClusterId() && c.Epoch >= s.FirstChain && c.Epoch <= table.GetEpoch()
		if !known || s.Ownership.Keeps(c.Epoch) || err != nil {
			continue
		}
		if from, needed := s.Needs(c.Epoch); needed {
			err = archive.Prune(ctx, store, c, from)
		} else if c.Epoch != table.GetArchive() {
			err = archive.Delete(ctx, store, c)
		}
	}
	return err
}
