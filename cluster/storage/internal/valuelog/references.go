package valuelog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

const (
	prefixNode    = 0x01
	rowFile       = 'F'
	rowReferences = 'R'
	rowProbes     = 'P'
)

// rowKey returns the key of a file's row, or the prefix of its lists.
func rowKey(row byte, file uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{prefixNode, row}, file)
}

// reference records that a key got a pointer to a span. The key may have changed since.
type reference struct {
	key []byte
	span
}

func (r reference) appendTo(list []byte) []byte {
	for _, n := range [...]uint64{r.offset, r.length, uint64(len(r.key))} {
		list = binary.AppendUvarint(list, n)
	}
	return append(list, r.key...)
}

// readReferences returns a file's references or probes, sorted by key.
func readReferences(db *pebble.DB, row byte, file uint64) (all []reference, err error) {
	err = scan(db, rowKey(row, file), rowKey(row, file+1), func(_, list []byte) (err error) {
		for list = bytes.Clone(list); len(list) > 0; {
			r, size := reference{span: span{file: file}}, uint64(0)
			list, err = readNumbers(list, &r.offset, &r.length, &size)
			if err != nil || size > uint64(len(list)) {
				return corrupt(file, "has a malformed list of references")
			}
			r.key, list = list[:size], list[size:]
			all = append(all, r)
		}
		return nil
	})
	slices.SortFunc(all, func(a, b reference) int { return bytes.Compare(a.key, b.key) })
	return all, err
}

func scan(db *pebble.DB, from, to []byte, visit func(key, value []byte) error) error {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return err
	}
	for it.First(); it.Valid() && err == nil; it.Next() {
		var value []byte
		value, err = it.ValueAndErr()
		if err == nil {
			err = visit(it.Key(), value)
		}
	}
	return errors.Join(err, it.Close())
}

// inUse removes the references whose keys no longer point to their span. They must be sorted by key.
func inUse(db *pebble.DB, m *mark, references []reference) (_ []reference, err error) {
	it, err := db.NewIter(nil)
	if err != nil {
		return nil, err
	}
	references = slices.DeleteFunc(references, func(r reference) bool {
		if err != nil {
			return false
		}
		// A prefix seek uses the tables' filters, and does not step over the deleted rows after the key.
		if !it.SeekPrefixGE(r.key) {
			err = it.Error() // the next seek would clear it
			return true
		}
		var stored []byte
		stored, err = it.ValueAndErr()
		if err != nil || !m.starts(stored) {
			return true
		}
		var p pointer
		p, err = decodePointer(stored)
		return p.span != r.span
	})
	return references, errors.Join(err, it.Close())
}

// cellBytes divides a file into cells, each with one sample point. The references that cover a point
// are the probes: if one of them is in use, the cell counts as live.
const cellBytes = 256 << 10

// cells returns the cells from first up to end, whose sample points a span covers.
func (s span) cells() (first, end uint64) {
	return s.cellFrom(s.offset), s.cellFrom(s.offset + s.length)
}

// cellFrom returns the first cell whose sample point is not before an offset. The points are
// scattered, so that no regular sequence of writes always hits or misses them.
func (s span) cellFrom(offset uint64) uint64 {
	const golden = 0x9e3779b97f4a7c15
	cell := offset / cellBytes
	if point := ((s.file<<16 + cell) * golden >> 32) * cellBytes >> 32; point < offset%cellBytes {
		cell++
	}
	return cell
}
