package h2

import (
	"encoding/binary"

	"golang.org/x/net/http2/hpack"
)

// The representations of RFC 7541, section 6: the bits that start each one.
const (
	indexedField   = 0x80
	indexedLiteral = 0x40
	tableSize      = 0x20
	plainLiteral   = 0x00
)

// staticEntries is the size of the table that the protocol defines. The connection's own follows it.
const staticEntries = 61

// encoder compresses the headers of a connection's responses.
//
// It adds only the first value of each name to the client's table, and never evicts one. Headers such
// as Actor-Index differ in each response. With hpack.Encoder, both sides would spend time on adding
// each value to their tables, which would then lose the constant headers.
type encoder struct {
	entries map[string]entry
	// used is the size of the entries, and limit the capacity of the client's table.
	used, limit uint32
	// resized means that the next block must start with the new limit.
	resized bool
}

// entry is the value of a name in the table. number counts the earlier entries.
type entry struct {
	value  string
	number int
}

func newEncoder() encoder { return encoder{entries: map[string]entry{}, limit: headerTableBytes} }

// resize applies the client's limit for its table.
func (e *encoder) resize(limit uint32) {
	limit = min(limit, headerTableBytes)
	if limit != e.limit {
		clear(e.entries)
		e.used, e.limit, e.resized = 0, limit, true
	}
}

// appendBlock appends the encoding of a list of headers. The client must get all blocks, in order.
func (e *encoder) appendBlock(b []byte, fields []hpack.HeaderField) []byte {
	if e.resized {
		e.resized = false
		b = appendInteger(b, tableSize, 5, 0) // empties the table
		b = appendInteger(b, tableSize, 5, int(e.limit))
	}
	for _, f := range fields {
		known, ok := e.entries[f.Name]
		index := staticEntries + len(e.entries) - known.number
		switch {
		case ok && known.value == f.Value:
			b = appendInteger(b, indexedField, 7, index)
		case ok:
			b = appendString(appendInteger(b, plainLiteral, 4, index), f.Value)
		case e.used+f.Size() <= e.limit:
			e.entries[f.Name] = entry{value: f.Value, number: len(e.entries)}
			e.used += f.Size()
			b = appendString(appendString(append(b, indexedLiteral), f.Name), f.Value)
		default:
			b = appendString(appendString(append(b, plainLiteral), f.Name), f.Value)
		}
	}
	return b
}

// appendInteger appends n, starting in the low bits of a byte whose high bits come from kind.
func appendInteger(b []byte, kind byte, bits, n int) []byte {
	most := 1<<bits - 1
	if n < most {
		return append(b, kind|byte(n))
	}
	return binary.AppendUvarint(append(b, kind|byte(most)), uint64(n-most))
}

func appendString(b []byte, s string) []byte { return append(appendInteger(b, 0, 7, len(s)), s...) }
