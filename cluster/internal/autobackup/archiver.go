package autobackup

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/ringstore"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// archiveDocument is the key of the actor that stores the messages.ArchiveState.
	archiveDocument = "archive"
	// startInterval replaces checkInterval while a chain starts, because its first backup waits for that.
	startInterval = 100 * time.Millisecond
	// logsTimeout limits the wait for the node's replicas. A master without a majority steps down sooner.
	logsTimeout = 2 * time.Second
	// slowUpload is the time after which an upload is reported as a failure, although it continues.
	slowUpload = 20 * time.Second
	// uploadBackoffMax is short, because the log is piling up.
	uploadBackoffMax = 4 * time.Second
)

// archiver writes a node's segments. It reads the shared progress every second, so a new master continues at once where
// its predecessor stopped. Only run changes its fields.
type archiver struct {
	cfg     *Config
	catalog catalog
	files   *files
	// owner returns the node's writer, or nil.
	owner func() *writer
	// view asks the ring owner for the schedule.
	view func(context.Context, request) (*backups.View, error)
	// known is the newest state that the node has read. Nobody changes a state that is stored there.
	known *atomic.Pointer[messages.ArchiveState]

	// folder is the archive of the chain with this epoch; nil before the first upload and after a failure.
	folder     *backups.Folder
	epoch      uint64
	continuity continuity
	// upload is the only one in progress, or nil. So a mount that hangs costs one goroutine.
	upload *upload
	// recipients are those of the newest upload.
	recipients []string
	// failures counts the uploads that failed in a row. None starts before retry.
	failures int
	retry    time.Time
}

// upload is a segment on its way to the store.
type upload struct {
	header  *messages.ArchiveHeader
	started time.Time
	cancel  context.CancelFunc
	done    chan error
}

func (a *archiver) run(ctx context.Context) {
	defer a.disconnect()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		var uploaded <-chan error
		if a.upload != nil {
			uploaded = a.upload.done
		}
		var err error
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case failure := <-uploaded:
			err = a.finish(ctx, failure)
		case result := <-a.continuity.reading:
			if failure := a.continuity.finishRead(&result); failure != nil {
				err = a.finish(ctx, failure)
			}
		}
		if err == nil {
			err = a.step(ctx)
		}
		if err != nil {
			a.cfg.Logger.Debug("cannot read or change the progress of the archive; retrying", "error", err)
		}
		timer.Reset(a.pause())
	}
}

// pause returns the time until the next step. Intervals begin at full seconds.
func (a *archiver) pause() time.Duration {
	s := a.known.Load()
	table := a.cfg.Engine.Table()
	starting := s.GetProgress().GetEpoch() != table.GetArchive() || table.GetArchive() == 0 || archive.Complete(s.GetProgress()).IsZero()
	if starting && !a.owner().abandoning() && a.failures == 0 && table.GetRestoring() == 0 {
		return startInterval
	}
	now := a.cfg.Now()
	return now.Truncate(checkInterval).Add(checkInterval).Sub(now)
}

// step reviews the node's logs and starts an upload, if the archive is not current.
func (a *archiver) step(ctx context.Context) error {
	s, err := a.update(ctx, func(*messages.ArchiveState) {})
	if err != nil {
		return err
	}
	if w := a.owner(); w != nil {
		if err := a.followSchedule(ctx, w, s); err != nil {
			return err
		}
	}
	epoch := a.cfg.Engine.Table().GetArchive()
	if epoch != a.epoch {
		a.disconnect()
		a.epoch, a.failures, a.retry = epoch, 0, time.Time{}
		a.continuity = continuity{}
	}
	w := &archive.Writer{Node: a.cfg.Self.GetName(), Store: a.cfg.Store, Recipients: s.GetRecipients(), Every: time.Duration(s.GetEvery())}
	if epoch == 0 || s.GetProgress().GetEpoch() != epoch || s.GetDiverged() || !w.Due(s.GetProgress(), a.cfg.Now()) {
		return nil
	}
	logs := a.committedLogs(ctx)
	if feature.Histories.InUse(a.cfg.Engine.Table()) && a.continuity.diverged(w, s.GetProgress(), logs) {
		return a.reportDiverged(ctx)
	}
	_, err = a.update(ctx, func(newest *messages.ArchiveState) {
		gaps := archive.GapCount(newest.GetProgress())
		w.Review(newest.GetProgress(), logs, a.cfg.Now())
		if archive.GapCount(newest.GetProgress()) > gaps {
			a.cfg.Logger.Error("the archive has a gap: no replica has the next entries; a base backup will follow")
		}
		if a.upload != nil && time.Since(a.upload.started) > slowUpload {
			newest.FailedNode = w.Node
			newest.Failure = fmt.Sprintf("%s has not taken a segment within %v", s.GetLocation(), slowUpload)
		}
	})
	if err != nil || a.upload != nil || time.Now().Before(a.retry) || !a.mayUpload(ctx, s) {
		return err
	}
	segment, err := w.Build(s.GetProgress(), logs, a.cfg.Now())
	if err == nil && segment != nil {
		a.recipients = s.GetRecipients()
		err = a.start(ctx, s.GetLocation(), segment)
	}
	if err != nil {
		return a.finish(ctx, err)
	}
	return nil
}

