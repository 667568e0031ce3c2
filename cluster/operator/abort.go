package operator

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/messages"
)

// AbortedRestore is the result of the abort of a restore.
type AbortedRestore struct {
	// Backup is the ID of the backup whose restore was aborted; empty: none was in progress.
	Backup string
	// Emptied counts the partitions that deleted data of the backup.
	Emptied int
}

// AbortRestore aborts a restore that was interrupted or cannot succeed. The partitions
// delete their data of the backup, and the cluster serves clients again, with the data that
// it had before. AbortRestore may be repeated, also after an interruption.
func (o *Operator) AbortRestore(ctx context.Context) (*AbortedRestore, error) {
	table, err := o.table(ctx)
	if err != nil {
		return nil, err
	}
	r := &restore{o: o, cfg: RestoreConfig{Parallel: DefaultRestoreParallel, Patience: DefaultRestorePatience}}
	out := &AbortedRestore{}
	if table.GetRestoring() != 0 {
		out.Backup = table.GetRestoredBackup()
	}
	partial, err := r.findPartial(ctx, table, out.Backup)
	if err != nil {
		return nil, err
	}
	if len(partial) > 0 {
		if err := r.empty(ctx, table, out, partial); err != nil {
			return nil, err
		}
	}
	if out.Backup == "" || table.GetRestoring() == 0 {
		return out, nil
	}
	// A member of an older version takes this for the end of the restore. That is correct
	// here, since nothing is restored.
	if err := r.updateTable(ctx, &messages.RestoreRequest{Backup: out.Backup, Abort: true, Done: true},
		&messages.RingChange{}); err != nil {
		return nil, err
	}
	return out, r.awaitService(ctx, int(table.GetPartitionCount()))
}

// findPartial returns the progress of the partitions that have data of the backup, or an
// incomplete restore of another one.
func (r *restore) findPartial(ctx context.Context, table *messages.Table, backup string) (map[uint64]*messages.RestoreProgress, error) {
	partial := map[uint64]*messages.RestoreProgress{}
	err := r.eachPartition(ctx, int(table.GetPartitionCount()), func(ctx context.Context, p uint64) error {
		state, err := r.send(ctx, p, nil)
		if progress := state.GetProgress(); progress != nil && (progress.GetBackup() == backup || !progress.GetComplete()) {
			r.mu.Lock()
			partial[p] = progress
			r.mu.Unlock()
		}
		return err
	})
	return partial, err
}

// empty makes partitions delete their data of a backup. It records the abort in the ring's
// table first: from then on the restore cannot be completed, so no client can read data
// that is being deleted.
func (r *restore) empty(
	ctx context.Context, table *messages.Table, out *AbortedRestore, partial map[uint64]*messages.RestoreProgress,
) error {
	change := &messages.RingChange{}
	if table.GetRestoring() != 0 {
		if err := r.updateTable(ctx, &messages.RestoreRequest{Backup: out.Backup, Abort: true}, change); err != nil {
			return err
		}
	}
	return r.eachPartition(ctx, int(table.GetPartitionCount()), func(ctx context.Context, p uint64) error {
		progress := partial[p]
		if progress == nil && out.Backup == "" {
			return nil
		}
		step := &messages.RestoreStep{Backup: out.Backup, Epoch: change.GetEpoch(), Partition: p, Discard: true}
		if progress != nil {
			step.Backup = progress.GetBackup()
		}
		if _, err := r.send(ctx, p, step); err != nil {
			return fmt.Errorf("partition %d cannot delete its restored data: %w; run 'ringmaster restore --abort' again", p, err)
		}
		if progress != nil {
			r.mu.Lock()
			out.Emptied++
			r.mu.Unlock()
		}
		return nil
	})
}
