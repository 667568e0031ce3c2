package operator

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/repartition"
	"github.com/ringmaster/ringmaster/messages"
)

// planPartitions prepares the conversion of a backup with another number of partitions.
func (r *restore) planPartitions(ctx context.Context, survey *repartition.Survey) error {
	own := int(r.in.Manifest().GetTable().GetPartitionCount())
	if own == r.count {
		return nil
	}
	err := r.checkLevel(ctx, feature.Repartitioning.Level(), fmt.Sprintf("a restore into %d partitions needs", r.count))
	if err != nil {
		return fmt.Errorf("%w; or create a cluster with --partitions %d, like the backup", err, own)
	}
	r.plan, err = survey.Plan(uint32(r.count))
	if err != nil {
		return fmt.Errorf("cannot restore into %d partitions: %w; create a cluster with --partitions %d, like the backup",
			r.count, err, own)
	}
	table, err := r.o.table(ctx)
	r.plan.NotesCopies = feature.ErasedRejections.Finalized(table)
	return err
}

// planTime prepares the reset of the time.
func (r *restore) planTime(survey *repartition.Survey) error {
	r.out.TimeAhead = survey.Lead()
	if !r.cfg.ResetTime {
		return nil
	}
	if date := time.Unix(0, r.in.Manifest().GetTime()); time.Until(date) > time.Minute {
		return fmt.Errorf("cannot reset the time to the date of the backup, %s: that is in the future too; "+
			"correct the clocks, then make another backup", date.UTC().Format(time.RFC3339))
	}
	r.rewind = survey.Rewind()
	return nil
}

// id names the restore in the cluster. An interrupted restore can't continue with the other choice
// of time, which would leave some partitions ahead.
func (r *restore) id() string {
	if r.cfg.ResetTime {
		return r.in.Manifest().GetId() + " with --reset-time"
	}
	return r.in.Manifest().GetId()
}

// rehearse converts the backup without sending it, to report what would not carry over.
func (r *restore) rehearse(ctx context.Context) error {
	if r.plan == nil && r.rewind == nil {
		return nil
	}
	return r.eachChunk(ctx, func(ctx context.Context, _ progressOf, _ []byte, _ *messages.BackupChunk) error { return ctx.Err() })
}

// eachChunk visits the chunks for the cluster's partitions, each with its encoding.
func (r *restore) eachChunk(ctx context.Context, visit func(context.Context, progressOf, []byte, *messages.BackupChunk) error) error {
	parts := r.count
	if r.plan != nil {
		parts = r.plan.Parts()
	}
	err := r.eachPartition(ctx, parts, func(ctx context.Context, part uint64) error {
		known := progressOf{}
		convert := func(c *messages.BackupChunk) (*messages.BackupChunk, error) { return c, nil }
		if r.rewind != nil {
			convert = r.rewind.Converter()
		}
		encode := func(c *messages.BackupChunk) error {
			c, err := convert(c)
			if err != nil {
				return err
			}
			raw, err := proto.Marshal(c)
			if err != nil {
				return fmt.Errorf("encode a chunk of partition %d: %w", c.GetPartition(), err)
			}
			return visit(ctx, known, raw, c)
		}
		switch {
		case r.plan != nil:
			return r.plan.Convert(part, encode)
		case r.rewind != nil:
			return r.in.Chunks(part, encode)
		}
		return r.in.RawChunks(part, func(raw []byte, c *messages.BackupChunk) error { return visit(ctx, known, raw, c) })
	})
	if r.plan != nil {
		r.out.Repartitioned = r.plan.Report()
	}
	if r.rewind != nil {
		r.out.TimersRestarted, r.out.TimersKept = r.rewind.Timers()
	}
	return err
}

// progressOf maps partitions to their newest known progress.
type progressOf map[uint64]*messages.RestoreProgress

// sendChunk sends a chunk unless its partition has it.
func (r *restore) sendChunk(ctx context.Context, known progressOf, raw []byte, c *messages.BackupChunk) error {
	p := c.GetPartition()
	send := func(step *messages.RestoreStep) error {
		state, err := r.send(ctx, p, step)
		if err != nil {
			return fmt.Errorf("restore partition %d: %w", p, err)
		}
		known[p] = state.GetProgress()
		return nil
	}
	if c.GetNumber() == 0 {
		if err := send(nil); err != nil {
			return err
		}
		r.mu.Lock()
		r.out.Resumed = r.out.Resumed || known[p].GetNext() > 0
		r.mu.Unlock()
	}
	if c.GetNumber() >= known[p].GetNext() {
		err := send(&messages.RestoreStep{
			Backup: r.id(), Epoch: r.epoch, Number: c.GetNumber(), Chunk: raw, Last: c.GetLast(), Later: r.age, Partition: p,
		})
		if err != nil {
			return err
		}
	}
	if c.GetLast() && !known[p].GetComplete() {
		return fmt.Errorf("restore partition %d: it expects chunk %d, which the backup does not have", p, known[p].GetNext())
	}
	if c.GetLast() {
		r.restored.Add()
	}
	return ctx.Err()
}
