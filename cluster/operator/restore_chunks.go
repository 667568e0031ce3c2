package operator

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/repartition"
	"github.com/ringmaster/ringmaster/messages"
)

// planPartitions prepares the conversion of a backup with another number of partitions.
func (r *restore) planPartitions(ctx context.Context, survey *repartition.Survey) error {
	own := int(r.in.Manifest().GetTable().GetPartitionCount())
	if own == r.count {
		return nil
	}
	err := r.checkLevel(ctx, ring.Level3, fmt.Sprintf("a restore into %d partitions needs", r.count))
	if err != nil {
		return fmt.Errorf("%w; or create a cluster with --partitions %d, like the backup", err, own)
	}
	if r.plan, err = survey.Plan(uint32(r.count)); err != nil {
		return fmt.Errorf("cannot restore into %d partitions: %w; create a cluster with --partitions %d, like the backup", r.count, err, own)
	}
	return nil
}

// rehearse converts the backup without sending it, to report what would not carry over.
func (r *restore) rehearse(ctx context.Context) error {
	if r.plan == nil {
		return nil
	}
	err := r.eachPartition(ctx, r.plan.Parts(), func(ctx context.Context, part uint64) error {
		return r.plan.Convert(part, func(*messages.BackupChunk) error { return ctx.Err() })
	})
	r.out.Repartitioned = r.plan.Report()
	return err
}

// sendAll sends the chunks of all partitions, from where an earlier restore stopped.
func (r *restore) sendAll(ctx context.Context) error {
	if r.plan == nil {
		return r.eachPartition(ctx, r.count, func(ctx context.Context, p uint64) error {
			known := progressOf{}
			return r.in.RawChunks(p, func(raw []byte, c *messages.BackupChunk) error { return r.sendChunk(ctx, known, raw, c) })
		})
	}
	err := r.eachPartition(ctx, r.plan.Parts(), func(ctx context.Context, part uint64) error {
		known := progressOf{}
		return r.plan.Convert(part, func(c *messages.BackupChunk) error {
			raw, err := proto.Marshal(c)
			if err != nil {
				return fmt.Errorf("encode a chunk of partition %d: %w", c.GetPartition(), err)
			}
			return r.sendChunk(ctx, known, raw, c)
		})
	})
	r.out.Repartitioned = r.plan.Report()
	return err
}

// progressOf has the newest known progress of some partitions.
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
			Backup: r.in.Manifest().GetId(), Epoch: r.epoch, Number: c.GetNumber(), Chunk: raw, Last: c.GetLast(), Later: r.age, Partition: p,
		})
		if err != nil {
			return err
		}
	}
	if c.GetLast() && !known[p].GetComplete() {
		return fmt.Errorf("restore partition %d: it expects chunk %d, which the backup does not have", p, known[p].GetNext())
	}
	return ctx.Err()
}
