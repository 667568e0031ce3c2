package apply

import (
	"bytes"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// The operations of an index change.
const (
	IndexPut          = messages.IndexOperation_INDEX_OPERATION_PUT_UNSPECIFIED
	IndexDelete       = messages.IndexOperation_INDEX_OPERATION_DELETE
	IndexDeletePrefix = messages.IndexOperation_INDEX_OPERATION_DELETE_PREFIX
)

// index adds a change of an index.
func (c *changes) index(change *messages.IndexChange) {
	switch key := rows.Key(c.space, change.GetKey()); change.GetOperation() {
	case IndexPut:
		if put := (rows.Op{Kind: rows.Put, Key: key, Value: change.GetValue()}); rows.IsIndexEntry(change.GetKey()) {
			c.ops.create(put) // a master deletes an actor's entry before it puts another one
		} else {
			c.ops.add(put)
		}
	case IndexDelete:
		c.ops.remove(key)
	case IndexDeletePrefix:
		c.ops.removeRange(key, rows.PrefixEnd(key))
	}
}

// IndexRows returns the committed IndexRows whose keys have a prefix.
func (pt *Partition) IndexRows(prefix []byte) ([]*messages.IndexRow, error) {
	var list []*messages.IndexRow
	err := pt.ScanIndex(prefix, rows.PrefixEnd(prefix), func(key, value []byte) error {
		row := &messages.IndexRow{}
		if err := proto.Unmarshal(value, row); err != nil {
			return rows.Corrupt("index", key, err)
		}
		list = append(list, row)
		return nil
	})
	return list, err
}

// ScanIndex visits the committed rows between two relative keys, in order. They are IndexRows,
// or entries of one index.
func (pt *Partition) ScanIndex(from, to []byte, visit func(key, value []byte) error) error {
	if bytes.Compare(from, to) >= 0 {
		return nil
	}
	waiting, dropped := pt.waitingIndexChanges(from, to)
	keys := slices.Sorted(maps.Keys(waiting))
	visitWaiting := func(before []byte) error {
		for ; len(keys) > 0 && keys[0] < string(before); keys = keys[1:] {
			if change := waiting[keys[0]]; change.GetOperation() == IndexPut {
				if err := visit(change.GetKey(), change.GetValue()); err != nil {
					return err
				}
			}
		}
		return nil
	}
	if dropped {
		return visitWaiting(to)
	}
	space := pt.Space
	err := pt.env.Cfg.Store.Scan(rows.Key(space, from), rows.Key(space, to), func(key, value []byte) error {
		key = rows.RelativeKey(key)
		if err := visitWaiting(key); err != nil || waiting[string(key)] != nil {
			return err
		}
		return visit(key, value)
	})
	if err != nil {
		return err
	}
	return visitWaiting(to)
}

// waitingIndexChanges returns the newest unwritten change of each key in a range. dropped reports
// that the index was dropped before these changes, so the store's rows do not count.
func (pt *Partition) waitingIndexChanges(from, to []byte) (waiting map[string]*messages.IndexChange, dropped bool) {
	waiting = map[string]*messages.IndexChange{}
	pt.unwritten.EachWaiting(func(e *messages.Entry, _ uint64) {
		for _, change := range e.GetIndexes() {
			switch key := change.GetKey(); {
			case change.GetOffset() != pt.Offset:
			case change.GetOperation() == IndexDeletePrefix && bytes.HasPrefix(from, key):
				clear(waiting)
				dropped = true
			case bytes.Compare(key, from) >= 0 && bytes.Compare(key, to) < 0:
				waiting[string(key)] = change
			}
		}
	})
	return waiting, dropped
}
