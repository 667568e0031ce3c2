package query

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// feedBatch builds the next batch of a change feed: first changes from the backlog and then, if that is exhausted,
// rows of the copy. So a copied row is never newer than a change that follows it.
type feedBatch struct {
	*messages.ChangeBatch
	env    *shared.Env
	pt     *apply.Partition
	ask    *messages.ReadChanges
	kind   string
	budget *shared.Budget
	// bytes is the size so far, and limit the size that the read has asked for.
	bytes, limit int
}

// readBatch reads from the store. backlog is nil if the feed has none.
func readBatch(
	env *shared.Env, pt *apply.Partition, backlog *messages.FeedBacklog, ask *messages.ReadChanges, budget *shared.Budget,
) (*messages.ChangeBatch, error) {
	if backlog == nil {
		return &messages.ChangeBatch{Gap: true}, nil
	}
	if gap, err := checkEndpoint(pt, backlog, ask); gap != nil || err != nil {
		return gap, err
	}
	from := ask.GetProgress()
	b := &feedBatch{env: env, pt: pt, ask: ask, kind: backlog.GetKind(), budget: budget}
	b.limit = min(int(ask.GetMaxBytes()), env.Cfg.Limits.AnswerBytes)
	b.ChangeBatch = &messages.ChangeBatch{
		From: from, To: proto.CloneOf(from), BacklogBytes: backlog.GetNewest() - min(from.GetAfter(), backlog.GetNewest()),
		Partition: pt.Number, Partitions: env.Table().GetPartitionCount(),
	}
	if from.GetVersion() == "" {
		b.add(&messages.Change{Type: messages.ChangeType_CHANGE_TYPE_COPY_STARTED, Time: from.GetEpoch()}, 0)
	}
	err := pt.ScanChanges(backlog, from.GetAfter(), func(offset uint64, c *messages.Change) error {
		if b.Oldest == 0 {
			b.Oldest = c.GetTime()
		}
		if ask.GetPeek() || !b.fits(c) {
			return rows.ErrStop
		}
		b.To.After = offset
		if env.Writes(feature.Histories) {
			b.To.Time = c.GetTime()
		}
		b.add(c, 0)
		return nil
	})
	if pt.Unrepaired(err) {
		return &messages.ChangeBatch{Gap: true}, nil // a copy has what the damaged changes did
	}
	if err == nil && from.GetCopy() != nil && !ask.GetPeek() {
		err = b.copyRows()
	}
	b.More = err != nil
	// Damage stops the copy, but not what precedes it.
	if err != nil && !errors.Is(err, rows.ErrStop) && (len(b.Changes) == 0 || !rows.IsDamage(err)) {
		return nil, fmt.Errorf("partition %d: read the changes of %s: %w", pt.Number, b.kind, err)
	}
	return b.ChangeBatch, nil
}

// checkEndpoint returns a gap unless the backlog continues the checkpoint that the endpoint has reported. After a lost
// response, that is one of the undelivered changes.
func checkEndpoint(pt *apply.Partition, backlog *messages.FeedBacklog, ask *messages.ReadChanges) (*messages.ChangeBatch, error) {
	at := ask.GetProgress()
	stored := ask.GetCheckpoint()
	gap := &messages.ChangeBatch{Gap: true}
	behind := cmp.Or(cmp.Compare(stored.GetEpoch(), at.GetEpoch()), cmp.Compare(stored.GetAfter(), at.GetAfter())) < 0
	switch {
	case stored == nil, behind && at.GetVersion() == "":
		return nil, nil
	case behind:
		return gap, nil
	case stored.GetEpoch() != at.GetEpoch() || stored.GetAfter() == at.GetAfter():
		gap.Diverged = true
		return gap, nil
	}
	var found *messages.Change
	err := pt.ScanChanges(backlog, stored.GetAfter()-1, func(offset uint64, c *messages.Change) error {
		if offset == stored.GetAfter() {
			found = c
		}
		return rows.ErrStop
	})
	switch {
	case pt.Unrepaired(err):
		return gap, nil
	case err != nil && !errors.Is(err, rows.ErrStop):
		return nil, fmt.Errorf("partition %d: read the changes of %s: %w", pt.Number, backlog.GetKind(), err)
	case found != nil && found.GetTime() == stored.GetTime():
		return nil, nil
	}
	mayBeErased := found == nil && stored.GetAfter() < backlog.GetErasure()
	gap.Diverged = !mayBeErased
	return gap, nil
}