// committedLogs returns the reports of the node's replicas that answer in time.
func (a *archiver) committedLogs(ctx context.Context) (logs []*messages.CommittedLog) {
	ctx, cancel := context.WithTimeout(ctx, logsTimeout)
	defer cancel()
	groups := archive.Groups(a.cfg.Engine.Table())
	replies := make(chan *messages.CommittedLog, len(groups))
	for _, g := range groups {
		a.cfg.Engine.CommittedLog(g, func(l *messages.CommittedLog) {
			if l.GetGroup() != g { // the table has split the group, but the replica has not
				l = nil
			}
			replies <- l
		})
	}
	for range groups {
		select {
		case l := <-replies:
			if l != nil {
				logs = append(logs, l)
			}
		case <-ctx.Done():
			return logs
		}
	}
	return logs
}

// start begins an upload. Nothing waits for its goroutine.
func (a *archiver) start(ctx context.Context, location string, segment *archive.Upload) (err error) {
	if a.folder == nil {
		a.folder, err = archive.Open(location)
		if err != nil {
			return err
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	folder := a.folder
	done := make(chan error, 1)
	a.upload = &upload{header: segment.Header, started: time.Now(), cancel: cancel, done: done}
	go func() {
		defer cancel()
		err := a.files.checkSpace(ctx, location)
		if err == nil {
			err = folder.Put(ctx, segment.Key, segment.Content)
		}
		done <- err
	}()
	return nil
}

// finish commits the outcome of an upload. If that fails, the node writes the entries again.
func (a *archiver) finish(ctx context.Context, failure error) error {
	self := a.cfg.Self.GetName()
	epoch := a.epoch
	var header *messages.ArchiveHeader
	if failure == nil {
		if a.failures > 0 {
			a.cfg.Logger.Info("archiving the log again")
		}
		header, a.upload, a.failures = a.upload.header, nil, 0
	} else {
		if a.failures == 0 && ctx.Err() == nil {
			a.cfg.Logger.Warn("cannot archive the log; retrying", "error", failure)
		}
		a.disconnect()
		a.retry = time.Now().Add(backoff.Delay(checkInterval/2, uploadBackoffMax, a.failures))
		a.failures++
	}
	_, err := a.update(ctx, func(s *messages.ArchiveState) {
		switch {
		case s.GetProgress().GetEpoch() != epoch:
		case failure != nil:
			s.Failure = backups.Shorten(failure.Error())
			s.FailedNode = self
		case !slices.Equal(a.recipients, s.GetRecipients()): // the node writes the entries again, for the new keys
		default:
			before := archive.Complete(s.GetProgress())
			archive.Record(s.GetProgress(), header)
			// The node that failed may be gone, or no longer be a master.
			if s.GetFailedNode() == self || archive.Complete(s.GetProgress()).After(before) {
				s.FailedNode, s.Failure = "", ""
			}
		}
	})
	return err
}

// disconnect gives up the upload. The next one reads the settings of the store again.
func (a *archiver) disconnect() {
	if a.upload != nil {
		a.upload.cancel()
	}
	if a.folder != nil {
		a.folder.Close()
	}
	a.upload, a.folder = nil, nil
}

// update applies a change to the newest state, and commits the result if it differs. It calls change again if another
// node was faster.
func (a *archiver) update(ctx context.Context, change func(*messages.ArchiveState)) (*messages.ArchiveState, error) {
	for {
		d, err := ringstore.Get(ctx, a.catalog, archiveDocument)
		if err != nil {
			return nil, err
		}
		old := &messages.ArchiveState{}
		if err := proto.Unmarshal(d.Data, old); err != nil {
			return nil, fmt.Errorf("the stored progress of the archive is invalid: %w", err)
		}
		s := proto.CloneOf(old)
		change(s)
		committed := proto.Equal(s, old)
		if !committed {
			data, err := proto.Marshal(s)
			if err == nil {
				committed, err = ringstore.Swap(ctx, a.catalog, archiveDocument, d.Revision, data)
			}
			if err != nil {
				return nil, err
			}
		}
		if committed {
			a.known.Store(s)
			return s, nil
		}
	}
}
