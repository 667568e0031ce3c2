package autobackup

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// describeTimeout limits the read of a chain's newest headers.
const describeTimeout = time.Minute

// continuity decides whether a node may continue one chain. After a start, the node's disk may be an old or a cloned one.
type continuity struct {
	// reading delivers the result of the read in progress, or is nil. stored is what the location had; nil: unknown.
	reading chan storedChain
	stored  *archive.Summary
	// permitted is set once the ring owner has confirmed that the cluster owns the location.
	permitted bool
}

type storedChain struct {
	summary archive.Summary
	err     error
}

// read starts to read the chain, unless that is done or in progress. Nothing waits for its goroutine.
func (c *continuity) read(ctx context.Context, f *files, s *messages.ArchiveState) {
	if c.stored != nil || c.reading != nil {
		return
	}
	result := make(chan storedChain, 1)
	c.reading = result
	go func() {
		ctx, cancel := withDeadline(ctx, s.GetLocation(), describeTimeout)
		defer cancel()
		summary, err := detach(ctx, f, func() (archive.Summary, error) { return describeChain(ctx, s) })
		result <- storedChain{summary, err}
	}()
}

func describeChain(ctx context.Context, s *messages.ArchiveState) (archive.Summary, error) {
	folder, err := archive.Open(s.GetLocation())
	if err != nil {
		return archive.Summary{}, err
	}
	defer folder.Close()
	chain := archive.Chain{Cluster: s.GetProgress().GetClusterId(), Epoch: s.GetProgress().GetEpoch()}
	return (&archive.Reader{Store: folder, Chain: chain}).Describe(ctx)
}

// finishRead takes the result from reading.
func (c *continuity) finishRead(result *storedChain) error {
	c.reading = nil
	if result.err == nil {
		c.stored = &result.summary
	}
	return result.err
}

// diverged reports whether the chain has another history. The logs must be newer than the progress, and that newer than stored.
func (c *continuity) diverged(w *archive.Writer, p *messages.ArchiveProgress, logs []*messages.CommittedLog) bool {
	return w.Diverged(p, logs) || (c.stored != nil && (c.stored.AheadOf(p) || w.Diverged(c.stored.Progress, logs)))
}

// mayUpload reports whether the chain was compared with the location, and no copy of the cluster writes there.
func (a *archiver) mayUpload(ctx context.Context, s *messages.ArchiveState) bool {
	if !feature.Histories.InUse(a.cfg.Engine.Table()) {
		return true
	}
	c := &a.continuity
	c.read(ctx, a.files, s)
	if !c.permitted {
		v, err := a.view(ctx, request{})
		c.permitted = err == nil && v.Role == backups.Owner && v.Schedule.Location == s.GetLocation()
	}
	return c.stored != nil && c.permitted
}

// reportDiverged stops the chain on all nodes. The ring owner's guard then abandons it.
func (a *archiver) reportDiverged(ctx context.Context) error {
	_, err := a.update(ctx, func(s *messages.ArchiveState) {
		if s.GetProgress().GetEpoch() == a.epoch {
			s.Diverged = true
		}
	})
	return err
}
