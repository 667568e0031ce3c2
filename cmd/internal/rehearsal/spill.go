package rehearsal

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"sort"

	"github.com/ringmaster/ringmaster/internal/files"
)

// blockBytes is the size at which a block is full. A lookup reads a whole block.
const blockBytes = 16 << 10

// spillTable keeps rows in the order of their keys for a later lookup: the first rows in memory, the others in a
// temporary file. One goroutine adds the rows and calls Seal. After that, any number of [spillReader]s may read
// them.
type spillTable struct {
	blocks []block
	// open holds the rows that are not in a block yet.
	open []byte
	// memory is how many more bytes may stay in memory.
	memory int
	// file is nil until a block needs it.
	file *files.Temporary
}

// block is a sequence of keys and values, each after its length.
type block struct {
	first []byte
	// data is nil if the block is in the file.
	data   []byte
	offset int64
	size   int
}

// newSpillTable returns an empty table that keeps up to memory bytes of rows in memory.
func newSpillTable(memory int) *spillTable { return &spillTable{memory: memory} }

// Add copies a row, whose key must sort after all earlier ones.
func (t *spillTable) Add(key, value []byte) error {
	t.open = append(binary.AppendUvarint(t.open, uint64(len(key))), key...)
	t.open = append(binary.AppendUvarint(t.open, uint64(len(value))), value...)
	if len(t.open) < blockBytes {
		return nil
	}
	return t.Seal()
}

// Seal makes all rows so far readable.
func (t *spillTable) Seal() error {
	if len(t.open) == 0 {
		return nil
	}
	first, _ := cutField(t.open)
	b := block{first: bytes.Clone(first), size: len(t.open)}
	if b.size <= t.memory {
		b.data = bytes.Clone(t.open)
		t.memory -= b.size
	} else if err := t.write(&b); err != nil {
		return fmt.Errorf("keep rows in a temporary file: %w; TMPDIR selects another directory", err)
	}
	t.blocks = append(t.blocks, b)
	t.open = t.open[:0]
	return nil
}

// write appends the open rows to the file, as a block.
func (t *spillTable) write(b *block) (err error) {
	if t.file == nil {
		t.file, err = files.NewTemporary("")
		if err != nil {
			return err
		}
	}
	b.offset = t.file.Size()
	_, err = t.file.Write(t.open)
	return err
}

// Close deletes the file. Later reads may fail.
func (t *spillTable) Close() {
	if t.file != nil {
		t.file.Close()
	}
}

func cutField(data []byte) (field, rest []byte) {
	size, n := binary.Uvarint(data)
	return slices.Clip(data[n : n+int(size)]), data[n+int(size):]
}

// spillReader reads a table for one goroutine. It is fastest if consecutive reads are near each other.
type spillReader struct {
	table *spillTable
	// recent are the last blocks that were read, the newest first.
	recent [2]*decoded
}

type decoded struct {
	number int
	rows   []row
}

type row struct{ key, value []byte }

// Reader returns a new reader.
func (t *spillTable) Reader() *spillReader { return &spillReader{table: t} }

func (r *spillReader) rows(number int) ([]row, error) {
	for _, d := range r.recent {
		if d != nil && d.number == number {
			return d.rows, nil
		}
	}
	b := &r.table.blocks[number]
	data := b.data
	if data == nil {
		data = make([]byte, b.size)
		if _, err := r.table.file.ReadAt(data, b.offset); err != nil {
			return nil, fmt.Errorf("read rows from a temporary file: %w", err)
		}
	}
	d := &decoded{number: number, rows: make([]row, 0, 128)}
	for len(data) > 0 {
		var next row
		next.key, data = cutField(data)
		next.value, data = cutField(data)
		d.rows = append(d.rows, next)
	}
	r.recent = [2]*decoded{d, r.recent[0]}
	return d.rows, nil
}

// Scan visits the rows with from <= key < to, in ascending or descending order, until visit returns
// false. visit may keep keys and values, and use the reader, but must not modify them.
func (r *spillReader) Scan(from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	blocks := r.table.blocks
	low := max(sort.Search(len(blocks), func(i int) bool { return bytes.Compare(blocks[i].first, from) > 0 })-1, 0)
	high := sort.Search(len(blocks), func(i int) bool { return bytes.Compare(blocks[i].first, to) >= 0 })
	for i := low; i < high; i++ {
		rows, err := r.rows(nth(i, low, high, reverse))
		if err != nil {
			return err
		}
		first := position(rows, from)
		end := position(rows, to)
		for j := first; j < end; j++ {
			if next := rows[nth(j, first, end, reverse)]; !visit(next.key, next.value) {
				return nil
			}
		}
	}
	return nil
}

// Get returns the value of a key.
func (r *spillReader) Get(key []byte) (value []byte, found bool, err error) {
	err = r.Scan(key, append(slices.Clip(key), 0), false, func(_, v []byte) bool {
		value, found = v, true
		return false
	})
	return value, found, err
}

// nth mirrors i within [low, high) for a reverse scan.
func nth(i, low, high int, reverse bool) int {
	if reverse {
		return high - 1 - (i - low)
	}
	return i
}

func position(rows []row, key []byte) int {
	return sort.Search(len(rows), func(i int) bool { return bytes.Compare(rows[i].key, key) >= 0 })
}
