// Package index is part of the engine: it computes the entries of indexes from encoded states,
// and the ranges of entries that a filter selects. Behaviors declare indexes with actors.Index.
//
// An entry is a byte string: the ID of its index, the values of the fields in an encoding that
// preserves their order, a zero byte, and the actor's key. Entries are stored, so this format
// never changes.
package index

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	// FieldsMax limits the fields of an index.
	FieldsMax = 4
	// IDBytes is the length of the ID that starts each entry.
	IDBytes = 8
)

// Index is an index as a behavior declares it. It is immutable.
type Index struct {
	// Name lists the field names, separated by commas.
	Name   string
	ID     uint64
	Fields []*messages.IndexField

	names       []string
	descriptors []protoreflect.FieldDescriptor
	// element is set in the index of a lookup on a list. It is the element that the filter names.
	element *string
}

// New defines an index on fields of a state, such as "email" or "address.city".
func New(state protoreflect.MessageDescriptor, paths ...string) (*Index, error) {
	if len(paths) == 0 || len(paths) > FieldsMax {
		return nil, fmt.Errorf("an index has 1 to %d fields, not %d", FieldsMax, len(paths))
	}
	x := &Index{}
	for _, path := range paths {
		name, numbers, fd, err := resolve(state, path)
		switch {
		case err != nil:
			return nil, err
		case fd.Message() != nil && (fd.Kind() != protoreflect.MessageKind || fd.Message().FullName() != "google.protobuf.Timestamp"):
			return nil, fmt.Errorf("%s is a message; name one of its fields, as in %s.FIELD", name, name)
		case fd.IsList() && len(x.names) > 0:
			return nil, fmt.Errorf("%s is a list, which can only be the first field of an index", name)
		case slices.Contains(x.names, name):
			return nil, fmt.Errorf("%s is given twice", name)
		}
		x.names = append(x.names, name)
		x.descriptors = append(x.descriptors, fd)
		x.Fields = append(x.Fields, &messages.IndexField{
			Path: numbers, Type: int32(fd.Kind()), HasPresence: fd.HasPresence() || fd.IsList(), Repeated: fd.IsList(),
		})
	}
	x.Name = strings.Join(x.names, ",")
	x.ID = ID(x.Fields)
	return x, nil
}

var errRepeated = errors.New("is a list or a map, which cannot be indexed or compared")

// resolve finds a single field or a list of strings by a path of proto or JSON names. The returned path uses proto names.
func resolve(
	message protoreflect.MessageDescriptor, path string,
) (name string, numbers []int32, fd protoreflect.FieldDescriptor, err error) {
	var names []string
	for part := range strings.SplitSeq(path, ".") {
		if fd != nil && fd.IsList() {
			return "", nil, nil, fmt.Errorf("%s %w", fd.Name(), errRepeated)
		}
		if fd != nil && fd.Kind() != protoreflect.MessageKind {
			return "", nil, nil, fmt.Errorf("%s is not a message, so it has no field %.80q", fd.Name(), part)
		}
		fd = message.Fields().ByName(protoreflect.Name(part))
		if fd == nil {
			fd = message.Fields().ByJSONName(part)
		}
		if fd == nil {
			return "", nil, nil, fmt.Errorf("%s has no field %.80q", message.FullName(), part)
		}
		if fd.Cardinality() == protoreflect.Repeated && fd.Kind() != protoreflect.StringKind {
			return "", nil, nil, fmt.Errorf("%s %w", fd.Name(), errRepeated)
		}
		names = append(names, string(fd.Name()))
		numbers = append(numbers, int32(fd.Number()))
		message = fd.Message()
	}
	return strings.Join(names, "."), numbers, fd, nil
}

// ID identifies an index within its kind. Renaming a field does not change it.
func ID(fields []*messages.IndexField) uint64 {
	h := fnv.New64a()
	for _, f := range fields {
		_, _ = fmt.Fprintf(h, "%d %d %t;", f.GetPath(), f.GetType(), f.GetHasPresence()) // a hash accepts every write
		if f.GetRepeated() {
			_, _ = fmt.Fprint(h, "list;")
		}
	}
	return h.Sum64()
}

// Prefix starts all entries of an index.
func Prefix(id uint64) []byte { return binary.BigEndian.AppendUint64(make([]byte, 0, 64), id) }

// Entry returns the entry of an actor; nil if the first field has no value. Of a list, it covers only the first
// element; see [Entries].
func Entry(id uint64, fields []*messages.IndexField, key string, state []byte) []byte {
	entry := Prefix(id)
	for _, f := range fields {
		entry = appendField(entry, f, state)
	}
	if entry[IDBytes] == absent {
		return nil
	}
	return append(append(entry, 0), key...)
}

// Unchanged reports whether two states certainly have the same entries. It allocates only for a list with elements.
func Unchanged(fields []*messages.IndexField, before, after []byte) bool {
	if len(fields) > 0 && fields[0].GetRepeated() {
		a := elements(fields[0], before)
		b := elements(fields[0], after)
		return slices.EqualFunc(a, b, bytes.Equal) && (len(a) == 0 || Unchanged(fields[1:], before, after))
	}
	for _, f := range fields {
		a, hasA := locate(f, before)
		b, hasB := locate(f, after)
		if hasA != hasB || !bytes.Equal(a, b) {
			return false
		}
	}
	return true
}

// Key returns the actor's key in an entry. Keys have no zero bytes.
func Key(entry []byte) string { return string(entry[bytes.LastIndexByte(entry, 0)+1:]) }
