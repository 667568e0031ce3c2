package index

import (
	"bytes"
	"fmt"
	"iter"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/messages"
)

// The first field of an index may be a list of strings. An actor then has one entry for each distinct element.
// Programs below feature level 4 would maintain only the entry of the first element.

// elementsMax limits the elements of a list that have entries, and so the size of a turn in the log. Entries are
// stored, so it never changes.
const elementsMax = 100

// Entries iterates over the entries of an actor. Unlike [Entry], it covers all elements of a list.
func Entries(id uint64, fields []*messages.IndexField, key string, state []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if !fields[0].GetRepeated() {
			if entry := Entry(id, fields, key, state); entry != nil {
				yield(entry)
			}
			return
		}
		for _, element := range elements(fields[0], state) {
			entry := appendText(Prefix(id), element)
			for _, f := range fields[1:] {
				entry = appendField(entry, f, state)
			}
			if !yield(append(append(entry, 0), key...)) {
				return
			}
		}
	}
}

// elements returns the indexed elements of a list in an encoded state, sorted and distinct.
func elements(f *messages.IndexField, state []byte) (list [][]byte) {
	path := f.GetPath()
	for _, number := range path[:len(path)-1] {
		state, _ = wireField(state, number, protowire.BytesType)
	}
	for len(list) < elementsMax {
		element, rest, found := nextWireField(state, path[len(path)-1], protowire.BytesType)
		if !found {
			break
		}
		list = append(list, element[:min(len(element), TextBytesMax+1)])
		state = rest
	}
	slices.SortFunc(list, bytes.Compare)
	return slices.CompactFunc(list, bytes.Equal)
}

// forElement returns the index for a lookup with these conditions on its list. They must name one element, or
// the lookup would find an actor several times.
func (x *Index) forElement(conditions []condition) (*Index, error) {
	if c := conditions[0]; len(conditions) > 1 || c.operator != oneOf || len(c.values) != 1 {
		return nil, fmt.Errorf("%s is a list; compare it with = and one element, as in %[1]s = a", x.names[0])
	}
	narrowed := *x
	narrowed.element = &conditions[0].values[0]
	return &narrowed, nil
}
