package index

import (
	"bytes"
	"slices"
)

// An entry has only the start of a long text, so entries that agree in that start are *tied*: they are adjacent, but sorted by
// their later fields and keys. Readers put them in order by their *long positions*, which have more of each text.

// SortedBytesMax is how much of a string or bytes value counts for the order. It limits the memory of a page, and its cursor.
const SortedBytesMax = 32 << 10

// LongPosition returns the long position of an actor, and the length of the prefix that its position shares with tied ones.
// If no text is cut off, it returns the position and 0.
func (x *Index) LongPosition(position, state []byte) (long []byte, tieBytes int) {
	if len(position) <= TextBytesMax {
		return position, 0
	}
	for i, f := range x.Fields {
		// A filter fixes the element of a list, and only to a value that is not cut off.
		if text, _ := locate(f, state); f.GetRepeated() || !isText(x.descriptors[i]) || len(text) <= TextBytesMax {
			continue
		}
		// The position may lack earlier fields, so this one is found from the end.
		var stored []byte
		for _, f := range x.Fields[i:] {
			stored = appendField(stored, f, state)
			long = appendFieldUpTo(long, f, state, SortedBytesMax)
		}
		keyAt := bytes.LastIndexByte(position, 0)
		before, ok := bytes.CutSuffix(position[:keyAt], stored)
		if !ok {
			break
		}
		return slices.Concat(before, long, position[keyAt:]), len(appendField(slices.Clip(before), f, state))
	}
	return position, 0
}

// A Bound separates the long positions of two pages. Nil precedes all, in either direction.
type Bound []byte

// BoundBetween returns the shortest bound between two long positions.
func BoundBetween(a, b []byte) Bound {
	if bytes.Compare(a, b) > 0 {
		a, b = b, a
	}
	n := 0
	for n < len(a) && a[n] == b[n] {
		n++
	}
	return b[:min(n+1, len(b))]
}

// Precedes reports whether a long position follows the bound in a lookup.
func (b Bound) Precedes(long []byte, descending bool) bool {
	return b == nil || (bytes.Compare(long, b) >= 0) != descending
}
