package rows

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/messages"
)

// The keys in this file are relative, as they are in the log.

// IndexPrefix starts the keys of the IndexRows of a kind or, without a kind, of all kinds.
func IndexPrefix(kind ...string) []byte { return appendNames([]byte{rowIndex}, kind...) }

// IndexKey is the key of an IndexRow.
func IndexKey(kind string, id uint64) []byte {
	return binary.BigEndian.AppendUint64(IndexPrefix(kind), id)
}

// IndexEntryKey is the key of an entry; see package index.
func IndexEntryKey(kind string, entry []byte) []byte {
	return slices.Concat([]byte{rowIndexEntry}, []byte(kind), []byte{0}, entry)
}

// IsIndexEntry reports whether a key belongs to an index entry.
func IsIndexEntry(key []byte) bool { return len(key) > 0 && key[0] == rowIndexEntry }

// IndexCovers reports whether the build of an index has reached an actor's key.
func IndexCovers(row *messages.IndexRow, key string) bool {
	return row.GetReady() || key <= row.GetBuiltTo()
}

// parseIndexKey parses the key of an IndexRow or of an entry.
func parseIndexKey(rowType byte, key []byte) (*Parsed, error) {
	kind, rest, _ := bytes.Cut(key, []byte{0})
	if len(rest) < index.IDBytes || (rowType == rowIndex && len(rest) > index.IDBytes) {
		return nil, errors.New("it names no index")
	}
	p := &Parsed{Number: binary.BigEndian.Uint64(rest)}
	if rowType == rowIndex {
		p.Sort, p.Value, p.Name = "index", &messages.IndexRow{}, string(kind)
		return p, actors.ValidateKind(p.Name)
	}
	p.Sort = "index entry"
	return p, p.actor(string(kind), index.Key(rest))
}

func (p *Parsed) checkIndex(row *messages.IndexRow) error {
	fields := row.GetFields()
	if len(fields) == 0 || slices.ContainsFunc(fields, func(f *messages.IndexField) bool { return len(f.GetPath()) == 0 }) {
		return errors.New("it holds an index without fields")
	}
	if row.GetKind() != p.Name || index.ID(fields) != p.Number {
		return fmt.Errorf("it holds another index, on %q of %q", row.GetName(), row.GetKind())
	}
	return nil
}

// IndexCheck checks that the indexes of a partition match its states. Its memory does not grow
// with the number of actors. The zero value is ready.
type IndexCheck struct {
	indexes []*checkedIndex
	orphans uint64
}

type checkedIndex struct {
	id        uint64
	row       *messages.IndexRow
	want, got entrySum
}

// entrySum summarizes a set of entries, whatever their order.
type entrySum struct{ count, hash uint64 }

func (s *entrySum) add(key []byte) {
	s.count++
	s.hash += xxhash.Sum64(key)
}

// Add takes the next row. In the order of their keys, IndexRows precede states and entries.
func (c *IndexCheck) Add(key []byte, p *Parsed) {
	switch v := p.Value.(type) {
	case *messages.IndexRow:
		c.indexes = append(c.indexes, &checkedIndex{id: p.Number, row: v})
	case *messages.ActorRow:
		for _, x := range c.indexes {
			if x.row.GetKind() != p.Kind || !IndexCovers(x.row, p.Key) {
				continue
			}
			for entry := range index.Entries(x.id, x.row.GetFields(), p.Key, v.GetState()) {
				x.want.add(IndexEntryKey(p.Kind, entry))
			}
		}
	}
	if key[0] != rowIndexEntry {
		return
	}
	if i := slices.IndexFunc(c.indexes, func(x *checkedIndex) bool { return x.id == p.Number && x.row.GetKind() == p.Kind }); i >= 0 {
		c.indexes[i].got.add(key)
	} else {
		c.orphans++
	}
}

// Err describes the first mismatch, after the last row.
func (c *IndexCheck) Err() error {
	for _, x := range c.indexes {
		if x.got != x.want {
			return fmt.Errorf("the %d entries of the index on %s of %s do not match the %d states that it covers",
				x.got.count, x.row.GetName(), x.row.GetKind(), x.want.count)
		}
	}
	if c.orphans > 0 {
		return fmt.Errorf("%d index entries belong to no index", c.orphans)
	}
	return nil
}
