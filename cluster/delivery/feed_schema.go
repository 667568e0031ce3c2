package delivery

import (
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Schema returns a hash of everything that decides the JSON form of a kind's values; 0 if this node lacks the kind.
func (e environment) Schema(kind string) uint64 {
	if known, ok := e.schemas[kind]; ok {
		return known
	}
	types := e.typesOf(kind)
	if len(types) == 0 {
		return 0
	}
	e.schemas[kind] = types.schema()
	return e.schemas[kind]
}

// schema is stored in cursors. Any change of its result copies every feed again.
func (t valueTypes) schema() uint64 {
	hash := fnv.New64a()
	w := schemaWriter{hash, map[protoreflect.FullName]int{}}
	for _, name := range slices.Sorted(maps.Keys(t)) {
		// A change to the buckets of unrelated kinds must not copy the feed.
		if bucket := t[name]; bucket.InFiles || bucket.Near {
			types := bucket.Shared
			if bucket.Own != nil {
				types = []protoreflect.MessageType{bucket.Own}
			}
			for _, mt := range types {
				fmt.Fprintf(w, "%q", name)
				w.message(mt.Descriptor())
			}
		}
	}
	return hash.Sum64()
}

// schemaWriter describes messages, without what JSON does not show: their own names, and the order of declarations.
type schemaWriter struct {
	io.Writer
	// seen numbers the messages, which may be recursive.
	seen map[protoreflect.FullName]int
}

func (w schemaWriter) message(m protoreflect.MessageDescriptor) {
	if m.FullName().Parent() == "google.protobuf" {
		fmt.Fprint(w, m.Name()) // well-known types have forms of their own
		return
	}
	if n, ok := w.seen[m.FullName()]; ok {
		fmt.Fprintf(w, "#%d", n)
		return
	}
	w.seen[m.FullName()] = len(w.seen)
	var numbers []protoreflect.FieldNumber
	for i := range m.Fields().Len() {
		numbers = append(numbers, m.Fields().Get(i).Number())
	}
	slices.Sort(numbers)
	for _, number := range numbers {
		f := m.Fields().ByNumber(number)
		fmt.Fprintf(w, "(%d %q %d %t %t %t ", number, f.JSONName(), f.Kind(), f.IsList(), f.IsMap(), f.ContainingOneof() != nil)
		if f.Message() != nil {
			w.message(f.Message())
		} else if f.Enum() != nil {
			w.enum(f.Enum().Values())
		}
		fmt.Fprint(w, ")")
	}
}

func (w schemaWriter) enum(values protoreflect.EnumValueDescriptors) {
	names := map[protoreflect.EnumNumber]protoreflect.Name{}
	for i := range values.Len() {
		number := values.Get(i).Number()
		names[number] = values.ByNumber(number).Name() // the first of its aliases
	}
	fmt.Fprint(w, names) // in the order of the keys
}
