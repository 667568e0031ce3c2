package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	archiveContinues = "the archive continues after a history went back"
	oldHistoryKept   = "an abandoned history stays recoverable"
)

// chainKeeper is a model of package autobackup. It starts a new chain with a base backup when the table has lost the
// old one, or when a node's writer finds that the chain has diverged. The run never tells it of a disaster.
type chainKeeper struct {
	*archivist
	// stored is what each life of a node has found in the store before its first upload to a chain.
	stored map[chainReader]*archive.Summary
	// diverged has the epochs of the chains that no node may continue.
	diverged map[uint64]bool
	// abandoned is the state at the last recovery point before the disaster.
	abandoned   *pointintime.State
	abandonedAt time.Time
}

type chainReader struct {
	life  *machine.Life
	epoch uint64
}

func keepChains(w *World) *chainKeeper {
	k := &chainKeeper{archivist: startArchive(w), stored: map[chainReader]*archive.Summary{}, diverged: map[uint64]bool{}}
	k.mayContinue = k.compare
	w.Go(func(c *Client) {
		for c.Typical(); !k.concluded; c.Sleep(time.Second) {
			switch {
			case w.nodes.Archive == nil:
			case k.chainEnded():
				k.startChain(c)
			case len(k.backups) == 0:
				k.takeBackup(c)
			}
		}
	})
	return k
}

func (k *chainKeeper) chainEnded() bool {
	epoch := k.w.nodes.Archive.GetEpoch()
	return k.diverged[epoch] || epoch != k.w.fleet.Ring.Table().GetArchive()
}

func (k *chainKeeper) startChain(c *Client) {
	for _, on := range []bool{false, true} {
		if c.Ring("SetArchive", &messages.ArchiveRequest{On: on}) != nil {
			return
		}
	}
	c.Sleep(time.Second) // until a node has the table
	if table := k.w.fleet.Ring.Table(); table.GetArchive() > k.w.nodes.Archive.GetEpoch() {
		k.w.journal.Log("the archive starts chain %d", table.GetArchive())
		k.w.nodes.Archive = archive.NewProgress(table)
		k.backups = nil
	}
}

// compare reports whether a node may upload its logs.
func (k *chainKeeper) compare(life *machine.Life, w *archive.Writer, p *messages.ArchiveProgress, logs []*messages.CommittedLog) bool {
	reader := chainReader{life, p.GetEpoch()}
	stored := k.stored[reader]
	switch {
	case k.concluded:
		return true
	case stored == nil:
		k.stored[reader] = k.describe(archive.Chain{Cluster: p.GetClusterId(), Epoch: p.GetEpoch()})
		return false // the logs must be newer than the summary
	case w.Diverged(p, logs) || w.Diverged(stored.Progress, logs):
		k.diverged[p.GetEpoch()] = true
		if k.abandoned == nil || p.GetEpoch() != k.abandoned.Manifest().GetTable().GetArchive() {
			k.w.journal.Violate(archiveContinues, "%s takes chain %d for diverged, but its history is intact", w.Node, p.GetEpoch())
		}
	}
	return !k.diverged[p.GetEpoch()]
}

func (k *chainKeeper) describe(chain archive.Chain) *archive.Summary {
	folder, err := archive.Open(k.location())
	k.must(err)
	defer folder.Close()
	k.must(folder.Create(chain.Name()))
	summary, err := (&archive.Reader{Store: folder, Chain: chain}).Describe(context.Background())
	k.must(err)
	return &summary
}

// checkRunning checks that the current chain has passed its base backup.
func (k *chainKeeper) checkRunning() error {
	if k.chainEnded() || len(k.backups) == 0 || archive.Complete(k.w.nodes.Archive).UnixNano() <= k.backups[0].GetTime() {
		return fmt.Errorf("the archive has %d backups and the progress %v", len(k.backups), k.w.nodes.Archive)
	}
	return nil
}

// noteRecoveryPoint replays the history that is about to end.
func (k *chainKeeper) noteRecoveryPoint() (err error) {
	k.abandonedAt = archive.Complete(k.w.nodes.Archive)
	k.abandoned, err = k.replay(k.abandonedAt)
	return err
}

func (k *chainKeeper) replay(at time.Time) (*pointintime.State, error) {
	source, err := pointintime.Open(context.Background(), k.location(), "", nil)
	if err != nil {
		return nil, err
	}
	defer source.Close()
	return source.Replay(context.Background(), pointintime.Config{At: at})
}

// checkAbandoned checks that the old recovery point still gives the same state.
func (k *chainKeeper) checkAbandoned() error {
	again, err := k.replay(k.abandonedAt)
	if err != nil {
		return err
	}
	defer again.Close()
	for p := range uint64(k.w.cfg.Partitions) {
		err = errors.Join(err, sameRows(again, k.abandoned, p+1))
	}
	return err
}

// checkNewHistory checks that the newest base backup and the archive give the cluster's present state.
func (k *chainKeeper) checkNewHistory(c *Client) {
	k.gapless = true
	k.conclude(c)
	if j := k.w.journal; j.Probes[probeRolledForward] == 0 && len(j.Violations) == 0 {
		j.Violate(archiveContinues, "no backup was rolled forward")
	}
}

func (k *chainKeeper) removeFiles() {
	if k.abandoned != nil {
		k.abandoned.Close()
	}
	k.must(os.RemoveAll(k.location()))
}
