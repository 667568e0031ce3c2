package apply

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// Buckets are the buckets of an actor as they are now. Later commits do not show until they
// are in the store.
func (pt *Partition) Buckets(id actors.ActorID) *rows.Buckets {
	over := &readerOverlay{}
	over.catchUp(pt.unwritten.turnsOf(id))
	return rows.NewBuckets(pt.env.Cfg.Store, pt.Space, id, &over.Overlay)
}

// ReaderBuckets is Buckets for an actor that is read again after each of its turns. It adds only the new turns to the
// overlay of the last call, so the caller must have stopped using that call's result.
func (pt *Partition) ReaderBuckets(id actors.ActorID) *rows.Buckets {
	turns := pt.unwritten.turnsOf(id)
	c := &pt.unwritten.recent
	if len(turns) == 0 {
		return pt.Buckets(id)
	}
	if c.overlays == nil {
		c.overlays = map[actors.ActorID]*readerOverlay{}
	}
	if c.overlays[id] == nil {
		c.overlays[id] = &readerOverlay{}
	}
	over := c.overlays[id]
	over.catchUp(turns)
	return rows.NewBuckets(pt.env.Cfg.Store, pt.Space, id, &over.Overlay)
}

// readerOverlay has the bucket writes of an actor's first waiting turns.
type readerOverlay struct {
	rows.Overlay
	turns int
}

func (o *readerOverlay) catchUp(turns []recentTurn) {
	for _, t := range turns[o.turns:] {
		if t.turn.GetState().GetDeleted() {
			o.Clear(&t.index)
		}
		o.Add(t.turn.GetBuckets(), &t.index)
	}
	o.turns = len(turns)
}

// The bucket entries of a deleted actor are deleted one by one up to this number and size. The
// limits bound what the loop reads for one deletion.
const (
	listedEntries = 256
	listedBytes   = 256 << 10
)

// removeBuckets deletes the bucket entries of an actor. It avoids a range deletion if it can: Pebble sorts all
// range deletions in its memtable again after each new one, and every read passes through them. Both ways
// leave the same rows, so replicas need not make the same choice.
//
// No write of rows is pending, so the entries are those in the store and those in c.ops.
func (c *changes) removeBuckets(id actors.ActorID) {
	from := rows.BucketPrefix(c.space, id)
	to := rows.PrefixEnd(from)
	var stored [][]byte
	size := 0
	err := c.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		size += len(key) + len(value)
		if len(stored) == listedEntries || size > listedBytes {
			return rows.ErrStop
		}
		stored = append(stored, bytes.Clone(key))
		return nil
	})
	switch {
	case err != nil && !errors.Is(err, rows.ErrStop) && !rows.IsDamage(err):
		panic(fmt.Errorf("partition %d: read the buckets of %s: %w", c.pt.Number, id, err))
	case err != nil, c.env.Fails("replica.listBuckets"):
		// The list is incomplete, because of its limits or of damage.
		c.ops.removeRange(from, to)
	default:
		c.env.ReachedIf(len(stored) > 0, "the stored bucket entries of an actor were deleted one by one")
		c.ops.removeListed(from, to, stored)
	}
}
