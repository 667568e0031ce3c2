// Package pebblebatch translates operations on rows to Pebble's batches, for a node's store and for the temporary store of
// a replay.
package pebblebatch

import (
	"bytes"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// Append adds operations to a batch, in order.
func Append(batch *pebble.Batch, ops []rows.Op) error {
	for i := range ops {
		op := &ops[i]
		var err error
		switch op.Kind {
		case rows.Put:
			head, data, tail := op.Parts()
			set := batch.SetDeferred(len(op.Key), len(head)+len(data)+len(tail))
			copy(set.Key, op.Key)
			_ = append(append(append(set.Value[:0], head...), data...), tail...)
			err = set.Finish()
		case rows.Delete:
			err = batch.Delete(op.Key, nil)
		case rows.DeleteRange:
			if bytes.Compare(op.Key, op.Value) < 0 { // Pebble does not allow an empty range
				err = batch.DeleteRange(op.Key, op.Value, nil)
			}
		default:
			err = fmt.Errorf("operation %d of %d has the unknown kind %d", i+1, len(ops), op.Kind)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
