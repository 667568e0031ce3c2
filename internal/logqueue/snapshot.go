package logqueue

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"log/slog"
	"reflect"

	"google.golang.org/protobuf/proto"
)

// snapshot returns an attribute that stays the same when its author continues, who may have logged an actor's state. It adds
// the attribute's bytes to size.
func snapshot(a slog.Attr, size *int) slog.Attr {
	a.Value = a.Value.Resolve()
	switch a.Value.Kind() {
	case slog.KindString:
		*size += len(a.Value.String())
	case slog.KindGroup:
		a.Value = slog.GroupValue(snapshots(a.Value.Group(), size)...)
	case slog.KindAny:
		value, valueBytes := copyOf(a.Value.Any())
		a.Value = slog.AnyValue(value)
		*size += valueBytes
	}
	return a
}

func snapshots(attrs []slog.Attr, size *int) []slog.Attr {
	own := make([]slog.Attr, len(attrs))
	for i, a := range attrs {
		own[i] = snapshot(a, size)
	}
	return own
}

// copyOf keeps the type of a value where it can, because a handler may hide secrets by their types.
func copyOf(value any) (own any, size int) {
	switch v := value.(type) {
	case error:
		return v, len(fmt.Sprint(v)) // unlike Error, it accepts a nil pointer
	case []byte:
		return bytes.Clone(v), len(v)
	case proto.Message:
		return proto.Clone(v), proto.Size(v)
	}
	text := fmt.Sprintf("%+v", value)
	if !sharesMemory(reflect.ValueOf(value)) {
		return value, len(text)
	}
	f := formatted{text: text}
	f.json, f.jsonErr = json.Marshal(value)
	if m, ok := value.(encoding.TextMarshaler); ok {
		if marshaled, err := m.MarshalText(); err == nil {
			f.text = string(marshaled)
		}
	}
	return f, len(f.text) + len(f.json)
}

func sharesMemory(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Pointer, reflect.Map, reflect.Slice, reflect.Interface, reflect.Func, reflect.UnsafePointer, reflect.Array:
		return !v.IsZero()
	case reflect.Struct:
		for _, field := range v.Fields() {
			if sharesMemory(field) {
				return true
			}
		}
	}
	return false
}

// formatted is a value as the handlers for text and for JSON show it.
type formatted struct {
	text    string
	json    []byte
	jsonErr error
}

// String implements fmt.Stringer.
func (f formatted) String() string { return f.text }

// MarshalJSON implements json.Marshaler.
func (f formatted) MarshalJSON() ([]byte, error) { return f.json, f.jsonErr }
