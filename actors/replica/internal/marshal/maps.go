package marshal

import (
	"cmp"
	"reflect"
	"slices"
	"sync"
	"unsafe"
)

// mapWriter writes the entries of one map field.
type mapWriter interface {
	// write appends the map at p, and also returns what follows its entries in previous.
	write(w *writer, b []byte, p unsafe.Pointer, previous []byte) (longer, rest []byte)
}

// entryFormat is the encoding of the entries of a map field.
type entryFormat struct {
	tag        uint64
	key, value value
}

// newMapWriter returns the writer for a map of type t, or nil if its keys have no order.
func newMapWriter(t reflect.Type, format entryFormat) mapWriter {
	switch t.Key() {
	case reflect.TypeFor[string]():
		return newMapWriterOf[string](format)
	case reflect.TypeFor[int32]():
		return newMapWriterOf[int32](format)
	case reflect.TypeFor[int64]():
		return newMapWriterOf[int64](format)
	case reflect.TypeFor[uint32]():
		return newMapWriterOf[uint32](format)
	case reflect.TypeFor[uint64]():
		return newMapWriterOf[uint64](format)
	}
	return nil
}

func newMapWriterOf[K cmp.Ordered](format entryFormat) mapWriter {
	switch v := format.value; {
	case v.kind == messageKind:
		return &typedMap[K, unsafe.Pointer]{entryFormat: format}
	case v.kind == stringKind:
		return &typedMap[K, string]{entryFormat: format}
	case v.kind == bytesKind:
		return &typedMap[K, []byte]{entryFormat: format}
	case v.kind == boolKind:
		return &typedMap[K, bool]{entryFormat: format}
	case v.size == 4:
		return &typedMap[K, uint32]{entryFormat: format}
	}
	return &typedMap[K, uint64]{entryFormat: format}
}

// typedMap reads a map as a map[K]V. K is the type of its keys, and V has the size, alignment and
// pointers of its values, so both maps have the same layout. The map is never written.
type typedMap[K cmp.Ordered, V any] struct {
	entryFormat
	// lists holds *[]entry[K, V].
	lists sync.Pool
}

type entry[K cmp.Ordered, V any] struct {
	key   K
	value V
	// previous is the earlier encoding of the value, with its tag, if the value has maps.
	previous []byte
}

func (t *typedMap[K, V]) write(w *writer, b []byte, p unsafe.Pointer, previous []byte) (longer, rest []byte) {
	m := *(*map[K]V)(p)
	if len(m) == 0 {
		return b, previous
	}
	list, _ := t.lists.Get().(*[]entry[K, V])
	if list == nil || len(*list) < len(m) {
		list = new(make([]entry[K, V], len(m)+len(m)/4))
	}
	entries := (*list)[:len(m)]
	if known := t.collectKnown(entries, m, &previous); known < len(m) {
		collectAdded(entries, known, m)
	}
	for i := range entries {
		e := &entries[i]
		b = w.open(b, t.tag)
		start := len(b)
		b = w.scalar(b, &t.key, unsafe.Pointer(&e.key))
		b = w.value(b, &t.value, unsafe.Pointer(&e.value), &e.previous)
		b = w.close(b, start)
	}
	clear(entries)
	t.lists.Put(list)
	return b, previous
}

// collectKnown fills the start of entries with those of m whose keys are in previous, and returns
// their number. Whatever previous contains, they are entries of m in strictly ascending order.
func (t *typedMap[K, V]) collectKnown(entries []entry[K, V], m map[K]V, previous *[]byte) int {
	nested := t.value.kind == messageKind && t.value.message.hasMaps
	encoded, rest := find(*previous, t.tag)
	if encoded == nil {
		return 0
	}
	n := 0
	for more := true; more && n < len(entries); encoded, rest, more = cut(rest, t.tag) {
		e := &entries[n]
		if value := readKey(encoded, &t.key, unsafe.Pointer(&e.key)); nested {
			e.previous = value
		}
		var found bool
		e.value, found = m[e.key]
		if found && (n == 0 || entries[n-1].key < e.key) {
			n++
		}
	}
	*previous = rest
	return n
}

// collectAdded fills the rest of entries with those of m that are not among the first known ones,
// and sorts all. The sort takes linear time if only a few were added.
func collectAdded[K cmp.Ordered, V any](entries []entry[K, V], known int, m map[K]V) {
	n := known
	for key, value := range m {
		if contains(entries[:known], key) {
			continue
		}
		entries[n] = entry[K, V]{key: key, value: value}
		n++
		if n == len(entries) {
			break
		}
	}
	slices.SortFunc(entries, func(a, b entry[K, V]) int { return cmp.Compare(a.key, b.key) })
}

// contains is a binary search. Unlike slices.BinarySearchFunc, it copies no entries and calls no function.
func contains[K cmp.Ordered, V any](sorted []entry[K, V], key K) bool {
	for len(sorted) > 1 {
		if middle := len(sorted) / 2; key < sorted[middle].key {
			sorted = sorted[:middle]
		} else {
			sorted = sorted[middle:]
		}
	}
	return len(sorted) == 1 && sorted[0].key == key
}