func sizeOf(c *messages.Change) int {
	return len(c.GetKey()) + len(c.GetEntry()) + len(c.GetValue()) + eventOverhead
}

// fits reports whether the batch has room for a change. To keep the changes of a turn together, it may grow to
// Limits.AnswerBytes.
func (b *feedBatch) fits(c *messages.Change) bool {
	n := len(b.Changes)
	size := b.bytes + sizeOf(c)
	if n == 0 {
		return true
	}
	inTurn := b.Changes[n-1].GetContinued() && size <= b.env.Cfg.Limits.AnswerBytes
	full := b.ask.GetMaxChanges() > 0 && n >= int(b.ask.GetMaxChanges())
	if b.ask.GetSplitTurn() {
		return inTurn && !full
	}
	return inTurn || (size <= b.limit && !full)
}

// add appends a change, or the row with a number in the copy.
func (b *feedBatch) add(c *messages.Change, number uint64) {
	c.Version = protocol.ChangeVersion(b.To.GetEpoch(), b.To.GetAfter(), number)
	b.Changes = append(b.Changes, c)
	b.To.Version = c.GetVersion()
	b.bytes += sizeOf(c)
	b.budget.Spend(sizeOf(c))
}

// copyRows continues the copy. It returns rows.ErrStop when the batch is full.
func (b *feedBatch) copyRows() error {
	at := b.To.GetCopy()
	now := b.env.ClusterTime()
	take := func(c *messages.Change) error {
		if !b.fits(c) {
			return rows.ErrStop
		}
		at.Key = c.GetKey()
		at.Bucket = c.GetBucket()
		at.Entry = c.GetEntry()
		c.Time = now
		at.Rows++
		b.add(c, at.GetRows())
		return nil
	}
	if !at.GetInBuckets() {
		if err := b.scanStates(at.GetKey(), take); err != nil {
			return err
		}
		at.InBuckets, at.Key = true, ""
	}
	if err := b.scanEntries(at, take); err != nil {
		return err
	}
	end := &messages.Change{Type: messages.ChangeType_CHANGE_TYPE_COPY_ENDED, Time: now}
	if !b.fits(end) {
		return rows.ErrStop
	}
	b.add(end, at.GetRows()+1)
	b.To.Copy = nil
	return nil
}

func (b *feedBatch) scanStates(after string, visit func(*messages.Change) error) error {
	return b.pt.ScanActors(b.kind, after, func(key string, value []byte, damage error) error {
		if damage != nil {
			return damage
		}
		row := &messages.ActorRow{}
		if err := proto.Unmarshal(value, row); err != nil {
			return rows.Corrupt("state", []byte(key), err)
		}
		return visit(&messages.Change{Key: key, Value: row.GetState(), BehaviorVersion: row.GetBehaviorVersion()})
	})
}

func (b *feedBatch) scanEntries(after *messages.FeedCopy, visit func(*messages.Change) error) error {
	end := []byte{0} // of a name in a key
	prefix := bytes.TrimSuffix(rows.BucketPrefix(b.pt.Space, actors.ActorID{Kind: b.kind}), end)
	from := prefix
	if after.GetKey() != "" {
		from = append(rows.BucketKey(b.pt.Space, actors.ActorID{Kind: b.kind, Key: after.GetKey()}, after.GetBucket(), after.GetEntry()), 0)
	}
	return b.env.Cfg.Store.Scan(from, rows.PrefixEnd(prefix), func(key, value []byte) error {
		actor, rest, _ := bytes.Cut(key[len(prefix):], end)
		bucket, entry, _ := bytes.Cut(rest, end)
		if protocol.IsRelationBucket(string(bucket)) {
			return nil
		}
		return visit(&messages.Change{
			Key: string(actor), Type: messages.ChangeType_CHANGE_TYPE_ENTRY, Bucket: string(bucket), Entry: bytes.Clone(entry),
			Value: bytes.Clone(value),
		})
	})
}
