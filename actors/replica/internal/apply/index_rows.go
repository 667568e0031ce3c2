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
	return pt.IndexSpan(from, to).Scan(from, to, false, visit)
}

// IndexSpan is the committed rows between two relative keys, until the next entry is applied. It
// searches the unwritten entries once for any number of scans.
type IndexSpan struct {
	store rows.Store
	space uint64
	// waiting maps each key to its newest unwritten change. keys lists those keys in order.
	waiting map[string]*messages.IndexChange
	keys    []string
	// dropped is set if an unwritten entry has dropped the index, so the store's rows are ignored.
	dropped bool
}

// IndexSpan returns IndexRows, or entries of one index.
func (pt *Partition) IndexSpan(from, to []byte) *IndexSpan {
	waiting, dropped := pt.waitingIndexChanges(from, to)
	return &IndexSpan{pt.env.Cfg.Store, pt.Space, waiting, slices.Sorted(maps.Keys(waiting)), dropped}
}

// Scan visits the span's rows between two relative keys.
func (s *IndexSpan) Scan(from, to []byte, descending bool, visit func(key, value []byte) error) error {
	if bytes.Compare(from, to) >= 0 {
		return nil
	}
	first, _ := slices.BinarySearch(s.keys, string(from))
	end, _ := slices.BinarySearch(s.keys, string(to))
	keys, scan := s.keys[first:end], s.store.Scan
	if descending {
		keys = slices.Clone(keys)
		scan = s.store.ScanBack
		slices.Reverse(keys)
	}
	// visitWaiting visits the unwritten rows that precede a key; with nil, all of them.
	visitWaiting := func(last []byte) error {
		for ; len(keys) > 0 && (last == nil || (keys[0] < string(last)) != descending); keys = keys[1:] {
			if change := s.waiting[keys[0]]; change.GetOperation() == IndexPut {
				if err := visit(change.GetKey(), change.GetValue()); err != nil {
					return err
				}
			}
		}
		return nil
	}
	if s.dropped {
		return visitWaiting(nil)
	}
	err := scan(rows.Key(s.space, from), rows.Key(s.space, to), func(key, value []byte) error {
		key = rows.RelativeKey(key)
		// An unwritten change replaces the stored row; visitWaiting shows it if it is a put.
		if err := visitWaiting(key); err != nil || s.waiting[string(key)] != nil {
			return err
		}
		return visit(key, value)
	})
	if err != nil {
		return err
	}
	return visitWaiting(nil)
}

// waitingIndexChanges returns the newest unwritten change of each key in a range. dropped reports
// that the index was dropped before these changes, so the store's rows do not count.
func (pt *Partition) waitingIndexChanges(from, to []byte) (waiting map[string]*messages.IndexChange, dropped bool) {
	waiting = map[string]*messages.IndexChange{}
	for _, change := range pt.unwritten.byPartition().indexes[pt.Offset] {
		switch key := change.GetKey(); {
		case change.GetOperation() == IndexDeletePrefix && bytes.HasPrefix(from, key):
			clear(waiting)
			dropped = true
		case bytes.Compare(key, from) >= 0 && bytes.Compare(key, to) < 0:
			waiting[string(key)] = change
		}
	}
	return waiting, dropped
}
