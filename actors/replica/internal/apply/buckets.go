package apply

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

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
