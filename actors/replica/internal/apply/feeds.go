package apply

import (
	"bytes"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Every change of a state or bucket is part of a turn, except in a restore, which ends all feeds. So each replica
// derives the backlog of a change feed from the turns of its kind, and the log carries no second copy of them.
//
// The key of a change is its offset in bytes. The size of a backlog is then a subtraction, and delivered changes are
// removed without reading them. A backlog that outgrows its limit is discarded as a whole: its feed needs a new copy
// anyway, and costs nothing until that starts.

const (
	// changeOverhead is about the size of a change's row besides its names and value. Offsets depend on it, so it
	// must never change.
	changeOverhead = 64
	// removedAtOnce bytes of delivered changes are removed together, because range deletions are expensive. The
	// deliverer removes fewer after some time.
	removedAtOnce = 256 << 10
)

// updateFeed applies a turn of a feed's cursor.
func (c *changes) updateFeed(cursor string, u *messages.FeedUpdate, time int64, index uint64) {
	b := backlogOf(c.next, cursor)
	switch {
	case u.GetRestart():
		if b != nil {
			c.discardBacklog(b, time, index)
		}
		if u.GetEpoch() != 0 {
			c.next.Feeds = append(c.next.Feeds, &messages.FeedBacklog{
				Cursor: cursor, Kind: u.GetKind(), Epoch: u.GetEpoch(), Index: index, Limit: u.GetBacklogBytes(),
			})
		}
	case b != nil && b.GetEpoch() == u.GetEpoch():
		// After a recovery, a former master can report changes that this log has lost.
		b.Delivered = min(u.GetAfter(), b.GetNewest())
		// The change of an erasure has the erased key, so its removal does not wait for a full batch.
		if u.GetRemove() || b.GetDelivered()-b.GetRemoved() >= removedAtOnce || b.GetErasure() > b.GetRemoved() {
			c.removeChanges(b, b.GetDelivered(), time, index)
		}
	}
}

func backlogOf(applied *messages.AppliedRow, cursor string) *messages.FeedBacklog {
	for _, b := range applied.GetFeeds() {
		if b.GetCursor() == cursor {
			return b
		}
	}
	return nil
}

func (c *changes) discardBacklog(b *messages.FeedBacklog, time int64, index uint64) {
	c.removeChanges(b, b.GetNewest(), time, index)
	// A copy, because feedTurn is ranging over the list.
	c.next.Feeds = slices.DeleteFunc(slices.Clone(c.next.Feeds), func(other *messages.FeedBacklog) bool { return other == b })
}

// removeChanges removes the changes up to an offset. The change of an erasure has the erased key, so its removal
// makes the nodes purge their files again.
func (c *changes) removeChanges(b *messages.FeedBacklog, to uint64, time int64, index uint64) {
	if to <= b.GetRemoved() {
		return
	}
	if b.GetErasure() > b.GetRemoved() {
		c.next.Erasures = advanced(c.next.GetErasures(), time, index)
	}
	c.ops.removeRange(c.pt.changeKey(b, b.GetRemoved()+1), c.pt.changeKey(b, to+1))
	b.Removed = to
}

func (pt *Partition) changeKey(b *messages.FeedBacklog, offset uint64) []byte {
	return rows.Key(pt.Space, protocol.ChangeKey(b, offset))
}

// feedTurn adds the changes of a turn to the backlogs of its kind. The turn's state is already in c.states.
func (c *changes) feedTurn(id actors.ActorID, t *messages.Turn, time int64, index uint64) {
	if t.State == nil && len(t.Buckets) == 0 {
		return
	}
	for _, b := range c.next.Feeds {
		if b.GetKind() != id.Kind {
			continue
		}
		c.group.fed = true
		writes := protocol.DataWrites(t)
		if t.State != nil {
			c.feedState(b, t, c.states[id], &messages.Change{Key: id.Key, Time: time, Index: index, Continued: len(writes) > 0})
		}
		for i, w := range writes {
			change := &messages.Change{
				Key: id.Key, Type: messages.ChangeType_CHANGE_TYPE_ENTRY, Bucket: w.GetBucket(), Entry: w.GetKey(), Value: w.GetValue(),
				Time: time, Index: index, Continued: i+1 < len(writes),
			}
			if w.GetDeleted() {
				change.Type = messages.ChangeType_CHANGE_TYPE_ENTRY_DELETED
			}
			c.appendChange(b, change)
		}
		if t.Erasure != nil {
			b.Erasure = b.GetNewest()
		}
		if b.GetNewest()-b.GetDelivered() > b.GetLimit() {
			c.env.Reached("the backlog of a feed was discarded")
			if c.env.Planted("feed-overflow-hidden") {
				c.removeChanges(b, b.GetNewest()-1, time, index)
				continue
			}
			c.discardBacklog(b, time, index)
		}
	}
}

// feedState completes and appends the change of a turn's state.
func (c *changes) feedState(b *messages.FeedBacklog, t *messages.Turn, s stateRow, change *messages.Change) {
	switch {
	case s.lost:
		c.env.Reached("the change of a damaged state was left to a repair")
		// The offset must be the same as on the replicas that have the state.
		d := t.GetState().GetDelta()
		b.Newest += changeBytes(change) + d.GetPrefix() + uint64(len(d.GetMiddle())) + d.GetSuffix()
		c.ops.add(rows.Op{Kind: rows.Lose, Key: c.pt.changeKey(b, b.GetNewest())})
		return
	case t.Erasure != nil:
		change.Type = messages.ChangeType_CHANGE_TYPE_ACTOR_ERASED
	case s.gone && c.env.Planted("feed-deletion-lost"):
		return
	case s.gone:
		change.Type = messages.ChangeType_CHANGE_TYPE_ACTOR_DELETED
	default:
		change.Value, change.BehaviorVersion = s.state, s.behaviorVersion
	}
	c.appendChange(b, change)
}

func (c *changes) appendChange(b *messages.FeedBacklog, change *messages.Change) {
	b.Newest += changeBytes(change)
	c.group.patched += len(change.GetValue())
	c.ops.add(rows.PutMessage(c.pt.changeKey(b, b.GetNewest()), change))
}

func changeBytes(c *messages.Change) uint64 {
	return uint64(len(c.GetKey()) + len(c.GetBucket()) + len(c.GetEntry()) + len(c.GetValue()) + changeOverhead)
}

// eraseChanges deletes the changes of the erased actors, except for the erasures themselves.
func (c *changes) eraseChanges() error {
	for _, b := range c.next.GetFeeds() {
		if b.GetErasure() <= b.GetRemoved() {
			continue // removed with all earlier changes
		}
		from := c.pt.changeKey(b, b.GetRemoved()+1)
		to := c.pt.changeKey(b, b.GetErasure())
		for i := range c.ops.points {
			op := &c.ops.points[i]
			// The store does not have the changes of this write yet, so the scan below would miss them.
			if op.Kind == rows.Put && bytes.Compare(op.Key, from) >= 0 && bytes.Compare(op.Key, to) < 0 && c.isErased(b, op.Value) {
				op.Op = rows.Op{Kind: rows.Delete, Key: op.Key}
			}
		}
		err := c.scanReadable(from, to, func(key, value []byte) error {
			if c.isErased(b, value) {
				c.ops.remove(bytes.Clone(key))
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// isErased reports whether an erasure covers an encoded change. For most changes, it decodes only the key, which is
// their first field.
func (c *changes) isErased(b *messages.FeedBacklog, value []byte) bool {
	_, _, n := protowire.ConsumeTag(value)
	key, _ := protowire.ConsumeBytes(value[max(n, 0):])
	erasedAt, erased := c.erased.byID[actors.ActorID{Kind: b.GetKind(), Key: string(key)}]
	if !erased {
		return false
	}
	change := &messages.Change{}
	return proto.Unmarshal(value, change) != nil ||
		(change.GetIndex() <= erasedAt && change.GetType() != messages.ChangeType_CHANGE_TYPE_ACTOR_ERASED)
}

// HasUnwrittenChanges reports whether the next write of rows adds to the backlog of a feed.
func (s *State) HasUnwrittenChanges() bool {
	s.Fold()
	return s.progress.coming != nil && s.progress.coming.fed
}

// Backlog returns the stored backlog that continues a feed's progress; nil if there is none. No write of
// rows may be pending.
func (s *State) Backlog(pt *Partition, cursor string, at *messages.FeedProgress) *messages.FeedBacklog {
	b := backlogOf(pt.Base, cursor)
	// A recovery may have lost changes that the endpoint has, and uses their offsets again.
	if b == nil || b.GetEpoch() != at.GetEpoch() || b.GetIndex() <= s.Base.GetRecoveredIndex() {
		return nil
	}
	return b
}

// ScanChanges visits the stored changes of a backlog after an offset.
func (pt *Partition) ScanChanges(b *messages.FeedBacklog, after uint64, visit func(offset uint64, c *messages.Change) error) error {
	if after >= b.GetNewest() {
		return nil
	}
	return pt.env.Cfg.Store.Scan(pt.changeKey(b, after+1), pt.changeKey(b, b.GetNewest()+1), func(key, value []byte) error {
		change := &messages.Change{}
		if err := proto.Unmarshal(value, change); err != nil {
			return rows.Corrupt("change", key, err)
		}
		return visit(protocol.ChangeOffset(key), change)
	})
}
