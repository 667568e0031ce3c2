// Package marshal encodes the states and turns of actors. It writes exactly the bytes of protobuf's
// deterministic Marshal, in a fraction of the time.
//
// The library reads maps by reflection and sorts their keys, after a first pass for the size. This
// package reads the fields of generated structs at their offsets, in one pass, and takes the order
// of keys from the previous encoding. It reads every value each time, so it cannot miss a change.
//
// The library encodes what is unusual: messages with extensions, groups or maps with bool keys, those
// of the opaque API or of other generators, and any state with a value that it might reject or alter.
package marshal

import (
	"bytes"
	"reflect"
	"sync"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// library are the options whose output this package reproduces.
var library = proto.MarshalOptions{Deterministic: true, AllowPartial: true}

var writers = sync.Pool{New: func() any { return new(writer) }}

// Encode returns the deterministic encoding of m, without checking its required fields. If that
// equals previous, Encode returns previous and allocates nothing. An empty encoding is nil.
//
// Previous is empty, or bytes that decode as m's type. The more it resembles m, the faster Encode is.
// Any goroutine may call Encode.
func Encode(m proto.Message, previous []byte) ([]byte, error) {
	w := writers.Get().(*writer)
	encoded, ok := w.encode(m, previous)
	w.reset()
	writers.Put(w)
	if ok {
		return encoded, nil
	}
	if err := (enclosing{}).check(m.ProtoReflect()); err != nil {
		return nil, err
	}
	return library.MarshalAppend(nil, m)
}

// AppendField appends m as the field with this number of an enclosing message. It is Encode for a caller that has its
// own buffer.
func AppendField(b []byte, number protowire.Number, m proto.Message) ([]byte, error) {
	tag := protowire.EncodeTag(number, protowire.BytesType)
	v := reflect.ValueOf(m)
	if l := layoutOf(v.Type()); l.supported {
		var w writer
		opened := w.open(b, tag)
		if longer := w.close(w.message(opened, l, v.UnsafePointer(), nil), len(opened)); !w.failed {
			return longer, nil
		}
	}
	return library.MarshalAppend(protowire.AppendVarint(protowire.AppendVarint(b, tag), uint64(library.Size(m))), m)
}

// encode is Encode. It returns false if the library has to decide.
func (w *writer) encode(m proto.Message, previous []byte) ([]byte, bool) {
	v := reflect.ValueOf(m)
	if l := layoutOf(v.Type()); l.supported {
		w.buffer = w.message(w.buffer[:0], l, v.UnsafePointer(), previous)
	} else {
		w.buffer = w.delegate(w.buffer[:0], m)
	}
	if w.failed || !validStrings(w.large, previous) {
		return nil, false
	}
	if len(w.buffer) == 0 {
		return nil, true
	}
	from := 0
	for _, v := range w.large {
		w.parts = append(w.parts, w.buffer[from:v.offset], v.data)
		from = v.offset
	}
	w.parts = append(w.parts, w.buffer[from:])
	if equalParts(w.parts, previous) {
		return previous, true
	}
	return bytes.Join(w.parts, nil), true // unlike make, it does not clear the memory first
}

// reset drops the references to the state.
func (w *writer) reset() {
	clear(w.large)
	clear(w.parts)
	w.large, w.parts, w.failed = w.large[:0], w.parts[:0], false
}

// validStrings reports whether the strings among values are UTF-8. It skips those that previous has
// in the same field, because comparing is many times faster than validating text that is not ASCII.
func validStrings(values []largeValue, previous []byte) bool {
	for _, v := range values {
		if v.of.kind != stringKind {
			continue
		}
		var before []byte
		before, previous = find(previous, v.of.tag)
		if !bytes.Equal(before, v.data) && !utf8.Valid(v.data) {
			return false
		}
	}
	return true
}

// equalParts reports whether the concatenation of parts equals whole.
func equalParts(parts [][]byte, whole []byte) bool {
	for _, part := range parts {
		var ok bool
		whole, ok = bytes.CutPrefix(whole, part)
		if !ok {
			return false
		}
	}
	return len(whole) == 0
}
